// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.AgentRollingUpdate.NodeHealth;
import io.selvedge.kube.model.AgentRollingUpdate.PodReplacement;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests how the rolling update treats offline nodes. */
class AgentRollingUpdateTest {
    private final Map<String, NodeFacts> nodes = new HashMap<>();
    private final Map<String, AgentPod> pods = new TreeMap<>();
    private final Map<String, NodeHealth> health = new HashMap<>();

    @Test
    void settlesWhenOnlyOfflineNodesAndTheirPeersRemain() {
        online("cloud1", "new", NodeHealth.HEALTHY);
        online("edge2", "old", NodeHealth.PEERS_OFFLINE);
        assertThat(next(PodReplacement.NONE).phase())
                .isEqualTo(AgentRollingUpdate.RolloutPhase.UPDATING);
        offline("edge1", "old", Phase.RUNNING);
        var step = next(PodReplacement.NONE);
        assertThat(step.message()).endsWith("updated then: edge1, edge2");
        assertThat(step.phase()).isEqualTo(AgentRollingUpdate.RolloutPhase.DEFERRED);
        assertThat(step.deletions()).isEmpty();

        online("edge3", "old", NodeHealth.DEGRADED);
        assertThat(next(PodReplacement.NONE).message()).contains("(first: edge3)");
        assertThat(next(PodReplacement.NONE).phase())
                .isEqualTo(AgentRollingUpdate.RolloutPhase.UPDATING);

        online("edge1", "old", NodeHealth.HEALTHY);
        assertThat(next(PodReplacement.NONE).replacement().node()).isEqualTo("edge1");
    }

    @Test
    void connectorWaitsUntilAnEdgeCanTestTheImage() {
        online("cloud1", "old", NodeHealth.HEALTHY);
        offline("edge1", "old", Phase.RUNNING);
        assertThat(next(PodReplacement.NONE).message()).endsWith("updated then: cloud1, edge1");
    }

    @Test
    void skipsANodeThatWentOfflineOnlyIfItHasNoNewPod() {
        online("edge2", "old", NodeHealth.HEALTHY);
        var replacement = new PodReplacement("edge1", "edge1-old");
        offline("edge1", "old", Phase.DELETED);
        assertThat(next(replacement).replacement().node()).isEqualTo("edge2");
        offline("edge1", "new", Phase.WAITING);
        assertThat(next(replacement).message())
                .contains("the pod on edge1", "kubectl -n selvedge delete configmap operator");
    }

    private void online(String node, String hash, NodeHealth state) {
        add(node, hash, Phase.RUNNING, /* reachable= */ true);
        health.put(node, state);
    }

    private void offline(String node, String hash, Phase phase) {
        add(node, hash, phase, /* reachable= */ false);
        health.remove(node);
    }

    private void add(String node, String hash, Phase phase, boolean reachable) {
        boolean edge = node.startsWith("edge");
        var component = edge ? PodTemplates.EDGE : PodTemplates.CLOUD;
        var uid = node + "-" + hash;
        nodes.put(
                node,
                new NodeFacts(node, node, edge, reachable, new TreeMap<>(), List.of(), "", null));
        pods.put(
                node,
                new AgentPod(uid, uid, node, component, hash, List.of(), false, phase, "", 0));
    }

    private AgentRollingUpdate.Step next(PodReplacement replacement) {
        return new AgentRollingUpdate(
                        nodes,
                        List.copyOf(pods.values()),
                        _ -> "new",
                        node -> health.getOrDefault(node, NodeHealth.UNRESPONSIVE))
                .nextStep(replacement);
    }
}
