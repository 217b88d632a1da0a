// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.FlapDampingPolicy;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.BlackholeDetector;
import io.selvedge.paths.liveness.ConnectorFailureDetector;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.paths.sa.TransitChildSaManager;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the active connector for a node that has several connectors. The node maintains a
 * CHILD_SA for relayed traffic to each connector. To fail over, it only deletes the faulty
 * connector's IKE SA locally, which needs no IKE exchange. A recovered connector must pass a
 * probation period, and nodes then return to it at staggered times. Not thread-safe. Times are
 * milliseconds on a monotonic clock.
 */
final class ConnectorFailover {
  /**
   * The initial probation period of a recovered connector, which is long enough for it to load its
   * records and establish tunnels to the other connectors.
   */
  static final long PROBATION_MILLIS = 4_000;

  /** Doubles the hold-down time of a connector that fails within 10 s of its recovery. */
  private static final FlapDampingPolicy HOLD_DOWN =
      new FlapDampingPolicy(PROBATION_MILLIS, 300_000, 10_000);

  /**
   * The delay between two consecutive nodes returning to a recovered connector, so that 100 nodes
   * return per second.
   */
  static final long STAGGER_MILLIS = 10;

  private static final int STAGGER_SLOTS = 2_048;

  /**
   * The time to wait for a connector's first probe reply, or for its CHILD_SA for relayed traffic,
   * before the connector is treated as unavailable.
   */
  static final long STARTUP_GRACE_MILLIS = 3_000;

  private final ConnectorFailureDetector monitor = new ConnectorFailureDetector();
  private final BlackholeDetector blackholes = new BlackholeDetector();
  private final TransitChildSaManager transits;
  private final Map<String, ConnectorStatus> statuses = new HashMap<>();
  private SortedSet<IpAddress> monitored = new TreeSet<>();
  private @Nullable ActiveConnectors activeConnectors;
  private boolean decided = true;

  /**
   * The failover state of one connector.
   *
   * @param hasTransit whether a transit CHILD_SA to the connector is established
   * @param since the time at which {@code hasTransit} last changed
   * @param probationMillis how long the connector must respond before it is used again
   */
  private record ConnectorStatus(boolean hasTransit, long since, long probationMillis) {}

  ConnectorFailover(ProbeReplyLog probes) {
    transits = new TransitChildSaManager(probes);
  }

  boolean answered(IpAddress connector, long now) {
    return monitor.answered(connector, now);
  }

  void missed(IpAddress connector, long now) {
    monitor.missed(connector, now);
  }

  void podsProbed(IpAddress connector, boolean answered, long now) {
    blackholes.recordProbe(connector, answered, monitor.isHealthy(connector, 0, now));
  }

  /**
   * Deletes the tunnels to faulty connectors, creates missing transit CHILD_SAs and selects the
   * active connector.
   *
   * @param connectors the connectors for which a transit CHILD_SA is planned, in order of
   *     preference
   */
  void step(
      List<PeerTunnelPlan> connectors,
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      long now,
      List<IkeDaemonAction> actions) {
    transits.observe(connectors, plan, observed, now);
    statuses.keySet().retainAll(connectors.stream().map(PeerTunnelPlan::name).toList());
    blackholes.retain(connectors.stream().map(PeerTunnelPlan::address).toList());
    var established = new TreeSet<IpAddress>();
    for (var connector : connectors) {
      var tunnels = PeerIkeSas.with(connector, observed);
      if (!deleteIfFaulty(connector, fault(connector, connectors), tunnels, now, actions)
          && tunnels.isEstablished()) {
        established.add(connector.address());
      }
    }
    monitor.setConnectors(established);
    monitored = established.size() < 2 ? new TreeSet<>() : established;
    boolean noTransit = connectors.stream().noneMatch(transits::hasTransit);
    transits.createMissing(
        connectors,
        observed,
        connector ->
            established.contains(connector.address())
                && (noTransit
                    || transits.hasTransit(connector)
                    || (passedProbation(connector, plan, now)
                        && !isBlocked(connector, connectors))),
        now,
        actions);
    transits.choose(connectors, now, actions);
    updateActiveConnectors(connectors, plan, now);
  }

  private @Nullable String fault(PeerTunnelPlan connector, List<PeerTunnelPlan> all) {
    return isBlocked(connector, all)
        ? "the connector forwards no traffic, but another connector does"
        : monitor.fault(connector.address());
  }

  private boolean isBlocked(PeerTunnelPlan connector, List<PeerTunnelPlan> all) {
    return blackholes.isBlocked(
        connector.address(),
        all.stream().filter(transits::hasTransit).map(PeerTunnelPlan::address).toList());
  }

  /**
   * Deletes the IKE SAs to the connector if it is faulty, and returns whether they were deleted.
   */
  private boolean deleteIfFaulty(
      PeerTunnelPlan connector,
      @Nullable String fault,
      PeerIkeSas tunnels,
      long now,
      List<IkeDaemonAction> actions) {
    boolean hasTransit = transits.hasTransit(connector);
    var known = statuses.get(connector.name());
    var status =
        known != null && known.hasTransit() == hasTransit
            ? known
            : new ConnectorStatus(
                hasTransit, now, known == null ? PROBATION_MILLIS : known.probationMillis());
    statuses.put(connector.name(), status);
    if (!hasTransit
        || fault == null
        || (!monitor.hasReplied(connector.address())
            && now - status.since() < STARTUP_GRACE_MILLIS)) {
      return false;
    }
    tunnels
        .all()
        .forEach(each -> actions.add(SaReconciler.terminate(connector.daemon(), each, fault)));
    transits.drop(connector);
    long probationMillis = HOLD_DOWN.afterFailure(status.probationMillis(), now - status.since());
    statuses.put(
        connector.name(), new ConnectorStatus(false, now - STARTUP_GRACE_MILLIS, probationMillis));
    return true;
  }

  /**
   * Returns whether a recovered connector has been healthy for long enough to be used again. Each
   * node adds its own delay to the probation period, so that the nodes do not all return at once.
   * The delay is derived from the low bits of the node's fabric address.
   */
  private boolean passedProbation(PeerTunnelPlan connector, NodeNetworkPlan plan, long now) {
    var own = Objects.requireNonNull(plan.ownAddress()).bytes().toArray();
    int slot =
        Short.toUnsignedInt(ByteBuffer.wrap(own).getShort(own.length - Short.BYTES))
            % STAGGER_SLOTS;
    return monitor.isHealthy(
        connector.address(), status(connector).probationMillis() + slot * STAGGER_MILLIS, now);
  }

  private void updateActiveConnectors(
      List<PeerTunnelPlan> connectors, NodeNetworkPlan plan, long now) {
    var activeRelay = transits.activeRelay();
    decided =
        connectors.stream()
            .map(this::status)
            .allMatch(
                status -> status.hasTransit() || now - status.since() >= STARTUP_GRACE_MILLIS);
    activeConnectors =
        activeRelay == null || !decided
            ? null
            : new ActiveConnectors(
                Stream.concat(
                        Stream.of(activeRelay),
                        connectors.stream()
                            .filter(transits::hasTransit)
                            .limit(plan.assignment().wanted()))
                    .map(PeerTunnelPlan::peer)
                    .distinct()
                    .limit(ActiveConnectors.MAX_CONNECTORS)
                    .toList());
  }

  private ConnectorStatus status(PeerTunnelPlan connector) {
    return Objects.requireNonNull(statuses.get(connector.name()));
  }

  /**
   * Returns the active connectors that this node should publish, or null if the previously
   * published record should remain unchanged.
   */
  @Nullable ActiveConnectors activeConnectors() {
    return activeConnectors;
  }

  @Nullable PeerTunnelPlan activeRelay() {
    return transits.activeRelay();
  }

  /**
   * Returns the fabric addresses of the connectors to probe. The set is empty if there are fewer
   * than two connectors to compare.
   */
  SortedSet<IpAddress> monitored() {
    return monitored;
  }

  boolean isSettled() {
    return decided && transits.isSettled();
  }
}
