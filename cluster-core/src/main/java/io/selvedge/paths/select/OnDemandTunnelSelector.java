// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the {@link ConnectorAssignment#unassigned} peers that need a tunnel. An edge whose own
 * connectors fail tries one substitute at a time, and a connector serves every edge that connects.
 * Once the edge publishes the substitute as active, the two are ordinary peers. Not thread-safe.
 * Times are milliseconds on a monotonic clock.
 */
public final class OnDemandTunnelSelector {
  /** The wait without any connector, which is longer than a stall of the edge's link. */
  static final long ISOLATED_MILLIS = 10_000;

  /** The wait while one connector works, which suffices for the other to restart. */
  static final long DEGRADED_MILLIS = 90_000;

  /** The time for which one substitute is tried, which suffices on a slow link. */
  static final long ATTEMPT_MILLIS = 20_000;

  private final Map<String, PeerTunnelPlan> byName = new HashMap<>();
  private PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> indexed =
      PersistentSortedMap.empty();
  private @Nullable Long completeAt;
  private @Nullable Long connectedAt;

  /**
   * Returns the plan with the selected peers as additional peers.
   *
   * @param unresponsive the fabric addresses of peers whose tunnels are unresponsive
   */
  public NodeNetworkPlan addTo(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot listed, Set<IpAddress> unresponsive, long now) {
    var assignment = plan.assignment();
    if (assignment.unassigned().isEmpty()) {
      return plan;
    }
    if (plan.isForwarding()) {
      return plan.withPeers(plan.peers().withAll(connected(assignment.unassigned(), listed)));
    }
    Predicate<PeerTunnelPlan> responds =
        peer ->
            PeerIkeSas.with(peer, listed).isEstablished() && !unresponsive.contains(peer.address());
    long working =
        connectors(plan, plan.peers())
            .filter(responds)
            .filter(peer -> PeerIkeSas.with(peer, listed).newestTransitId(plan.ownAddress()) != 0)
            .count();
    long missing = Math.max(0, assignment.wanted() - working);
    completeAt = completeAt == null || missing == 0 ? now : completeAt;
    connectedAt = connectedAt == null || working > 0 ? now : connectedAt;
    long overdue =
        Math.max(now - completeAt - DEGRADED_MILLIS, now - connectedAt - ISOLATED_MILLIS);
    var candidates = connectors(plan, assignment.unassigned()).toList();
    var chosen = candidates.stream().filter(responds).findFirst();
    if (chosen.isEmpty() && overdue >= 0) {
      chosen = Optional.of(candidates.get((int) (overdue / ATTEMPT_MILLIS % candidates.size())));
    }
    return chosen
        .filter(_ -> missing > 0)
        .map(peer -> plan.withPeers(plan.peers().with(peer.peer(), peer)))
        .orElse(plan);
  }

  private Map<RecordSubjectId, PeerTunnelPlan> connected(
      PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> edges, IkeSaAndRouteSnapshot listed) {
    var changed = edges.changedKeys(indexed);
    changed.stream()
        .map(indexed::get)
        .filter(Objects::nonNull)
        .forEach(edge -> byName.remove(edge.name(), edge));
    changed.stream()
        .map(edges::get)
        .filter(Objects::nonNull)
        .forEach(edge -> byName.put(edge.name(), edge));
    indexed = edges;
    return listed
        .relayPeers()
        .flatMap(name -> Stream.ofNullable(byName.get(name)))
        .collect(Collectors.toMap(PeerTunnelPlan::peer, edge -> edge));
  }

  private static Stream<PeerTunnelPlan> connectors(
      NodeNetworkPlan plan, Map<RecordSubjectId, PeerTunnelPlan> among) {
    return plan.assignment().preferred().stream()
        .flatMap(each -> Stream.ofNullable(among.get(each)));
  }
}
