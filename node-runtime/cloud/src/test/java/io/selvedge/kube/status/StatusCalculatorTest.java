// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.status.StatusCondition.Truth;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests computing the status conditions of Kubernetes objects from the reports of nodes.
 */
class StatusCalculatorTest {
    private static final String LINE = "communities/line-1";

    private final ToldFabric fabric = new ToldFabric();

    @Test
    void allIsWellWhenEachNodeSaysSo() {
        assertThat(fabric.carries(LINE).truth()).isEqualTo(Truth.TRUE);
        assertThat(fabric.carries(LINE).tunnels()).isEqualTo(new TunnelCount(6, 6));
        assertThat(fabric.carries("fabrics/beijing").truth()).isEqualTo(Truth.TRUE);
        assertThat(fabric.find("nodes/node1")).containsOnlyKeys(ConditionType.CARRIES);
    }

    @Test
    void aTunnelThatOneEndMissesDoesNotCarry() {
        fabric.tell("node1", 3, "node2");
        assertThat(fabric.carries(LINE).tunnels()).isEqualTo(new TunnelCount(6, 5));
        assertThat(fabric.carries(LINE).message()).contains("between node1 and node2;");
        assertThat(fabric.carries("nodes/node1").truth()).isEqualTo(Truth.FALSE);
        assertThat(fabric.carries("nodes/node3").truth()).isEqualTo(Truth.TRUE);
    }

    @Test
    void whoTellsNothingIsUnknown() {
        fabric.silence("node3");
        assertThat(fabric.carries(LINE).truth()).isEqualTo(Truth.UNKNOWN);
        assertThat(fabric.carries(LINE).tunnels()).isEqualTo(new TunnelCount(6, 3));
        assertThat(fabric.carries("nodes/node3").truth()).isEqualTo(Truth.UNKNOWN);
        assertThat(fabric.carries("fabrics/beijing").truth()).isEqualTo(Truth.UNKNOWN);
    }

    /**
     * A host that is powered off affects the status of its own Node, but not of the Nodes that had tunnels to it.
     */
    @Test
    void whoIsOffIsNoFaultOfOthers() {
        fabric.silence("node3");
        fabric.tell("node0", 3, "node3");
        fabric.tell("node1", 3, "node3");
        assertThat(fabric.carries("nodes/node1").truth()).isEqualTo(Truth.TRUE);
        assertThat(fabric.carries(LINE).truth()).isEqualTo(Truth.FALSE);
        assertThat(fabric.carries(LINE).message())
                .contains("node1 and node3, node3 and the connectors");
    }

    @Test
    void whatNodesHaveYetToHearOfDoesNotCarryYet() {
        fabric.believe("node0", "node1", "node2");
        assertThat(fabric.carries(LINE).truth()).isEqualTo(Truth.UNKNOWN);
        fabric.forget("node3");
        assertThat(fabric.carries(LINE).reason()).isEqualTo("NotJoined");
        assertThat(fabric.carries("nodes/node3").reason()).isEqualTo("NotJoined");
        fabric.group("beijing.node1");
        assertThat(fabric.carries(LINE).reason()).isEqualTo("NoTunnels");
    }

    @Test
    void whenNobodyCanBeAskedNothingIsKnown() {
        var blind = new StatusCalculator(fabric.wanted(), Set.of(), null);
        assertThat(blind.of(fabric.object(LINE, Map.of())).get(ConditionType.CARRIES))
                .extracting(finding -> Objects.requireNonNull(finding).truth())
                .isEqualTo(Truth.UNKNOWN);
    }

    @Test
    void aConflictIsSaidOfTheOneThatIsRefused() {
        fabric.add(
                "nodes/node4",
                """
                apiVersion: v1
                kind: Node
                metadata: { name: node4, labels: { node-role.kubernetes.io/edge: "" } }
                spec: { podCIDRs: [10.244.1.0/24] }
                """);
        var refused =
                Objects.requireNonNull(fabric.find("nodes/node4").get(ConditionType.ACCEPTED));
        assertThat(refused.truth()).isEqualTo(Truth.FALSE);
        assertThat(refused.message())
                .startsWith("spec.podCIDRs[0]: 10.244.1.0/24 overlaps 10.244.1.0/24 of Node node1");
        assertThat(fabric.find("nodes/node1")).doesNotContainKey(ConditionType.ACCEPTED);
        assertThat(fabric.find("fabrics/beijing").get(ConditionType.ACCEPTED))
                .hasFieldOrPropertyWithValue("truth", Truth.TRUE);
    }

    @Test
    void whatWasChangedSinceIsNotJudgedByWhatItWas() {
        var before = fabric.assessment();
        fabric.group("beijing.node1", "beijing.node2");
        assertThat(before.of(fabric.object(LINE, Map.of()))).isEmpty();
    }
}
