// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Subject;
import io.selvedge.replication.gossip.Gossip.NeighbourInfo;
import io.selvedge.replication.trust.ScopeSubscriptions;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that an idle node polls other edges less often until it receives a new record. */
class IdlePollingTest {
    private static final int TICKS = 32;

    private final TestGossip node =
            new TestGossip(
                    ScopeSubscriptions.of(List.of(TestGossip.FABRIC)), GossipSettings.DEFAULT, 1);

    @Test
    void pollsEdgeLessOftenUntilRecordArrives() {
        node.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.EDGE));
        assertThat(polledIn(TICKS)).hasSizeGreaterThanOrEqualTo(TICKS / 2);
        var _ = polledIn(GossipNeighbours.IDLE_AFTER_TICKS);

        assertThat(polledIn(TICKS)).hasSize(TICKS / 2 / GossipNeighbours.IDLE_POLL_FACTOR);
        assertThat(node.gossip.isIdle()).isTrue();

        node.push(TestGossip.peer(1), TestGossip.record(1, 1));
        assertThat(node.gossip.isIdle()).isFalse();
        assertThat(polledIn(TICKS)).hasSizeGreaterThanOrEqualTo(TICKS / 2);
    }

    @Test
    void pollsCloudNodeAtNormalRateWhenIdle() {
        node.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.AUTHORITY));
        var _ = polledIn(2 * GossipNeighbours.IDLE_AFTER_TICKS);

        assertThat(polledIn(TICKS)).hasSize(TICKS / 2);
    }

    /**
     * Runs the given number of ticks and returns the polled neighbours. Each neighbour replies that
     * it is in sync.
     */
    private List<Subject> polledIn(int ticks) {
        var polled = new ArrayList<Subject>();
        for (int i = 0; i < ticks; i++) {
            for (var effect : node.tick()) {
                if (effect instanceof Gossip.Send(var to, GossipMessage.Summary summary)) {
                    polled.add(to);
                    node.receive(to, new GossipMessage.Agreed(summary.digest()));
                }
            }
        }
        return polled;
    }
}
