// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.AuditFact;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the fabric at one time, from {@code selvedge status}.
 *
 * @param fabric the fabric's settings, or null if the fabric did not exist yet
 * @param problems the errors in the desired state; empty for a past time
 * @param desired the hash of the current desired state; null for a past time, or if the node reads
 *     no manifests
 * @param clusters the remote clusters; empty for a past time
 */
public record StatusReply(
    Instant at,
    AuditFact.@Nullable DeclaredFabricSettings fabric,
    List<Node> nodes,
    List<FabricStatus.Tunnel> tunnels,
    List<FabricStatus.Community> communities,
    List<FabricStatus.Service> services,
    List<Problem> problems,
    @Nullable String desired,
    List<RemoteClusterReport> clusters) {
  /**
   * A declared node.
   *
   * @param fabricAddress null if no address was allocated yet
   * @param problem the reason why the node's allocation was rejected
   * @param health null if the node has not reported its health
   * @param lastSeen the time at which the node last responded; null for a past time
   */
  public record Node(
      String name,
      String subject,
      Instant since,
      List<String> roles,
      String site,
      String zone,
      String region,
      List<String> communities,
      @Nullable String fabricAddress,
      List<String> podCidrs,
      @Nullable String problem,
      FabricStatus.@Nullable NodeHealthPeriod health,
      @Nullable Instant lastSeen) {}

  static StatusReply of(
      FabricStatus status, InMemoryAuthorityStatus live, List<RemoteClusterReport> clusters) {
    var nodes =
        status.nodes().stream()
            .map(each ->
                new Node(
                    each.name(),
                    each.subject(),
                    each.since(),
                    each.roles(),
                    each.site(),
                    each.zone(),
                    each.region(),
                    each.communities(),
                    each.fabricAddress(),
                    each.podCidrs(),
                    each.problem(),
                    each.health(),
                    live.seen().get(each.name())))
            .toList();
    return new StatusReply(
        status.at(),
        status.fabric(),
        nodes,
        status.tunnels(),
        status.communities(),
        status.services(),
        live.problems(),
        live.wanted(),
        clusters);
  }
}
