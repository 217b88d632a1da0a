// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * The pod that gives an edge back to FabEdge: an agent's, which ends that agent's work and itself.
 */
public final class FabEdgeRollbackPod {
    private FabEdgeRollbackPod() {}

    /** That of a node, by the {@code workloads} of the Fabric. */
    public static ObjectNode on(String node, JsonNode workloads) {
        var pod = PodTemplates.agent(PodTemplates.EDGE, new ClusterFacts.Workloads(workloads, 0));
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
