// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.explain.GrantDigest;
import io.selvedge.node.status.ApplyHistory.Arrival;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerHealth;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests the history of the times at which a node applied the authority's changes and became healthy with them.
 */
class ApplyHistoryTest {
    private final SmallFabric fabric = new SmallFabric("127.0.89.0/24", 3);
    private final ApplyHistory arrivals = new ApplyHistory();

    @Test
    void onlyWhatTheAuthoritySaysOfTheNodeCounts() {
        hold(1);
        hold(2);
        assertThat(arrivals.latest()).hasSize(1);
        fabric.regroup(1, 2);
        hold(3);
        arrivals.carried(4);
        arrivals.carried(5);
        var told = GrantDigest.told(fabric.view(), SmallFabric.subject(1));
        assertThat(arrivals.latest()).hasSize(2).endsWith(new Arrival(told, true, 3, 4L));
        assertThat(arrivals.latest().getFirst().fresh())
                .as("the apply time of the initial state is unknown")
                .isFalse();
    }

    @Test
    void theLastFewAreKept() {
        for (int i = 0; i < ApplyHistory.KEPT + 3; i++) {
            fabric.regroup(1, 2 + i % 2);
            hold(i);
        }
        assertThat(arrivals.latest()).hasSize(ApplyHistory.KEPT);
        assertThat(arrivals.latest().getLast().heldAt()).isEqualTo(ApplyHistory.KEPT + 2);
    }

    /**
     * A change is complete only after it has been applied and all tunnels are healthy.
     */
    @Test
    void theBoardNotesWhatTheMachineHoldsAndThenWhatCarries() {
        var board = new StatusRegistry();
        var plan = fabric.plan(1);
        board.leave(new StatusRegistry.Decided(fabric.view(), plan));
        board.leave(new StatusRegistry.Machine(plan, false));
        assertThat(board.arrivals().latest()).isEmpty();
        board.leave(new StatusRegistry.Machine(plan, true));
        assertThat(board.arrivals().latest())
                .singleElement()
                .satisfies(one -> assertThat(one.carriedAt()).isNull());

        var tunnels = new TreeMap<String, PeerHealth>();
        plan.peers()
                .values()
                .forEach(peer ->
                        tunnels.put(
                                peer.name(), new PeerHealth(peer.name(), Health.DEAD, 1, null)));
        board.leave(new StatusRegistry.Tunnels(tunnels));
        assertThat(board.arrivals().isAwaited()).isTrue();
        tunnels.replaceAll((peer, _) -> new PeerHealth(peer, Health.CARRIES, 1, null));
        board.leave(new StatusRegistry.Tunnels(tunnels));
        assertThat(board.arrivals().isAwaited()).isFalse();
    }

    private void hold(long at) {
        arrivals.held(fabric.view(), SmallFabric.subject(1), at);
    }
}
