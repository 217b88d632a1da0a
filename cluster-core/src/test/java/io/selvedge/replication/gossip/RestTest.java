// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Subject;
import io.selvedge.replication.gossip.Gossip.Nearness;
import io.selvedge.replication.trust.Subscriptions;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that an idle node polls other edges less often until it receives a new record.
 */
class RestTest {
    private static final int TICKS = 32;

    private final Lone node =
            new Lone(Subscriptions.of(List.of(Lone.FABRIC)), GossipSettings.DEFAULT, 1);

    @Test
    void p8_anEdgeIsAskedMoreRarelyUntilARecordComes() {
        node.meetKeeper(1, new Nearness("s1", RateClass.EDGE));
        assertThat(askedIn(TICKS)).hasSizeGreaterThanOrEqualTo(TICKS / 2);
        var _ = askedIn(Neighbourhood.RESTS_AFTER);

        assertThat(askedIn(TICKS)).hasSize(TICKS / 2 / Neighbourhood.RARER);

        node.push(Lone.peer(1), Lone.record(1, 1));
        assertThat(askedIn(TICKS)).hasSizeGreaterThanOrEqualTo(TICKS / 2);
    }

    @Test
    void p8_aHubIsAskedAsBefore() {
        node.meetKeeper(1, new Nearness("s1", RateClass.AUTHORITY));
        var _ = askedIn(2 * Neighbourhood.RESTS_AFTER);

        assertThat(askedIn(TICKS)).hasSize(TICKS / 2);
    }

    /**
     * Runs the given number of ticks and returns the polled neighbours. Each neighbour replies that it is in sync.
     */
    private List<Subject> askedIn(int ticks) {
        var asked = new ArrayList<Subject>();
        for (int i = 0; i < ticks; i++) {
            for (var effect : node.tick()) {
                if (effect instanceof Gossip.Send(var to, GossipMessage.Summary summary)) {
                    asked.add(to);
                    node.receive(to, new GossipMessage.Agreed(summary.digest()));
                }
            }
        }
        return asked;
    }
}
