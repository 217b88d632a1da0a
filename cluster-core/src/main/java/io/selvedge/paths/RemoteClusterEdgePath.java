// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.RemoteClusterPathPlan;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The current path from an edge to an edge of another cluster, for the node's status.
 *
 * @param edge the remote edge's cluster and node name
 * @param endpoint the underlay address and port of the remote edge while traffic uses the direct
 *     tunnel; null while it uses the connectors
 * @param reason the reason for this path
 */
public record RemoteClusterEdgePath(
    RecordSubjectId edge, @Nullable IkeEndpoint endpoint, String reason) {
  /**
   * Returns the paths to all remote edges of a plan, sorted by cluster and name.
   *
   * @param isDirect tests whether traffic to a peer uses its direct tunnel
   */
  public static List<RemoteClusterEdgePath> of(
      RemoteClusterPathPlan plan,
      IkeSaAndRouteSnapshot observed,
      Predicate<PeerTunnelPlan> isDirect) {
    var paths = new TreeMap<RecordSubjectId, RemoteClusterEdgePath>();
    plan.relayedEdges()
        .forEach((edge, reason) -> paths.put(edge, new RemoteClusterEdgePath(edge, null, reason)));
    plan.edges()
        .forEach((edge, peer) -> {
          var sas = PeerIkeSas.with(peer, observed).current();
          var rule = peer.reason().rule();
          var endpoint =
              !sas.isEmpty() && isDirect.test(peer) ? IkeEndpoint.at(sas.getLast()) : null;
          if (endpoint == null && peer.connection() != null) {
            rule =
                (sas.isEmpty()
                        ? "the direct tunnel is not established; "
                        : "the direct tunnel has not answered enough probes; ")
                    + rule;
          }
          paths.put(edge, new RemoteClusterEdgePath(edge, endpoint, rule));
        });
    return List.copyOf(paths.values());
  }

  public boolean isDirect() {
    return endpoint != null;
  }
}
