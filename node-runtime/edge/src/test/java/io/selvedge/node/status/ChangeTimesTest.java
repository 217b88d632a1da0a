// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerHealth;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * Tests the latency histograms for applying updates. Expected times are in seconds.
 */
class ChangeTimesTest {
    private static final long SECOND = 1_000_000_000;

    private final AtomicBoolean carries = new AtomicBoolean(true);
    private final ChangeTimes times = new ChangeTimes(carries::get);

    @Test
    void ofNewsThatComeTogetherTheFirstCounts() {
        times.planned(SECOND);
        times.planned(2 * SECOND);
        times.begun();
        times.planned(3 * SECOND); // waits for the next reconciliation
        times.held(5 * SECOND);
        assertTimes(times.toKernel(), 1, 4);
        times.begun();
        times.held(6 * SECOND);
        assertTimes(times.toKernel(), 2, 4 + 3);
    }

    @Test
    void whatFailsGoesOnWaiting() {
        times.planned(SECOND);
        times.begun();
        times.planned(2 * SECOND);
        times.failed();
        times.begun();
        times.held(11 * SECOND);
        assertTimes(times.toKernel(), 1, 10);
    }

    @Test
    void aLookAtWhatStandsIsNoNews() {
        times.begun();
        times.failed();
        times.begun();
        times.held(SECOND);
        assertTimes(times.toKernel(), 0, 0);
    }

    @Test
    void whoCarriedIsTimedUntilItDoesAgain() {
        times.planned(SECOND);
        times.begun();
        carries.set(false);
        times.looked(2 * SECOND); // the plan has not been applied yet
        times.held(3 * SECOND);
        times.looked(4 * SECOND);
        assertTimes(times.toCarries(), 0, 0);
        carries.set(true);
        times.looked(5 * SECOND);
        times.looked(6 * SECOND);
        assertTimes(times.toCarries(), 1, 4);
    }

    /**
     * A peer that has been switched off for a week must not count towards the latency of a change.
     */
    @Test
    void whoDidNotCarryIsNotTimed() {
        carries.set(false);
        times.planned(SECOND);
        times.begun();
        times.held(3 * SECOND);
        carries.set(true);
        times.looked(5 * SECOND);
        assertTimes(times.toCarries(), 0, 0);
        assertTimes(times.toKernel(), 1, 2);
    }

    /**
     * The tunnel health in the status registry may still belong to the previous plan.
     */
    @Test
    void theBoardWaitsForTheTunnelsOfTheLatestPlan() {
        var fabric = new SmallFabric("127.0.87.0/24", 2);
        var board = new StatusRegistry();
        board.leave(new StatusRegistry.Machine(fabric.plan(1), true));
        board.leave(
                new StatusRegistry.Tunnels(
                        new TreeMap<>(
                                Map.of(
                                        "previous",
                                        new PeerHealth("previous", Health.CARRIES, 1, null)))));
        board.changes().planned(System.nanoTime());
        board.changes().begun();
        board.changes().held(System.nanoTime());
        board.leave(new StatusRegistry.Decided(fabric.view(), fabric.plan(1)));
        var tunnels = new TreeMap<String, PeerHealth>();
        board.leave(new StatusRegistry.Tunnels(tunnels));
        assertThat(board.changes().toCarries().upTo()).endsWith(0);
        fabric.plan(1)
                .peers()
                .values()
                .forEach(peer ->
                        tunnels.put(
                                peer.name(), new PeerHealth(peer.name(), Health.CARRIES, 1, null)));
        board.leave(new StatusRegistry.Tunnels(tunnels));
        assertThat(tunnels).isNotEmpty();
        assertThat(board.changes().toCarries().upTo()).endsWith(1);
    }

    @Test
    void aBoundIsOfItsOwnBucket() {
        var histogram = new Histogram();
        histogram.add(10_000_000);
        histogram.add(10_000_001);
        histogram.add(301 * SECOND);
        assertThat(histogram.upTo()).startsWith(1, 2, 2).endsWith(2, 3);
        assertThat(histogram.upTo()).hasSize(Histogram.BOUNDS.size() + 1);
    }

    private static void assertTimes(Histogram histogram, long count, double seconds) {
        assertThat(histogram.upTo()).endsWith(count);
        assertThat(histogram.seconds()).isEqualTo(seconds);
    }
}
