// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.IpsecBackend;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.UnreadableHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The driver for the daemon of one {@link io.selvedge.plan.IkeWorkerDaemon}, an additional IKE
 * daemon on a connector. The daemon runs only while the plan has resources for it. Not thread-safe.
 */
public final class IkeWorkerIpsecBackend implements HostConfigDriver<IpsecResource> {
  /**
   * The placeholder that {@link #observe} reports for a worker IKE daemon without any keys or
   * connections. It is never part of the desired state, so reconciliation tries to remove it, which
   * stops the daemon.
   */
  private static final HostNetworkResource IDLE = new UnreadableHostResource("idle worker");

  private final CharonSupervisor charon;
  private final CharonSupervisor lastWorker;
  private final LocalIkeKeyPair key;
  private final Consumer<CharonIpsecBackend> onOpen;
  private @Nullable CharonIpsecBackend client;
  private boolean unresponsive;
  private @Nullable List<IkeSa> lastSas;

  /**
   * Creates a driver without starting the worker's daemon.
   *
   * @param lastWorker the worker daemon that starts after all other workers
   * @param onOpen called with each new daemon client, so that the caller can register listeners
   */
  public IkeWorkerIpsecBackend(
      CharonSupervisor charon,
      CharonSupervisor lastWorker,
      LocalIkeKeyPair key,
      Consumer<CharonIpsecBackend> onOpen) {
    this.charon = charon;
    this.lastWorker = lastWorker;
    this.key = key;
    this.onOpen = onOpen;
  }

  @Override
  public String name() {
    return "ipsec";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    if (!charon.isInstalled()) {
      return List.of();
    }
    var loaded = charon.process() == null ? List.<HostNetworkResource>of() : daemon().observe();
    return loaded.isEmpty() ? List.of(IDLE) : loaded;
  }

  @Override
  public HostResourceDiff<IpsecResource> diff(
      SortedMap<String, PlannedHostResource<IpsecResource>> desired) throws IOException {
    if (desired.isEmpty()) {
      return HostConfigDriver.super.diff(desired);
    }
    synchronized (daemon()) { // A caller's connection must not be loaded after the observation.
      return daemon().deferOffline(HostConfigDriver.super.diff(desired), desired.values());
    }
  }

  /**
   * Applies a diff to the worker's daemon. Removing the IKE key stops the daemon, which tears down
   * its tunnels.
   */
  @Override
  public void apply(HostResourceDiff<IpsecResource> diff) throws IOException {
    var remove = new ArrayList<>(diff.remove());
    boolean idle = remove.remove(IDLE);
    if (diff.add().isEmpty() && (idle || remove.contains(key.resource()))) {
      disconnect();
      charon.remove();
    } else {
      if (charon.process() == null) {
        startAll();
      }
      daemon().apply(new HostResourceDiff<>(remove, diff.add()));
    }
  }

  /**
   * Starts all of the connector's worker IKE daemons before connections are loaded into any of
   * them. Starting a later worker could otherwise be delayed, and edges stop using a worker that
   * does not respond for long.
   */
  private void startAll() throws IOException {
    lastWorker.allowStart();
    try {
      lastWorker.ensureRunning();
    } catch (IOException maybeOtherWorker) {
      charon.ensureRunning();
    }
  }

  /**
   * Returns the worker's IKE SAs. If the daemon is unresponsive, returns the last known list, so
   * that one worker does not block the other daemons.
   */
  List<IkeSa> listSas() throws IOException {
    if (!charon.isInstalled()) {
      disconnect();
      return List.of();
    }
    try {
      lastSas = daemon().listSas();
      unresponsive = false;
    } catch (IOException failed) {
      unresponsive = true;
      if (lastSas == null) {
        throw failed;
      }
    }
    return lastSas;
  }

  /**
   * Returns the client for the worker's IKE daemon, or null while the daemon is unresponsive. On
   * null, the caller skips its rekey or terminate operation, which is requested again later.
   */
  @Nullable IpsecBackend clientIfResponsive() {
    return unresponsive ? null : client;
  }

  private CharonIpsecBackend daemon() {
    if (client == null) {
      client = new CharonIpsecBackend(charon, List.of(key));
      onOpen.accept(client);
    }
    return client;
  }

  private void disconnect() {
    if (client != null) {
      client.close();
    }
    client = null;
    lastSas = List.of();
  }
}
