// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.replication.gossip.Gossip.Nearness;
import io.selvedge.replication.trust.Subscriptions;
import io.selvedge.wire.GossipMessage.Digests;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that two nodes converge within their rate limits, however much their records differ, instead of restarting the comparison endlessly.
 */
class CatchingUpTest {
    private static final Nearness HUB = new Nearness("s0", RateClass.AUTHORITY);
    private final Lone hub = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);
    private int latest = 2;

    /**
     * An edge compares services in a few shards. The other rate classes compare one scope per node.
     */
    @ParameterizedTest
    @CsvSource({
        "EDGE, 10000, 100, false, 10",
        "EDGE, 10000, 10000, false, 60",
        "AGENT, 1000, 1000, false, 90",
        "AGENT, 11000, 100, false, 20",
        "CONNECTOR, 1000, 1000, false, 60",
        "CONNECTOR, 11000, 100, false, 20",
        "CONNECTOR, 13000, 100, true, 60",
        "AUTHORITY, 11000, 100, false, 10",
        "AUTHORITY, 13000, 100, true, 60"
    })
    void p5_afterACut(RateClass who, int held, int changed, boolean restless, int secondsMax) {
        var other =
                new Lone(
                        who == RateClass.EDGE
                                ? Subscriptions.of(Scope.OfService.SHELVES)
                                : Subscriptions.ALL,
                        GossipSettings.DEFAULT,
                        2);
        other.on(records(who, held, 1));
        hub.on(records(who, held, 1));
        hub.on(records(who, changed, 2));
        hub.meet(1, new Nearness("s1", who));
        other.on(new Gossip.Neighbours("s1", who, new TreeMap<>(Map.of(Lone.peer(1), HUB))));

        assertAgree(who, other, restless, secondsMax);
    }

    @Test
    void p5_anEdgeThatHasAskedForTooMuchStillGetsAndGivesAll() {
        var edge = new Lone(Subscriptions.of(Scope.OfService.SHELVES), GossipSettings.DEFAULT, 2);
        hub.on(records(RateClass.EDGE, 3_000, 1));
        hub.on(records(RateClass.EDGE, 100, 2));
        edge.on(records(RateClass.EDGE, 3_000, 1));
        edge.on(records(RateClass.EDGE, 20, 3));
        hub.meet(1, new Nearness("s1", RateClass.EDGE));
        hub.receive(Lone.peer(1), Lone.interests(Scope.OfService.SHELVES.toArray(Scope[]::new)));
        int answered = 0;
        for (int tick = 0; tick < 400; tick++) {
            answered =
                    hub.tick().size()
                            + hub.receive(Lone.peer(1), new Digests(null, null, List.of())).size();
        }
        assertThat(answered).as("datagrams in the last tick").isLessThan(10);
        edge.meet(1, HUB);

        assertAgree(RateClass.EDGE, edge, false, 60);
    }

    private void assertAgree(RateClass who, Lone other, boolean restless, int secondsMax) {
        for (int tick = 0; tick < 2 * secondsMax && differing(other) > 0; tick++) {
            if (restless) {
                bothLearn(who, other);
            }
            var fromHub = hub.tick();
            var toHub = other.tick();
            if (restless) {
                bothLearn(who, other);
            }
            while (!fromHub.isEmpty() || !toHub.isEmpty()) {
                var answers = deliver(toHub, hub);
                toHub = deliver(fromHub, other);
                fromHub = answers;
            }
        }

        assertThat(differing(other)).isZero();
    }

    /**
     * Publishes a new record on both nodes, which invalidates the digests that they have computed.
     */
    private void bothLearn(RateClass who, Lone other) {
        var news = records(who, 1, ++latest);
        hub.on(news);
        other.on(news);
    }

    private long differing(Lone other) {
        var all = hub.gossip.records();
        return all.scopes().stream()
                .filter(scope -> !all.digest(scope).equals(other.gossip.records().digest(scope)))
                .count();
    }

    private static List<Gossip.Effect> deliver(List<Gossip.Effect> effects, Lone to) {
        return effects.stream()
                .flatMap(effect ->
                        effect instanceof Gossip.Send(_, var message)
                                ? to.receive(Lone.peer(1), message).stream()
                                : Stream.empty())
                .toList();
    }

    private static Gossip.Published records(RateClass who, int count, int version) {
        return new Gossip.Published(
                IntStream.range(0, count)
                        .mapToObj(number ->
                                Lone.record(
                                        who == RateClass.EDGE
                                                ? Scope.OfService.of("shop/s" + number)
                                                : new Scope.OfNode(Lone.peer(number)),
                                        1,
                                        Lone.peer(number),
                                        version,
                                        RecordType.SERVICE_SPEC,
                                        200))
                        .toList());
    }
}
