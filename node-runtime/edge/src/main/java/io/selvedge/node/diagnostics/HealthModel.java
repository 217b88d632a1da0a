// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.Problem.UNKNOWN_CAUSE;
import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.CONNECTOR;
import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.EDGE;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealthAssessment.Cause;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.paths.CloneDetector;
import io.selvedge.paths.PathHealth;
import java.util.HashMap;

/**
 * Turns the observations of the nodes and the desired state into problems, and into the health of
 * the nodes, the sites and the fabric. It is a pure function, and the only place that decides this.
 *
 * <p>Each symptom, such as a failed tunnel or an unresponsive node, belongs to exactly one problem.
 * The steps of {@link #evaluate} go from the most certain cause to the least certain one, and each
 * takes the symptoms that its causes explain. A node that falsely reports its peers blames only
 * itself.
 */
public final class HealthModel {

  private final FabricHealthAssessment fabric;

  private HealthModel(FabricHealthAssessment fabric) {
    this.fabric = fabric;
  }

  public static FabricHealth evaluate(HealthModelInputs inputs) {
    var fabric = new FabricHealthAssessment(inputs);
    var faults = new HealthModel(fabric);
    var outages = new NodeOutageRules(fabric);
    var tunnels = new TunnelFailureRules(fabric);

    inputs.problems().forEach(problem -> fabric.cause(problem).namesNodes = true);
    fabric.connectors.forEach(faults::addClone);
    fabric.observed.forEach(faults::addOwnProblems);
    new RolloutRules(fabric, inputs.rollout()).addProblems();
    outages.addLostNodes(node -> !fabric.is(node, EDGE), null);
    outages.addLostNodes(node -> fabric.is(node, EDGE), outages.causeOfAllOutages());
    outages.warnOfStrandedEdges();
    tunnels.explainTunnels();
    tunnels.blameNodesWithoutWorkingTunnel();
    tunnels.groupRemainingTunnels();
    fabric.observed.forEach(faults::addSymptoms);
    tunnels.groupRelayedTunnels();
    return fabric.result();
  }

  /** A clone explains all symptoms of its node, for which either host may respond. */
  private void addClone(String connector) {
    var problem = fabric.problem(connector, CloneDetector.CODE);
    var node = problem == null ? "" : problem.subject().replace("nodes/", "");
    if (problem != null && fabric.nodes.containsKey(node) && !fabric.mainCause.containsKey(node)) {
      fabric.hide(node, fabric.blame(node, problem)).namesNodes = true;
      fabric.states.put(node, State.DEGRADED);
      fabric.observed.remove(node);
    }
  }

  /** Adds what a node has found on itself. The same problem on several nodes is one problem. */
  private void addOwnProblems(String node, NodeObservation observation) {
    var byFix = new HashMap<String, Cause>();
    for (var problem : observation.problems()) {
      boolean repeatsFabricProblem =
          fabric.inputs.problems().stream()
              .anyMatch(each -> each.message().equals(problem.message()));
      if (isSymptom(problem) || repeatsFabricProblem) {
        continue;
      }
      // The problems that one action repairs have one cause. The errors come first.
      var cause = byFix.get(problem.fix());
      if (cause == null) {
        cause = fabric.blame(node, problem);
      } else {
        cause.details.add(node + ": " + problem.message());
      }
      if (problem.isError()) {
        var own = observation.health();
        fabric.states.put(
            node, own == PathHealth.HEALTHY ? State.DEGRADED : State.valueOf(own.name()));
        fabric.mainCause.putIfAbsent(node, cause);
        if (!problem.fix().isEmpty()) {
          byFix.put(problem.fix(), cause);
        }
      }
      boolean hasNoTraffic =
          observation.health() == PathHealth.DOWN || observation.health() == PathHealth.UNKNOWN;
      if (hasNoTraffic || LocalNodeHealth.stopsTraffic(problem)) {
        fabric.trafficCause.computeIfAbsent(node, _ -> fabric.mainCause.get(node));
      }
    }
  }

  /** Returns whether another problem may be the cause of a node's problem. */
  private static boolean isSymptom(Problem problem) {
    return NodeObservation.describesTunnel(problem)
        || problem.code().equals(LocalNodeHealth.ISOLATED)
        || problem.code().equals(LocalNodeHealth.EDGES_FAULT)
        || LocalNodeHealth.isCloneOfPeer(problem)
        || isUnexplained(problem);
  }

  private static boolean isUnexplained(Problem fault) {
    return fault.isError()
        && fault.message().endsWith(UNKNOWN_CAUSE)
        && !LocalNodeHealth.stopsTraffic(fault)
        && !NodeObservation.describesTunnel(fault)
        && !fault.code().equals(LocalNodeHealth.ISOLATED);
  }

  /** Adds the symptoms that are a problem of the node only if nothing else explains them. */
  private void addSymptoms(String node, NodeObservation observation) {
    var noEdges = fabric.problem(node, LocalNodeHealth.EDGES_FAULT);
    if (noEdges != null) {
      var explanation =
          fabric.causes.values().stream()
              .filter(each -> each.problem.isError())
              .filter(each ->
                  !each.tunnels.isEmpty() || each.nodes.stream().anyMatch(this::blocksRelay))
              .findFirst();
      if (explanation.isPresent()) {
        explanation.get().affected.add(node);
      } else {
        fabric.states.putIfAbsent(node, State.DEGRADED);
        fabric.mainCause.putIfAbsent(node, fabric.blame(node, noEdges));
      }
    }
    for (var fault : observation.problems()) {
      if (isUnexplained(fault) && !fault.equals(noEdges)) {
        var cause = fabric.mainCause.get(node);
        if (cause == null) {
          fabric.states.put(node, State.DEGRADED);
          fabric.mainCause.put(node, fabric.blame(node, fault));
        } else {
          cause.details.add(node + ": " + fault.message());
        }
      }
    }
    if (!observation.current() && !fabric.mainCause.containsKey(node)) {
      var outdated =
          Problem.error("the latest records are not applied yet", "wait a few seconds")
              .withCode(FabricProblem.OUTDATED);
      fabric.blame(node, outdated);
    }
  }

  private boolean blocksRelay(String node) {
    return fabric.is(node, CONNECTOR) && fabric.trafficCause.containsKey(node);
  }
}
