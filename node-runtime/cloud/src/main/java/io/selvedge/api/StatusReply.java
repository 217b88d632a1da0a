// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.AuditedStateFact;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.FabricProblem;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of the fabric at one time, from {@code selvedge status}.
 *
 * @param fabric the fabric's settings, or null if the fabric did not exist yet
 * @param problems one problem for each cause, as in {@code selvedge doctor}
 * @param rejections the errors in the desired state; empty for a past time
 * @param desired the hash of the current desired state; null for a past time, or if the node reads
 *     no manifests
 * @param clusters the remote clusters; empty for a past time
 * @param authorities the nodes that run the authority; empty for a past time
 */
public record StatusReply(
    Instant at,
    AuditedStateFact.@Nullable DeclaredFabricSettings fabric,
    List<Node> nodes,
    List<FabricStatus.Tunnel> tunnels,
    List<FabricStatus.Community> communities,
    List<FabricStatus.Service> services,
    List<FabricHealth.Site> sites,
    List<FabricProblem> problems,
    List<Problem> rejections,
    @Nullable String desired,
    List<RemoteClusterReport> clusters,
    List<InMemoryAuthorityStatus.Authority> authorities) {
  /**
   * A declared node.
   *
   * @param fabricAddress null if no address was allocated yet
   * @param problem the reason why the node's allocation was rejected
   * @param version the version of the agent, or its last known version; null if unknown
   * @param measured the values from the last query of the node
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
      FabricStatus.NodeHealthPeriod health,
      @Nullable String version,
      NodeObservation.Measurements measured,
      @Nullable Instant lastSeen) {}

  static StatusReply of(FabricStatusWithHealth evaluated, InMemoryAuthorityStatus live) {
    var status = evaluated.status();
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
                    evaluated.period(each),
                    evaluated.version(each.name()),
                    Optional.ofNullable(evaluated.node(each.name()))
                        .map(NodeHealth::measured)
                        .orElse(NodeObservation.Measurements.NONE),
                    live.seen().get(each.name())))
            .toList();
    return new StatusReply(
        status.at(),
        status.fabric(),
        nodes,
        evaluated.tunnels(),
        status.communities(),
        status.services(),
        evaluated.health().sites(),
        evaluated.health().problems(),
        live.problems(),
        live.wanted(),
        evaluated.health().clusters(),
        live.authorities());
  }

  /** Returns the problems, and the rejections that they do not include, for a terminal. */
  public List<Problem> allProblems() {
    var messages = problems.stream().map(FabricProblem::message).collect(Collectors.toSet());
    var others =
        rejections.stream()
            .filter(each -> !messages.contains(each.message()))
            .filter(each -> !each.code().equals(FabricProblem.NOT_JOINED));
    return Stream.concat(problems.stream().map(FabricProblem::toProblem), others).toList();
  }
}
