// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.NetworkPolicy.Direction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The explanation of a connection, from {@code selvedge why-not}.
 *
 * @param subjects the internal identifiers of the two nodes, which occur in the records
 * @param broken the failed check that causes the others to fail, or null if none has failed
 * @param paths the checks of each direction
 * @param pending the nodes and tests that had no result at the deadline
 * @param policy the decision of the network policies, for a Service the worst one; null if no pod
 *     was named
 * @param service null unless the destination is a Service
 * @param selections the label selectors that decide whether the two nodes share a Community; empty
 *     on a node that does not read the manifests
 */
public record ConnectivityExplanationReply(
    String from,
    String to,
    List<String> subjects,
    @Nullable FailedCheck broken,
    List<PathExplanation> paths,
    List<String> pending,
    @Nullable PolicyDecision policy,
    @Nullable Backends service,
    List<String> selections) {

  /** A failed check, with the direction in which it has failed. */
  public record FailedCheck(
      String from,
      String to,
      Requirement link,
      CheckOutcome state,
      String message,
      List<String> records,
      String fix) {}

  /**
   * The decision of the network policies about one connection.
   *
   * @param port empty for all ports
   */
  public record PolicyDecision(
      String client,
      String server,
      String port,
      PolicyCheckResult.Outcome verdict,
      List<ConnectionEndDecision> checks) {}

  /**
   * The decision at one end of a connection, by the node that enforces it.
   *
   * @param tier empty if no policy decides
   * @param policies the deciding policy, or the policies that isolate the pod
   * @param rule the index of the deciding rule
   * @param ageSeconds the time since the policies were published, or null if none were evaluated
   */
  public record ConnectionEndDecision(
      Direction direction,
      String node,
      PolicyCheckResult.Outcome state,
      String message,
      String fix,
      String tier,
      List<String> policies,
      @Nullable Long rule,
      @Nullable Long ageSeconds) {}

  /**
   * The backends of a Service.
   *
   * @param backends the number of usable backends
   * @param policies the decisions for a few backends, starting with any that policies probably deny
   */
  public record Backends(String name, String port, int backends, List<PolicyDecision> policies) {}

  /** Returns whether all nodes have responded and all tests have finished. */
  public boolean isComplete() {
    return pending.isEmpty() && paths.stream().allMatch(path -> path.problem() == null);
  }
}
