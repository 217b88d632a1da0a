// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Generates reports for the authority by comparing a node's plans and paths with the previous ones.
 *
 * <p>After a restart, tunnels may already exist. They are reported once their paths have been
 * observed, and are marked as preexisting. The full peer list is reported too, so that the
 * authority can detect tunnels that the previous process removed without a report.
 *
 * <p>Only the first rekey after each change of a tunnel is reported. Tunnels are rekeyed every
 * hour, so further reports would fill the journal of an idle fabric.
 *
 * <p>Not thread-safe.
 */
public final class PlanAndPathChangeReporter {
  /**
   * The approximate number of reports per batch when the full state is reported again. A batch fits
   * into the smallest outbox.
   */
  static final int RESEND_BATCH_SIZE = 32;

  private @Nullable NodeNetworkPlan plan;
  private long epoch;
  private Map<RecordSubjectId, Long> verifiedRelays = Map.of();
  private boolean lost;
  private boolean resending;
  private @Nullable RecordSubjectId resentUpTo;
  private final Map<RecordSubjectId, PathState> pathStates = new TreeMap<>();
  private final Set<RecordSubjectId> unobserved = new HashSet<>();
  private final Set<RecordSubjectId> rekeyed = new HashSet<>();
  private final Map<RecordSubjectId, HealthChange> tunnelHealth = new TreeMap<>();
  private @Nullable HealthChange nodeHealth;

  /** The properties of the path to a peer whose changes are reported. */
  private record PathState(PathKind pathKind, Set<Long> childSas, Set<String> endpoints) {
    static final PathState NONE = new PathState(PathKind.NONE, Set.of(), Set.of());
  }

  /**
   * Records the authority's current epoch, which changes when its journal is restored or rebuilt.
   * The authority may then have lost earlier reports, so after a change this method starts to
   * report the full state again.
   */
  public List<Report> onEpoch(long next) {
    boolean same = epoch == next;
    epoch = next;
    return same ? List.of() : delivered(false);
  }

  /**
   * Returns the reports to add now that the outbox has room. After reports were lost, the full
   * state is reported again in small batches, so that it does not overflow the outbox. If more
   * reports are lost meanwhile, the next round starts after the current one has covered all peers.
   *
   * @param lossless whether no report was lost since the previous call
   */
  public List<Report> delivered(boolean lossless) {
    if (plan == null) {
      return List.of();
    }
    lost |= !lossless;
    if (lost && !resending) {
      lost = false;
      resending = true;
      resentUpTo = null;
    }
    var reports = new ArrayList<Report>();
    if (resending && resentUpTo == null && nodeHealth != null) {
      reports.add(new Report.Health(null, nodeHealth.repeated()));
    }
    while (resending && reports.size() < RESEND_BATCH_SIZE) {
      var inventory = PeerListChunker.chunkAfter(resentUpTo, plan.peers());
      reports.add(inventory);
      for (var peer : inventory.peers()) {
        if (!unobserved.contains(peer)) {
          reports.add(currentState(Objects.requireNonNull(plan.peers().get(peer))));
          var health = tunnelHealth.get(peer);
          if (health != null) {
            reports.add(new Report.Health(peer, health.repeated()));
          }
        }
        resentUpTo = peer;
      }
      resending = !inventory.open();
    }
    return reports;
  }

  /** Returns the reports for a new plan, or an empty list if it equals the previous plan. */
  public List<Report> planned(NodeNetworkPlan next) {
    var before = plan;
    if (next.equals(before)) {
      return List.of();
    }
    plan = next;
    var reports = new ArrayList<Report>();
    var change = PlanDiffSummary.between(before, next);
    if (change != null) {
      reports.add(change);
    }
    if (before == null) {
      reports.addAll(PeerListChunker.of(next.peers()));
      unobserved.addAll(next.peers().keySet());
      return reports;
    }
    var changed = next.peers().changedKeys(before.peers());
    for (var peer : changed) {
      var planned = next.peers().get(peer);
      if (planned != null && !before.peers().containsKey(peer)) {
        reports.add(tunnel(peer, TunnelStage.PLANNED, PathKind.NONE, cause("planned", planned)));
      }
    }
    for (var peer : changed) {
      var planned = before.peers().get(peer);
      if (planned != null && !next.peers().containsKey(peer)) {
        pathStates.remove(peer);
        tunnelHealth.remove(peer);
        unobserved.remove(peer);
        rekeyed.remove(peer);

        reports.add(
            tunnel(peer, TunnelStage.REMOVED, PathKind.NONE, cause("no longer planned", planned)));
      }
    }
    return reports;
  }

  /**
   * Returns the report of a change in health. Returns none for a peer that is no longer planned.
   *
   * @param peer the peer whose tunnel has changed, or null for the health of this node
   */
  public List<Report> onHealthChanged(@Nullable RecordSubjectId peer, HealthChange change) {
    if (peer == null) {
      nodeHealth = change;
    } else if (plan != null && plan.peers().containsKey(peer)) {
      tunnelHealth.put(peer, change);
    } else {
      return List.of();
    }
    return List.of(new Report.Health(peer, change));
  }

  /**
   * Records the relayed paths that probes have verified. Each path is identified by its peer and
   * the time at which it was selected.
   */
  public void verifiedRelays(Map<RecordSubjectId, Long> paths) {
    verifiedRelays = paths;
  }

  /**
   * Returns the reports for path changes since the previous observation.
   *
   * @param applied the plan that is applied to the host, which may be older than the latest plan;
   *     peers that have since been removed are not reported
   * @param isDown tests whether a peer answers no probes, because an established tunnel to the
   *     relay does not show that the peer behind it is reachable
   */
  public List<Report> onPathsObserved(
      NodeNetworkPlan applied,
      IkeSaAndRouteSnapshot observed,
      Map<String, PeerPath> paths,
      Predicate<RecordSubjectId> isDown) {
    var reports = new ArrayList<Report>();
    var desired = plan == null ? applied : plan;
    for (var peer : applied.peers().values()) {
      var path = paths.get(peer.name());
      if (path == null || !desired.peers().containsKey(peer.peer())) {
        continue;
      }
      var pathKind = pathKind(path, isDown.test(peer.peer()));
      var before = pathStates.getOrDefault(peer.peer(), PathState.NONE);
      if (pathKind == PathKind.RELAY
          && before.pathKind() != PathKind.RELAY
          && !Objects.equals(verifiedRelays.get(peer.peer()), path.sinceMillis())) {
        continue;
      }
      // A replacement connection has no endpoints yet while the previous one is still in use.
      var endpoints = endpoints(peer, observed);
      var now =
          new PathState(
              pathKind,
              Set.copyOf(path.childIds()),
              endpoints.isEmpty() ? before.endpoints() : endpoints);
      pathStates.put(peer.peer(), now);
      var stage = stage(before, now);
      if (unobserved.remove(peer.peer())) {
        reports.add(currentState(peer));
      } else if (stage != null && !isRepeatedRekey(peer.peer(), stage)) {
        reports.add(
            tunnel(
                peer.peer(),
                stage,
                pathKind,
                cause(rule(before.pathKind(), pathKind, stage), peer)));
      }
    }
    return reports;
  }

  /** Records a change of a tunnel, and returns whether it is a rekey that follows a rekey. */
  private boolean isRepeatedRekey(RecordSubjectId peer, TunnelStage stage) {
    if (stage == TunnelStage.REKEYED) {
      return !rekeyed.add(peer);
    }
    rekeyed.remove(peer);
    return false;
  }

  /**
   * Returns a report of a tunnel's current state, marked as preexisting because the authority may
   * already know it.
   */
  private Report.Tunnel currentState(PeerTunnelPlan peer) {
    var now = pathStates.getOrDefault(peer.peer(), PathState.NONE);
    var stage = Objects.requireNonNullElse(stage(PathState.NONE, now), TunnelStage.PLANNED);
    var rule = rule(PathKind.NONE, now.pathKind(), stage);
    return tunnel(peer.peer(), stage, now.pathKind(), cause(rule, peer).asPreexisting());
  }

  private static @Nullable TunnelStage stage(PathState before, PathState now) {
    if (now.pathKind() != before.pathKind()) {
      return switch (now.pathKind()) {
        case NONE -> TunnelStage.LOST;
        case RELAY -> TunnelStage.RELAYED;
        case DIRECT, LAN ->
            isDirect(before.pathKind()) ? TunnelStage.MOVED : TunnelStage.ESTABLISHED;
      };
    }
    if (!isDirect(now.pathKind())) {
      return null;
    }
    if (!before.endpoints().isEmpty() && !before.endpoints().containsAll(now.endpoints())) {
      return TunnelStage.MOVED;
    }
    return before.childSas().containsAll(now.childSas()) ? null : TunnelStage.REKEYED;
  }

  private static boolean isDirect(PathKind pathKind) {
    return pathKind == PathKind.DIRECT || pathKind == PathKind.LAN;
  }

  private static String rule(PathKind before, PathKind now, TunnelStage stage) {
    return switch (stage) {
      case ESTABLISHED -> "the direct path is healthy";
      case RELAYED ->
          isDirect(before) ? "fell back from the direct path" : "the relayed path is healthy";
      case LOST, PLANNED -> "no path is healthy";
      case MOVED -> before == now ? "the endpoint address changed" : "the path changed";
      case REKEYED -> "rekeyed";
      case REFUSED, REMOVED ->
          throw new AssertionError("this stage cannot result from observing a path");
    };
  }

  private static Set<String> endpoints(PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed) {
    var endpoints = new HashSet<String>();
    var connection = peer.connection();
    if (connection != null) {
      observed.with(peer).stream()
          .filter(each -> each.connection().equals(connection.name()))
          .filter(each -> each.state() == IkeSa.State.ESTABLISHED)
          .forEach(each -> endpoints.add(each.localAddress() + " " + each.remoteAddress()));
    }
    return endpoints;
  }

  private static PathKind pathKind(PeerPath path, boolean isDown) {
    return switch (path.type()) {
      case DIRECT -> PathKind.DIRECT;
      case LAN -> PathKind.LAN;
      case RELAY -> isDown ? PathKind.NONE : PathKind.RELAY;
      case NONE -> PathKind.NONE;
    };
  }

  private static Report.Tunnel tunnel(
      RecordSubjectId peer, TunnelStage stage, PathKind pathKind, AuditEventCause cause) {
    return new Report.Tunnel(peer, stage, pathKind, cause);
  }

  private static AuditEventCause cause(String what, PeerTunnelPlan peer) {
    return AuditEventCause.of(what + "; " + peer.reason().rule(), peer.reason().records());
  }
}
