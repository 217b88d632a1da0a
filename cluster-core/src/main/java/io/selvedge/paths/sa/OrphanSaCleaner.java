// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.StaleSaDetector.SaKey;
import io.selvedge.plan.ConnectorEndpoints;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to delete IKE SAs that are not in the current plan, such as SAs left over from an
 * earlier plan. An SA that has a replacement is deleted only when both ends use the replacement,
 * because packets sent through an SA that the peer has deleted are lost. Not thread-safe. Times are
 * milliseconds on a monotonic clock.
 */
public final class OrphanSaCleaner {
  /**
   * The grace period before an unplanned SA is deleted. It is longer than both ends need to install
   * a newly initiated SA.
   */
  public static final long GRACE_MILLIS = 3_000;

  /** The time in which a connector learns that an edge has left it, and forwards its packets. */
  static final long HANDOVER_MILLIS = 15_000;

  /** The time for which a connector keeps a trial tunnel, which suffices on a slow link. */
  private static final long TRIAL_MILLIS = 120_000;

  /** The time since which each unplanned SA has coexisted with the planned SA. */
  private final Map<SaKey, Long> coexistingSince = new HashMap<>();

  private final Set<SaKey> seen = new HashSet<>();
  private final Set<SaKey> rekeyed = new HashSet<>();

  /**
   * The inputs for checking the IKE SAs of one daemon.
   *
   * @param plannedPeers the peers to which the daemon should have a tunnel, by name
   * @param replaced tests whether the SAs of earlier plans with a peer are no longer needed
   */
  record Context(
      IkeDaemon daemon,
      IkeSaAndRouteSnapshot observed,
      Map<String, PeerTunnelPlan> plannedPeers,
      Map<RecordSubjectId, PeerTunnelPlan> unassigned,
      Predicate<PeerTunnelPlan> replaced,
      long now) {}

  /** Starts a reconciliation step, in which each daemon is checked once. */
  void startStep() {
    coexistingSince.keySet().retainAll(seen);
    rekeyed.retainAll(seen);
    seen.clear();
  }

  /**
   * Returns the reason to delete an unplanned IKE SA now, or null if the SA may still be needed.
   */
  @Nullable String deletionReason(IkeSa orphan, String peerName, Context context) {
    var peer = context.plannedPeers().get(peerName);
    if (peer == null && isIncomingTrial(orphan, peerName, context)) {
      return context.now() - since(orphan, context) < TRIAL_MILLIS ? null : "the trial has ended";
    }
    if (peer == null) {
      boolean handingOver =
          context.unassigned().values().stream().anyMatch(each -> each.name().equals(peerName))
              && context.now() - since(orphan, context) < HANDOVER_MILLIS;
      return handingOver ? null : "no longer planned";
    }
    var connection = Objects.requireNonNull(peer.connection());
    if (!IkeSaQueries.haveSameKeys(orphan.connection(), connection.name())) {
      return "authenticated with a key that is no longer accepted";
    }
    // The delay lets the setting reach the peer, which can then report why it has no tunnels.
    if (IkeSaQueries.lacksRequiredPostQuantum(orphan, connection)
        && context.now() - since(orphan, context) >= HANDOVER_MILLIS) {
      return "the Fabric requires a post-quantum key exchange";
    }
    var planned = PeerIkeSas.with(peer, context.observed()).planned();
    if (planned.isEmpty()) {
      // This may be the only SA that the peer has, or a handshake on a slow link.
      return peer.alternates().endpoints() != null
              && IkeSaQueries.isConnecting(orphan)
              && context.now() - since(orphan, context) >= HANDOVER_MILLIS
          ? "another endpoint is being tried"
          : null;
    }
    boolean usable = IkeSaQueries.isUsable(orphan);
    if (usable && context.replaced().test(peer)) {
      return "replaced by a new IKE SA that is in use";
    }
    if (!usable && !IkeSaQueries.isConnecting(orphan)) {
      return "replaced by a new IKE SA that is established";
    }
    boolean shadows =
        planned.stream().allMatch(each -> each.newestChildId() < orphan.newestChildId());
    if (usable && !shadows) {
      return null;
    }
    if (connection.initiator() && !shadowed(peer, context.observed()).isEmpty()) {
      return null; // The planned SA will be initiated again and then take precedence over
      // this SA.
    }
    // The peer may already send through an SA that is still connecting at this end.
    return context.now() - since(orphan, context) < GRACE_MILLIS
        ? null
        : "not planned, and shadows the older planned IKE SA";
  }

  /** Returns whether an SA is the newest trial tunnel of a planned peer. */
  private static boolean isIncomingTrial(IkeSa sa, String name, Context context) {
    var peer = context.plannedPeers().get(name.replace(ConnectorEndpoints.TRIAL_SUFFIX, ""));
    return peer != null
        && !sa.initiator()
        && IkeSaQueries.haveSameKeys(
            sa.connection(), IkeSaQueries.asTrial(Objects.requireNonNull(peer.connection()).name()))
        && context.observed().named(name).stream().noneMatch(other -> other.isNewerThan(sa));
  }

  /**
   * Returns an action that rekeys the planned CHILD_SA if a newer, unplanned SA takes its traffic,
   * or null if no rekey is needed.
   *
   * <p>This happens if this node initiated an SA just before the plan made the peer the initiator,
   * and this node's SA was established last. The peer then sends through the unplanned SA. Rekeying
   * makes the planned CHILD_SA the newest, so both ends switch to it before the unplanned SA is
   * deleted. The action is returned once per SA.
   */
  @Nullable IkeDaemonAction rekeyIfShadowed(IkeSa orphan, String peerName, Context context) {
    var peer = context.plannedPeers().get(peerName);
    if (peer == null || !orphan.initiator()) {
      return null;
    }
    var connection = Objects.requireNonNull(peer.connection());
    var shadowed = shadowed(peer, context.observed());
    var tunnel = new SaKey(context.daemon(), orphan.id());
    if (connection.initiator()
        || shadowed.isEmpty()
        || !IkeSaQueries.isUsable(orphan)
        || !IkeSaQueries.isAccepted(orphan, connection)
        || !seen.contains(tunnel)
        || !rekeyed.add(tunnel)) {
      return null;
    }
    coexistingSince.put(tunnel, context.now());
    return new IkeDaemonAction.Rekey(
        context.daemon(),
        shadowed.getLast().newestChildId(),
        connection.name(),
        "the planned IKE SA is shadowed by " + orphan.connection());
  }

  private long since(IkeSa orphan, Context context) {
    var tunnel = new SaKey(context.daemon(), orphan.id());
    seen.add(tunnel);
    return coexistingSince.computeIfAbsent(tunnel, _ -> context.now());
  }

  /**
   * Returns the planned IKE SAs that neither end uses, because a newer SA from another plan takes
   * their traffic. This happens when a plan change is reverted immediately. The planned SAs must be
   * initiated again to become the newest, and only then can the unplanned SA be deleted.
   */
  static List<IkeSa> shadowed(PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed) {
    var connection = Objects.requireNonNull(peer.connection());
    var tunnels = PeerIkeSas.with(peer, observed);
    boolean areShadowed =
        tunnels.unplanned().stream()
            .filter(orphan -> orphan.id() == tunnels.activeSaId())
            .filter(orphan -> !orphan.connection().equals(connection.name()))
            .filter(orphan -> coversAll(orphan, peer, tunnels.planned()))
            .filter(orphan -> IkeSaQueries.haveSameKeys(orphan.connection(), connection.name()))
            .anyMatch(orphan -> orphan.initiator() || IkeSaQueries.packetsIn(orphan) > 0);
    return areShadowed ? tunnels.planned() : List.of();
  }

  /**
   * Returns whether an unplanned SA covers all routes that the planned SAs cover. A node-to-node
   * SA, such as a backbone tunnel, does not cover pod traffic, which still uses the planned SAs.
   */
  private static boolean coversAll(IkeSa orphan, PeerTunnelPlan peer, List<IkeSa> planned) {
    return peer.routes().stream()
        .filter(route ->
            IkeSaQueries.anyCovers(planned, Objects.requireNonNull(route.source()), route.to()))
        .allMatch(route ->
            IkeSaQueries.anyCovers(
                List.of(orphan), Objects.requireNonNull(route.source()), route.to()));
  }
}
