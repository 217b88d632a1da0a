// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests that only one end probes an idle tunnel. The other end sends no probes until it suspects a
 * failure.
 */
class ProbeTargetSelectorTest {
    private static final IpAddress FIRST = Fabrics.fabricAddress(1);
    private static final IpAddress SECOND = Fabrics.fabricAddress(2);

    /** The interval between two probes of the other end, in milliseconds. */
    private static final long INTERVAL = 2_250;

    private final ProbeTargetSelector schedule = new ProbeTargetSelector();

    @Test
    void bothEndsProbeUnverifiedTunnel() {
        assertThat(step(1, Set.of(), 0, 0, 0)).containsExactly(SECOND);
        assertThat(new ProbeTargetSelector().step(plan(2), tunnel(2, 0, 0), Set.of(), 0))
                .containsExactly(FIRST);
    }

    @Test
    void initiatorKeepsProbingHealthyTunnel() {
        for (int i = 0; i < 100; i++) {
            assertThat(step(1, Set.of("node2"), i, i, i * INTERVAL)).containsExactly(SECOND);
        }
    }

    @Test
    void responderProbesWhenNoProbesArrive() {
        for (int i = 0; i < 100; i++) {
            assertThat(step(2, Set.of("node1"), i, i, i * INTERVAL)).isEmpty();
        }
        long last = 99 * INTERVAL;
        assertThat(step(2, Set.of("node1"), 99, 99, last + ProbeTargetSelector.IDLE_MILLIS - 1))
                .isEmpty();
        long idleAt = last + ProbeTargetSelector.IDLE_MILLIS;
        assertThat(step(2, Set.of("node1"), 99, 99, idleAt)).containsExactly(FIRST);
        assertThat(
                        step(
                                2,
                                Set.of("node1"),
                                150,
                                150,
                                idleAt + ProbeTargetSelector.SUSPECT_PROBING_MILLIS - 1))
                .containsExactly(FIRST);
        assertThat(
                        step(
                                2,
                                Set.of("node1"),
                                151,
                                151,
                                idleAt + ProbeTargetSelector.SUSPECT_PROBING_MILLIS))
                .isEmpty();
    }

    @Test
    void responderProbesWhenPodTrafficIsUnanswered() {
        assertThat(step(2, Set.of("node1"), 5, 5, 0)).isEmpty();
        assertThat(
                        step(
                                2,
                                Set.of("node1"),
                                5,
                                5 + ProbeTargetSelector.UNANSWERED_THRESHOLD - 1,
                                500))
                .isEmpty();
        assertThat(step(2, Set.of("node1"), 5, 5 + ProbeTargetSelector.UNANSWERED_THRESHOLD, 1_000))
                .containsExactly(FIRST);
    }

    private SortedSet<IpAddress> step(
            int self, Set<String> healthyPeers, long in, long out, long now) {
        return schedule.step(plan(self), tunnel(self, in, out), healthyPeers, now);
    }

    /** Returns the plan of a node. Node 1 is behind NAT, so it is the initiator. */
    private static Plan plan(int self) {
        return Fabrics.plan(
                self,
                Fabrics.view(
                        Fabrics.of(
                                List.of(
                                        new NodeShape(1, "a", Attachment.NATED),
                                        new NodeShape(2, "b", Attachment.PUBLIC)),
                                Map.of("line", List.of(1, 2)))));
    }

    private static ObservedPaths tunnel(int self, long in, long out) {
        var peer = Objects.requireNonNull(plan(self).peers().get(Fabrics.subject(3 - self)));
        var connection = Objects.requireNonNull(peer.connection());
        var sa =
                new IkeSa(
                        7,
                        connection.name(),
                        peer.name(),
                        IkeSa.State.ESTABLISHED,
                        connection.initiator(),
                        IpAddress.parse("10.99.1.2"),
                        IpAddress.parse("10.99.2.2"),
                        4500,
                        Duration.ofMinutes(1),
                        List.of(
                                new IkeSa.Child(
                                        1,
                                        connection.localSelectors(),
                                        connection.remoteSelectors(),
                                        "c1",
                                        "c2",
                                        in,
                                        out)));
        return new ObservedPaths(List.of(), List.of(sa), new TreeSet<>());
    }
}
