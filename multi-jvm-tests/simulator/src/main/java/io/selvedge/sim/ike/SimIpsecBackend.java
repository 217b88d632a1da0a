// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.IkeKey;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.sim.host.InjectedDriverFaults;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Implements the node agent's IPsec backend on top of a simulated {@link SimIkeDaemon}. */
public final class SimIpsecBackend implements IpsecBackend {
  private final SimIkeDaemon daemon;
  private final IkeKey ownKey;
  private final InjectedDriverFaults faults;

  /**
   * Creates an IPsec backend for a simulated daemon.
   *
   * @param ownKey the only public key for which the node has the private key
   */
  public SimIpsecBackend(SimIkeDaemon daemon, IkeKey ownKey, InjectedDriverFaults faults) {
    this.daemon = daemon;
    this.ownKey = ownKey;
    this.faults = faults;
  }

  @Override
  public String name() {
    return "ipsec";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    faults.beforeObserve();
    return loaded();
  }

  @Override
  public void apply(HostResourceDiff<IpsecResource> diff) throws IOException {
    int remaining = faults.startChange(diff.size());
    for (var planned : diff.add()) {
      if (remaining-- <= 0) {
        break;
      }
      faults.step();
      switch (planned.resource()) {
        case IpsecResource.LocalPrivateKey(var key) -> {
          if (!key.equals(ownKey)) {
            throw new IOException(
                "the IKE daemon does not have the private key for this public key");
          }
          daemon.keys().add(key);
        }
        case IpsecResource.Connection connection ->
            daemon.connections().put(connection.name(), connection);
      }
    }
    for (var removed : diff.remove()) {
      if (remaining-- <= 0) {
        break;
      }
      faults.step();
      daemon.keys().removeIf(loaded -> new IpsecResource.LocalPrivateKey(loaded).equals(removed));
      daemon.connections().values().removeIf(connection -> connection.equals(removed));
    }
    faults.finishChange(diff.size(), () -> isApplied(diff));
  }

  @Override
  public List<IkeSa> listSas() throws IOException {
    faults.beforeQuery();
    var listed = daemon.sas().stream().map(SimIpsecBackend::toIkeSa).toList();
    daemon.sas().forEach(sa -> sa.rekeyInProgress = false);
    return listed;
  }

  @Override
  public void initiate(IpsecResource.Connection connection) throws IOException {
    faults.step();
    faults.beforeQuery();
    if (!daemon.connections().containsKey(connection.name())) {
      throw new IOException(
          "cannot initiate connection " + connection.name() + ": it is not loaded");
    }
    daemon.initiate(connection);
  }

  @Override
  public void initiateTransit(IpsecResource.Connection connection) throws IOException {
    faults.step();
    faults.beforeQuery();
    daemon.addTransitChild(connection);
  }

  @Override
  public void rekey(long child) throws IOException {
    faults.step();
    faults.beforeQuery();
    daemon.rekey(child);
  }

  @Override
  public void reauthenticate(long id) throws IOException {
    faults.step();
    faults.beforeQuery();
    daemon.reauthenticate(id);
  }

  @Override
  public void terminate(long id) throws IOException {
    faults.step();
    faults.beforeQuery();
    daemon.terminate(id);
  }

  @Override
  public void onChange(Runnable listener) {
    daemon.onChange(listener);
  }

  @Override
  public void onReconnect(Runnable listener) {
    daemon.onRestart(listener);
  }

  private boolean isApplied(HostResourceDiff<IpsecResource> diff) {
    var loaded = HostNetworkResource.keys(loaded());
    return diff.add().stream().allMatch(planned -> loaded.contains(planned.resource().key()))
        && diff.remove().stream().noneMatch(each -> loaded.contains(each.key()));
  }

  private List<HostNetworkResource> loaded() {
    var loaded = new ArrayList<HostNetworkResource>();
    daemon.keys().forEach(key -> loaded.add(new IpsecResource.LocalPrivateKey(key)));
    loaded.addAll(daemon.connections().values());
    return loaded;
  }

  private static IkeSa toIkeSa(SimIkeSa sa) {
    var child =
        new IkeSa.ChildSa(
            sa.child,
            sa.localSelectors,
            sa.remoteSelectors,
            Long.toHexString(sa.spi),
            Long.toHexString(sa.peerSpi),
            sa.packetsIn,
            sa.packetsOut);
    var children = new ArrayList<>(List.of(child));
    if (sa.transit != null) {
      children.add(
          new IkeSa.ChildSa(
              sa.transitChild, sa.transit.local(), sa.transit.remote(), "", "", 0, 0));
    }
    return new IkeSa(
        sa.id,
        sa.connection.name(),
        sa.established ? sa.connection.remoteId() : "%any",
        sa.established ? IkeSa.State.ESTABLISHED : IkeSa.State.CONNECTING,
        sa.initiator,
        sa.local,
        sa.remote.address(),
        sa.remote.port(),
        Duration.ZERO,
        false,
        sa.isUsable() && !sa.rekeyInProgress ? children : List.of());
  }
}
