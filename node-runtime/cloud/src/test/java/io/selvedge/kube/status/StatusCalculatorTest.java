// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests computing the status conditions of Kubernetes objects from the reports of nodes. */
class StatusCalculatorTest {
    private static final String LINE = "communities/line-1";

    private final FakeReportingFabric fabric = new FakeReportingFabric();

    @Test
    void isReadyWhenAllNodesReportHealthyTunnels() {
        assertThat(fabric.readyCondition(LINE).status()).isEqualTo(Status.TRUE);
        assertThat(fabric.readyCondition(LINE).tunnels()).isEqualTo(new TunnelCount(6, 6));
        assertThat(fabric.readyCondition("fabrics/beijing").status()).isEqualTo(Status.TRUE);
        assertThat(fabric.conditions("nodes/node1")).containsOnlyKeys(ConditionType.READY);
    }

    @Test
    void tunnelIsUnhealthyWhenOneEndReportsItDown() {
        fabric.report("node1", 3, "node2");
        assertThat(fabric.readyCondition(LINE).tunnels()).isEqualTo(new TunnelCount(6, 5));
        assertThat(fabric.readyCondition(LINE).message()).contains("between node1 and node2;");
        fabric.blame("node1", "tunnels", "pod traffic fails");
        assertThat(fabric.readyCondition("nodes/node1").status()).isEqualTo(Status.FALSE);
        assertThat(fabric.readyCondition("nodes/node3").status()).isEqualTo(Status.TRUE);
    }

    @Test
    void isUnknownWhenNodeIsUnresponsive() {
        fabric.makeUnresponsive("node3");
        assertThat(fabric.readyCondition(LINE).status()).isEqualTo(Status.UNKNOWN);
        assertThat(fabric.readyCondition(LINE).tunnels()).isEqualTo(new TunnelCount(6, 3));
        assertThat(fabric.readyCondition("nodes/node3").status()).isEqualTo(Status.UNKNOWN);
        assertThat(fabric.readyCondition("fabrics/beijing").status()).isEqualTo(Status.UNKNOWN);
    }

    /**
     * A host that is powered off affects the status of its own Node, but not of the Nodes that had
     * tunnels to it.
     */
    @Test
    void offlineNodeDoesNotMakeItsPeersUnready() {
        fabric.makeUnresponsive("node3");
        fabric.report("node0", 3, "node3");
        fabric.report("node1", 3, "node3");
        assertThat(fabric.readyCondition("nodes/node1").status()).isEqualTo(Status.TRUE);
        assertThat(fabric.readyCondition(LINE).status()).isEqualTo(Status.FALSE);
        assertThat(fabric.readyCondition(LINE).message())
                .startsWith("node3: offline")
                .doesNotContain("node1");
    }

    @Test
    void namesBrokenNodeAndItsCauseButNotItsPeers() {
        List.of("node0", "node1", "node2").forEach(node -> fabric.report(node, 3, "node3"));
        fabric.report("node3", 3, "node0", "node1", "node2");
        fabric.blame("node3", "blocked", "FORWARD drops packets");
        for (var object : List.of(LINE, "fabrics/beijing")) {
            assertThat(fabric.readyCondition(object).message())
                    .isEqualTo("node3: FORWARD drops packets; run 'selvedge doctor' for details");
        }
        assertThat(fabric.readyCondition("nodes/node3").reason()).isEqualTo("TunnelsDown");
        assertThat(fabric.readyCondition("nodes/node0").status()).isEqualTo(Status.TRUE);
    }

    @Test
    void faultOfNodeAffectsNodeAndFabricButNotCommunity() {
        fabric.blame("node2", "fault", "dns: port 53 is in use");
        assertThat(fabric.readyCondition("nodes/node2").reason()).isEqualTo("NodeFault");
        assertThat(fabric.readyCondition("fabrics/beijing").message()).startsWith("node2: dns:");
        assertThat(fabric.readyCondition(LINE).status()).isEqualTo(Status.TRUE);
    }

    @Test
    void isNotReadyUntilChangeReachesAllNodes() {
        fabric.setPropagatedMembers("node0", "node1", "node2");
        assertThat(fabric.readyCondition(LINE).status()).isEqualTo(Status.UNKNOWN);
        fabric.removeReport("node3");
        assertThat(fabric.readyCondition(LINE).reason()).isEqualTo("NotJoined");
        assertThat(fabric.readyCondition("nodes/node3").reason()).isEqualTo("NotJoined");
        fabric.declareMembers("beijing.node1");
        assertThat(fabric.readyCondition(LINE).reason()).isEqualTo("NoTunnels");
    }

    @Test
    void isUnknownWhenNodesCannotBePolled() {
        var withoutPoll = new StatusCalculator(fabric.desired(), Set.of(), null);
        assertThat(withoutPoll.of(fabric.object(LINE, Map.of())).get(ConditionType.READY))
                .extracting(condition -> Objects.requireNonNull(condition).status())
                .isEqualTo(Status.UNKNOWN);
    }

    @Test
    void reportsConflictOnlyOnRejectedObject() {
        fabric.add(
                "nodes/node4",
                """
                apiVersion: v1
                kind: Node
                metadata: { name: node4, labels: { node-role.kubernetes.io/edge: "" } }
                spec: { podCIDRs: [10.244.1.0/24] }
                """);
        var rejected =
                Objects.requireNonNull(
                        fabric.conditions("nodes/node4").get(ConditionType.ACCEPTED));
        assertThat(rejected.status()).isEqualTo(Status.FALSE);
        assertThat(rejected.message())
                .startsWith("spec.podCIDRs[0]: 10.244.1.0/24 overlaps 10.244.1.0/24 of Node node1");
        assertThat(fabric.conditions("nodes/node1")).doesNotContainKey(ConditionType.ACCEPTED);
        assertThat(fabric.conditions("fabrics/beijing").get(ConditionType.ACCEPTED))
                .hasFieldOrPropertyWithValue("status", Status.TRUE);
    }

    @Test
    void skipsObjectThatChangedSinceCalculation() {
        var before = fabric.calculator();
        fabric.declareMembers("beijing.node1", "beijing.node2");
        assertThat(before.of(fabric.object(LINE, Map.of()))).isEmpty();
    }
}
