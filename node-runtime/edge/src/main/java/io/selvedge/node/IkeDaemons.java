// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.ipsec.CharonIpsecBackend;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.CharonSupervisor;
import io.selvedge.driver.ipsec.ConnectorIpsecBackend;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.ipsec.IkeWorkerIpsecBackend;
import io.selvedge.driver.ipsec.LocalIkeKeyPair;
import io.selvedge.driver.ipsec.OnDemandCharon;
import io.selvedge.node.reconcile.HostReconcileStage;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The IKE daemons of a node.
 *
 * <p>A connector has a main daemon, plus worker daemons if the Fabric configures them. Every other
 * node has one daemon each for the tunnels to connectors (the relay), for direct tunnels and for
 * end-to-end tunnels. Each has its own tunnel interface, so the path to a peer is selected by a
 * route. The last two start only when the node has such a tunnel to establish.
 */
record IkeDaemons(
    CharonSupervisor relay,
    @Nullable OnDemandCharon direct,
    @Nullable OnDemandCharon endToEnd,
    SequencedMap<IkeWorkerDaemon, CharonSupervisor> workers,
    LocalIkeKeyPair key) {
  /**
   * Creates the daemons that the node's role requires.
   *
   * @param onRepair receives the reason whenever a daemon is replaced or its state is repaired; may
   *     be called on any thread
   */
  static IkeDaemons of(NodeSettings settings, NodeIdentity identity, Consumer<String> onRepair)
      throws IOException {
    var esp = EspBackend.parse(settings.backend());
    boolean dscp = settings.copyDscp();
    var key = LocalIkeKeyPair.read(identity.ikeKeyFile(), identity.grant().ikeKey());
    if (identity.grant().isConnector()) {
      var main =
          new CharonSupervisor(
              CharonSettings.connector(settings.dataDir(), settings.charon()).withCopyDscp(dscp),
              esp,
              null,
              onRepair);
      var workers = new LinkedHashMap<IkeWorkerDaemon, CharonSupervisor>();
      var last = main;

      for (var worker : IkeWorkerDaemon.ALL) {
        last =
            new CharonSupervisor(
                CharonSettings.worker(settings.dataDir(), settings.charon(), worker)
                    .withCopyDscp(dscp),
                esp,
                last,
                onRepair);
        workers.put(worker, last);
      }
      return new IkeDaemons(main, null, null, workers, key);
    }
    var first = CharonSettings.relay(settings.dataDir(), settings.charon()).withCopyDscp(dscp);
    var relay = new CharonSupervisor(first, esp, null, onRepair);
    var second = CharonSettings.direct(settings.dataDir(), settings.charon()).withCopyDscp(dscp);
    var direct = new OnDemandCharon(new CharonSupervisor(second, esp, relay, onRepair), key);
    var third = CharonSettings.endToEnd(settings.dataDir(), settings.charon()).withCopyDscp(dscp);
    var endToEnd = new OnDemandCharon(new CharonSupervisor(third, esp, relay, onRepair), key);
    return new IkeDaemons(relay, direct, endToEnd, new LinkedHashMap<>(), key);
  }

  void watch(NetlinkChangeMonitor kernel) {
    var all =
        new ArrayList<>(
            direct == null || endToEnd == null
                ? workers.values()
                : List.of(direct.daemon(), endToEnd.daemon()));
    all.add(relay);
    for (var daemon : all) {
      kernel.onRouteLoss(daemon.routing().table(), daemon.routing()::requestCheck);
    }
  }

  /**
   * Returns a new client for the daemon that handles the tunnels between nodes and connectors. Each
   * actor needs its own client.
   */
  IpsecBackend relayBackend() {
    return workers.isEmpty()
        ? new CharonIpsecBackend(relay, List.of(key))
        : new ConnectorIpsecBackend(relay, workers, key);
  }

  /**
   * Returns one reconcile stage for each of a connector's worker IKE daemons.
   *
   * @param onReconnect called when a worker responds again, in which case it may have lost its
   *     configuration
   */
  List<HostReconcileStage<IpsecResource>> workerStages(Runnable onReconnect) {
    return workers.entrySet().stream()
        .map(each ->
            HostReconcileStage.dependent(
                "ipsec-worker-" + each.getKey().number(),
                new IkeWorkerIpsecBackend(
                    each.getValue(),
                    workers.lastEntry().getValue(),
                    key,
                    opened -> opened.onReconnect(onReconnect)),
                each.getKey()::resources))
        .toList();
  }

  /** Like {@link #workerStages}, for the daemons that start on demand. */
  List<HostReconcileStage<IpsecResource>> onDemandStages(Runnable onReconnect) {
    return direct == null || endToEnd == null
        ? List.of()
        : List.of(
            // The first packet to an unused peer waits for this stage.
            stage("ipsec-end-to-end", endToEnd, NodeNetworkPlan::endToEnd, onReconnect),
            stage("ipsec-direct", direct, NodeNetworkPlan::direct, onReconnect));
  }

  private static HostReconcileStage<IpsecResource> stage(
      String name,
      OnDemandCharon daemon,
      Function<NodeNetworkPlan, SortedMap<String, PlannedHostResource<IpsecResource>>> planned,
      Runnable onReconnect) {
    var client = daemon.newClient();
    client.onReconnect(onReconnect);
    return HostReconcileStage.dependent(name, client, planned.andThen(daemon::required));
  }

  /**
   * Returns the workers' tunnel interfaces if a previous agent process installed any worker, and an
   * empty list otherwise.
   */
  List<String> workerDevices() {
    return workers.values().stream().anyMatch(CharonSupervisor::isInstalled)
        ? IkeWorkerDaemon.DEVICES
        : List.of();
  }

  /**
   * Returns a new client for the daemon that handles direct tunnels to peers. Returns null on a
   * connector, which has no such daemon.
   */
  @Nullable IpsecBackend directBackend() {
    return direct == null ? null : direct.newClient();
  }

  /** Like {@link #directBackend}, for end-to-end tunnels. */
  @Nullable IpsecBackend endToEndBackend() {
    return endToEnd == null ? null : endToEnd.newClient();
  }
}
