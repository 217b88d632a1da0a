// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes.Route;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The membership of one cluster and the path to it, as the diagnostic commands and the metrics show
 * them. This status never affects the health of a node.
 *
 * @param route null if the cluster is not trusted, or if the two clusters need no tunnel
 * @param via the connector of this cluster or of the host that forwards the traffic, if known
 * @param problem the reason why the cluster is down or not trusted, with the fix; otherwise null
 */
public record RemoteClusterStatus(
    String name,
    Membership membership,
    @Nullable Route route,
    @Nullable String via,
    @Nullable String problem) {

  private static final Route NEVER_REACHED = new Route(State.DOWN, "", 0);

  /** The state of a cluster's membership, according to this node's records. */
  public enum Membership {
    JOINED,
    /** Another cluster has left the cluster set. */
    LEFT,
    /** The host has removed another cluster. */
    REMOVED,
    /** The cluster's CIDRs are in conflict, or this node's own cluster is not admitted. */
    REJECTED
  }

  /**
   * Returns the clusters that a node should reach and the clusters that it does not trust, by name.
   * The node's own cluster is included only if it is not admitted.
   *
   * @param paths the node's current path to each cluster, by name
   */
  public static SortedMap<String, RemoteClusterStatus> ofNode(
      TrustedFabricView view, RecordSubjectId self, Map<String, RemoteClusterPath> paths) {
    var set = view.clusterSet();
    var settings = view.fabricSettings();
    var own = view.nodeGrant(self);
    // Such a node sends through its CNI plugin, and its routes follow the connectors' reports.
    boolean followsReports =
        settings != null
            && own != null
            && !own.isConnector()
            && settings.cloud().usesForeignCni(own);
    var all = new TreeMap<String, RemoteClusterStatus>();
    paths.forEach((name, path) -> {
      if (set.clusters().containsKey(name)) {
        all.put(
            name,
            followsReports
                ? reported(view, name)
                : new RemoteClusterStatus(
                    name, Membership.JOINED, path.route(), path.via(), path.problem()));
      }
    });
    set.problems().forEach((name, problem) -> all.put(name, untrusted(set, name, problem)));
    return all;
  }

  /**
   * Returns the clusters of {@link #ofNode}. A cloud node adds all other clusters of the cluster
   * set, with the best route that a connector reports.
   */
  public static SortedMap<String, RemoteClusterStatus> ofFabric(
      TrustedFabricView view, RecordSubjectId self, Map<String, RemoteClusterPath> paths) {
    var all = ofNode(view, self, paths);
    var own = view.nodeGrant(self);
    if (own != null && !own.isEdge()) {
      view.clusterSet().clusters().keySet().stream()
          .filter(name -> !name.equals(view.clusterSet().self()))
          .forEach(name -> all.computeIfAbsent(name, _ -> reported(view, name)));
    }
    return all;
  }

  private static RemoteClusterStatus reported(TrustedFabricView view, String name) {
    var settings = view.fabricSettings();
    if (settings == null || !view.clusterSet().arePeers(view.clusterSet().self(), name)) {
      return new RemoteClusterStatus(name, Membership.JOINED, null, null, null);
    }
    var best =
        settings.connectors().keySet().stream()
            .flatMap(each -> Stream.ofNullable(view.clusterRoutes(each).clusters().get(name)))
            .max(
                Comparator.comparing((Route each) -> each.state() == State.DIRECT)
                    .thenComparing(each -> each.state() == State.RELAYED)
                    .thenComparing(each -> !each.connector().isEmpty())
                    .thenComparingLong(Route::since))
            .orElse(NEVER_REACHED);
    var problem =
        "no connector of this cluster reaches the cluster; check the status of the connectors";
    return new RemoteClusterStatus(
        name, Membership.JOINED, best, null, best.state() == State.DOWN ? problem : null);
  }

  /** Describes an entry of {@link TrustedClusterSetView#problems}, and adds its fix. */
  static RemoteClusterStatus untrusted(TrustedClusterSetView set, String name, Problem problem) {
    boolean own = name.equals(set.self());
    var membership =
        !own && problem.equals(TrustedClusterSetView.LEFT)
            ? Membership.LEFT
            : !own && problem.equals(TrustedClusterSetView.REMOVED)
                ? Membership.REMOVED
                : Membership.REJECTED;
    String fix;
    if (own && set.isHost()) {
      fix = "check that the authority is running, and run 'selvedge cluster list' on a cloud node";
    } else if (own) {
      fix =
          "join again with a new token from host %s, or run 'selvedge cluster leave' on a cloud node"
              .formatted(set.host());
    } else if (membership == Membership.REJECTED) {
      fix =
          "run 'selvedge cluster remove %s' on host %s, and let the cluster join with pod CIDRs that overlap no other cluster"
              .formatted(name, set.host());
    } else {
      fix = inviteFix(set.host(), name);
    }
    return new RemoteClusterStatus(
        name, membership, null, null, problem.withDefaultFix(fix).toString());
  }

  static String inviteFix(String host, String name) {
    return "to connect the cluster, run 'selvedge cluster invite %s' on host %s and 'selvedge cluster join' in the cluster"
        .formatted(name, host);
  }

  /** Returns the state of the path, or null if the two clusters need no tunnel. */
  public @Nullable State state() {
    if (membership != Membership.JOINED) {
      return State.DOWN;
    }
    return route == null ? null : route.state();
  }

  /** Returns whether the cluster should be reachable but is not. */
  public boolean isFailed() {
    return membership == Membership.REJECTED
        || (membership == Membership.JOINED && state() == State.DOWN);
  }

  /** Returns the time of the last change between down and reachable, or null if it is unknown. */
  public @Nullable Instant since() {
    return route == null || route.since() <= 0
        ? null
        : Instant.ofEpochSecond(Math.min(route.since(), Instant.MAX.getEpochSecond()));
  }

  /**
   * Returns the time for which the cluster's records have not been updated: zero while the cluster
   * is reachable, and null if it was never reached.
   */
  public @Nullable Duration dataAge(Instant now) {
    if (route != null && route.state() != State.DOWN) {
      return Duration.ZERO;
    }
    var since = since();
    return route == null || since == null || route.connector().isEmpty()
        ? null
        : Duration.ofSeconds(Math.max(0, now.getEpochSecond() - since.getEpochSecond()));
  }
}
