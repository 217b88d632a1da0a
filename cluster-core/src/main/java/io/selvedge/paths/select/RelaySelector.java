// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.ConnectorSaManager;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects the connector that relays a node's traffic, and tracks whether any connector is
 * reachable. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class RelaySelector {
  private final ConnectorFailover failover;
  private final ConnectorSaManager handover;

  private List<PeerTunnelPlan> connectors = List.of();
  private @Nullable PeerTunnelPlan connector;
  private boolean isolated;
  private Map<String, Long> packetsReceived = Map.of();

  RelaySelector(ProbeReplyLog probes) {
    failover = new ConnectorFailover(probes);
    handover = new ConnectorSaManager();
  }

  /**
   * Maintains the tunnels to connectors and updates the selected connector.
   *
   * @param unresponsive the fabric addresses of peers whose tunnels are unresponsive
   */
  void step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Set<IpAddress> unresponsive,
      long now,
      List<IkeDaemonAction> actions) {
    if (isConnector(plan)) {
      connectors = List.of();
      handover.step(plan, observed, now, actions);
    } else {
      var all = plan.peersOf(IkeDaemon.RELAY).map(PeerTunnelPlan::peer).toList();
      connectors =
          ConnectorRanker.preferred(plan.self(), all).stream()
              .sorted(Comparator.comparingInt(plan.assignment().preferred()::indexOf))
              .map(each -> Objects.requireNonNull(plan.peers().get(each)))
              .toList();
    }
    var withTransit =
        connectors.stream()
            .filter(peer -> Objects.requireNonNull(peer.connection()).transit() != null)
            .toList();
    failover.step(withTransit, plan, observed, now, actions);
    connector =
        withTransit.isEmpty()
            ? connectors.stream()
                .filter(peer -> PeerIkeSas.with(peer, observed).isEstablished())
                .findFirst()
                .orElse(null)
            : failover.activeRelay();
    updateIsolated(observed, unresponsive);
  }

  /**
   * Updates whether the node is cut off from all connectors. The state is cleared only when a
   * packet arrives from the connector. Absence from {@code unresponsive} is not enough, because a
   * deleted tunnel is absent from that set too.
   */
  private void updateIsolated(IkeSaAndRouteSnapshot observed, Set<IpAddress> unresponsive) {
    var before = packetsReceived;
    packetsReceived =
        connectors.stream()
            .collect(
                Collectors.toMap(
                    PeerTunnelPlan::name,
                    peer -> PeerIkeSas.with(peer, observed).packets(IkeSa.ChildSa::packetsIn)));
    if (connector == null || unresponsive.contains(connector.address())) {
      isolated = true;
    } else if (packetsReceived.getOrDefault(connector.name(), 0L)
        > before.getOrDefault(connector.name(), 0L)) {
      isolated = false;
    }
  }

  /**
   * Returns whether the plan belongs to a connector, which accepts tunnels from nodes and may also
   * initiate tunnels to other connectors.
   */
  static boolean isConnector(NodeNetworkPlan plan) {
    return plan.isForwarding()
        || plan.peersOf(IkeDaemon.RELAY)
            .map(PeerTunnelPlan::connection)
            .anyMatch(connection -> connection != null && !connection.initiator());
  }

  boolean isReleased(long saId) {
    return handover.isReleased(saId);
  }

  /** Returns the node's connectors in order of preference, or an empty list on a connector. */
  List<PeerTunnelPlan> connectors() {
    return connectors;
  }

  /**
   * Returns the connector that relays all traffic without a direct path, or null if no connector
   * tunnel is established.
   */
  @Nullable PeerTunnelPlan connector() {
    return connector;
  }

  /** Returns whether no connector responds. */
  boolean isIsolated() {
    return isolated;
  }

  ConnectorFailover failover() {
    return failover;
  }

  boolean isSettled() {
    return failover.isSettled();
  }
}
