// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealthAssessment.Cause;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.diagnostics.NodeLivenessResolver.Contact;
import io.selvedge.node.status.RolloutReport;

/** The rules of {@link HealthModel} for the rollout, and for the agents whose pods fail. */
record RolloutRules(FabricHealthAssessment fabric, RolloutReport rollout) {
  /** Adds the failed agents. A stopped rollout is one problem, which includes all of them. */
  void addProblems() {
    var failed =
        fabric.nodes.keySet().stream()
            .filter(rollout.failures()::containsKey)
            .filter(node ->
                !fabric.is(node, Trait.KUBELET_UNREACHABLE) && !fabric.is(node, Trait.NOT_JOINED))
            .toList();
    if (rollout.isStopped()) {
      var problem =
          failed.isEmpty()
              ? Problem.warning(
                  rollout.summary(),
                  "bring the nodes online, or run 'selvedge rollback' on the workstation")
              : Problem.error(
                  rollout.summary(),
                  "repair the failed nodes, or run 'selvedge rollback' on the workstation");
      var cause = addRollout(problem.withCode(FabricProblem.ROLLOUT_STOPPED));
      failed.forEach(node -> include(node, cause));
      return;
    }
    if (rollout.stage() != RolloutReport.Stage.FINISHED) {
      addRollout(
          Problem.warning(rollout.summary(), "follow it with 'selvedge rollout' on the workstation")
              .withCode("rollout"));
    }
    for (var node : failed) {
      if (!fabric.mainCause.containsKey(node)) {
        // Without the name of the pod, the same failure of several agents is one problem.
        var reason = rollout.failures().getOrDefault(node, "").replaceFirst("^pod \\S+: ", "");
        var problem =
            Problem.error(
                "the agent has failed: " + reason,
                "see its pod: kubectl -n selvedge get pods -o wide");
        markFailed(node, fabric.blame(node, problem.withCode(FabricProblem.AGENT_FAILED)));
      }
    }
  }

  private Cause addRollout(Problem problem) {
    var cause = fabric.cause(problem.withSubject("rollouts/" + rollout.image()));
    cause.namesNodes = true;
    return cause;
  }

  /** Makes a node's failure, and the fault that it has reported, details of the rollout. */
  private void include(String node, Cause stopped) {
    stopped.nodes.add(node);
    stopped.details.add(node + ": " + rollout.failures().get(node));
    var own = fabric.mainCause.get(node);
    if (own != null) {
      stopped.details.add(node + ": " + own.problem);
      own.nodes.remove(node);
      if (own.nodes.isEmpty()) {
        fabric.causes.remove(own.problem);
      }
    }
    markFailed(node, stopped);
  }

  /** The host runs, because Kubernetes reaches it. Its tunnels may outlive the agent. */
  private void markFailed(String node, Cause cause) {
    boolean isDown =
        fabric.contacts.get(node) == Contact.OFFLINE || fabric.state(node) == State.DOWN;
    fabric.states.put(node, isDown ? State.DOWN : State.DEGRADED);
    fabric.hide(node, cause);
  }
}
