// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.explain.RemoteClusterStatus;
import io.selvedge.explain.TranslatedPodCidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.paths.RemoteClusterEdgePath;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.replication.trust.RemoteClusterEdgeRecordReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of a remote cluster, for {@code status}, {@code doctor} and {@code topology}.
 *
 * @param state {@code direct}, {@code relayed} by a connector of the host, {@code down}, or {@code
 *     unused} if the clusters share no Community
 * @param failed whether the cluster should be reachable but is not
 * @param connector the remote connector that receives the traffic, or that last received it
 * @param via the connector of this cluster or of the host that forwards this node's traffic
 * @param since the last change between down and reachable
 * @param dataAgeSeconds the time since contact was lost; 0 while the cluster is reachable, and null
 *     if it was never reached
 * @param problem the reason why the cluster is down or not trusted, with the fix
 * @param translations the pod CIDRs of either cluster that the other reaches at translated
 *     addresses
 */
public record RemoteClusterReport(
    String name,
    RemoteClusterStatus.Membership membership,
    String state,
    boolean failed,
    @Nullable String connector,
    @Nullable String via,
    @Nullable Instant since,
    @Nullable Long dataAgeSeconds,
    @Nullable String problem,
    List<TranslatedPodCidr> translations,
    List<Tunnel> tunnels,
    List<EdgePath> edges) {
  /** The limit on the pairs of edges that a cloud node lists for one cluster. */
  private static final int MAX_EDGE_PATHS = 256;

  /**
   * A connector's tunnel to a connector of the cluster.
   *
   * @param state {@code healthy}, {@code unresponsive} or {@code down}
   */
  public record Tunnel(
      String connector, String state, @Nullable IpAddress address, boolean postQuantum) {}

  /**
   * The path between two edges of different clusters. Only the edge itself reports the address and
   * the reason.
   *
   * @param peer the remote edge, as CLUSTER.NODE
   * @param path {@code direct}, or {@code relay} if the traffic needs the connectors
   */
  public record EdgePath(
      String node, String peer, String path, @Nullable IpAddress address, String reason) {}

  /** Returns each cluster that this node should reach or does not trust. */
  static List<RemoteClusterReport> ofNode(NodeStatusRegistry statusRegistry) {
    var state = statusRegistry.viewAndPlan();
    var paths = statusRegistry.clusters().paths();
    return state == null
        ? List.of()
        : RemoteClusterStatus.ofNode(state.view(), state.self(), paths).values().stream()
            .map(each -> of(state, each, paths.get(each.name())))
            .toList();
  }

  /** Returns every remote cluster, or on an edge those of {@link #ofNode}. */
  static List<RemoteClusterReport> ofFabric(NodeStatusRegistry statusRegistry) {
    var state = statusRegistry.viewAndPlan();
    var paths = statusRegistry.clusters().paths();
    return state == null
        ? List.of()
        : RemoteClusterStatus.ofFabric(state.view(), state.self(), paths).values().stream()
            .map(each -> of(state, each, paths.get(each.name())))
            .toList();
  }

  /**
   * Returns a connector's warnings about the clusters and remote connectors that it does not reach.
   * Only a connector knows the cause, and other nodes would merely repeat the symptom.
   */
  static List<Problem> warnings(NodeStatusRegistry statusRegistry, ViewAndPlan state) {
    var warnings = new ArrayList<Problem>();
    var planned = state.plan().clusterPaths();
    for (var path : statusRegistry.clusters().paths().values()) {
      if (!planned.connector() || !planned.clusters().containsKey(path.name())) {
        continue;
      }
      if (path.problem() != null) {
        warnings.add(Problem.warning("cluster %s: %s".formatted(path.name(), path.problem())));
      } else {
        var failed =
            path.tunnels().stream()
                .filter(each -> !each.healthy())
                .map(RemoteClusterPath.Tunnel::connector)
                .toList();
        if (!failed.isEmpty()) {
          warnings.add(
              Problem.warning(
                      "cluster %s is reachable, but there is no healthy tunnel to %s"
                          .formatted(path.name(), String.join(", ", failed)),
                      "run 'selvedge doctor' in that cluster")
                  .withDetails("one end must accept IKE on its public address"));
        }
      }
    }
    return warnings.stream().map(each -> each.withCode("cluster")).toList();
  }

  private static RemoteClusterReport of(
      ViewAndPlan state, RemoteClusterStatus cluster, @Nullable RemoteClusterPath path) {
    var route = cluster.route();
    var pathState = cluster.state();
    var age = cluster.dataAge(Instant.now());
    return new RemoteClusterReport(
        cluster.name(),
        cluster.membership(),
        pathState == null ? "unused" : lower(pathState),
        cluster.isFailed(),
        route == null || route.connector().isEmpty() ? null : route.connector(),
        cluster.via(),
        cluster.since(),
        age == null ? null : age.toSeconds(),
        cluster.problem(),
        TranslatedPodCidr.between(state.view().clusterSet(), cluster.name()),
        path == null
            ? List.of()
            : path.tunnels().stream().map(RemoteClusterReport::tunnel).toList(),
        edges(state, cluster.name(), path));
  }

  /**
   * Returns an edge's own paths to the edges of a cluster. Any other node returns the paths that
   * the edges of its cluster have last published.
   */
  private static List<EdgePath> edges(
      ViewAndPlan state, String cluster, @Nullable RemoteClusterPath path) {
    var view = state.view();
    var own = view.nodeGrant(state.self());
    var edges = new ArrayList<EdgePath>();
    if (own != null && own.isEdge()) {
      for (var each : path == null ? List.<RemoteClusterEdgePath>of() : path.edges()) {
        edges.add(edge(own.name(), each, each.isDirect()));
      }
      return edges;
    }
    var home = view.clusterSet().own();
    var remote = view.clusterSet().clusters().get(cluster);
    if (home == null || remote == null) {
      return edges;
    }
    var shared = new TreeMap<>(home.admission().communities());
    shared.keySet().retainAll(remote.admission().communities().keySet());
    var names = RemoteClusterEdgeRecordReader.edgesIn(shared);
    view.grants()
        .forEach((node, grant) -> {
          var name = grant.payload().name();
          var tunnels =
              names.contains(name) ? RemoteClusterEdgeRecordReader.tunnelsOf(view, node) : null;
          if (tunnels != null && edges.size() < MAX_EDGE_PATHS) {
            RemoteClusterEdgeRecordReader.of(view.clusterSet(), name).stream()
                .filter(each -> each.cluster().equals(cluster))
                .limit(MAX_EDGE_PATHS - edges.size())
                .forEach(each ->
                    edges.add(
                        edge(
                            name,
                            new RemoteClusterEdgePath(each, null, ""),
                            tunnels.direct().contains(each))));
          }
        });
    return edges;
  }

  private static EdgePath edge(String node, RemoteClusterEdgePath path, boolean direct) {
    var endpoint = path.endpoint();
    return new EdgePath(
        node,
        path.edge().cluster() + "." + path.edge().uid(),
        direct ? "direct" : "relay",
        endpoint == null ? null : endpoint.address(),
        path.reason());
  }

  private static Tunnel tunnel(RemoteClusterPath.Tunnel state) {
    var endpoint = state.endpoint();
    return new Tunnel(
        state.connector(),
        state.healthy() ? "healthy" : endpoint == null ? "down" : "unresponsive",
        endpoint == null ? null : endpoint.address(),
        state.postQuantum());
  }

  /** Returns the cluster's problem, which is an error if the cluster should be reachable. */
  public Optional<Problem> toProblem() {
    return problem == null && !failed
        ? Optional.empty()
        : Optional.of(
            new Problem(
                "cluster",
                failed ? Problem.Severity.ERROR : Problem.Severity.WARNING,
                "clusters/" + name,
                "cluster %s: %s"
                    .formatted(name, Objects.requireNonNullElse(problem, "it is unreachable")),
                ""));
  }
}
