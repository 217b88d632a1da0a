// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * Builds the pod that rolls an edge back to FabEdge. The pod uses the agent's template, undoes the
 * agent's changes to the host and then exits.
 */
public final class FabEdgeRollbackPod {
  private FabEdgeRollbackPod() {}

  /** Returns the rollback pod for a node, based on the Fabric's {@code spec.workloads}. */
  public static ObjectNode forNode(String node, JsonNode workloads) {
    var pod =
        PodTemplates.agent(PodTemplates.EDGE, new OperatorInputs.AgentPodSettings(workloads, 0));
    pod.put("apiVersion", "v1")
        .put("kind", "Pod")
        .putObject("metadata")
        .put("name", "give-back-" + node);
    pod.withObject("/spec")
        .put("nodeName", node)
        .put("restartPolicy", "OnFailure")
        .remove(List.of("affinity", "initContainers"));
    pod.withObject("/spec/containers/0")
        .remove(List.of("ports", "readinessProbe"))
        .putArray("command")
        .add("/usr/lib/selvedge/bin/leave")
        .add("--to-fabedge");
    return pod;
  }
}
