// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.Gossip.Nearness;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.Subscriptions;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.GossipMessage.Buckets;
import io.selvedge.wire.GossipMessage.Digests;
import io.selvedge.wire.GossipMessage.Listing;
import io.selvedge.wire.GossipMessage.Pull;
import io.selvedge.wire.GossipMessage.Push;
import io.selvedge.wire.GossipMessage.Summary;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests how much work an authorized node can cause on a connector of 10,000 nodes by sending one message type at the highest admitted rate. This test counts the work, and {@code selvedge bench flood} measures its duration.
 */
class FloodTest {
    private static final Nearness HUB = new Nearness("s1", RateClass.AUTHORITY);

    private static final int NODES = 10_000;
    private static final int TICKS = 10;

    /**
     * The number of minimum-size datagrams that the sender rate limit admits per tick.
     */
    private static final int MESSAGES = 500;

    /**
     * The allocation limit per tick in bytes: three times what the most expensive flood needs. Any flood that is answered without a limit allocates a gigabyte.
     */
    private static final long ALLOCATED_A_TICK_MAX = 48 << 20;

    private final Lone hub = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);

    /**
     * A flood of one message type. Messages that make the connector scan all its records are processed only a few times per tick.
     */
    record Flood(String kind, int heededATickMax, IntFunction<GossipMessage> message) {
        @Override
        public String toString() {
            return kind;
        }
    }

    static Stream<Flood> floods() {
        return Stream.of(
                new Flood(
                        "summaries",
                        MESSAGES,
                        i -> new Summary(ReplicatedScopes.ALL, ReplicatedScopes.ALL, hash(i))),
                new Flood("interests", MESSAGES, FloodTest::interests),
                new Flood("buckets", MESSAGES, i -> new Buckets(null, 10, i % 1_000, longs(i))),
                new Flood("many buckets", 3, i -> new Buckets(null, 10, 0, everyOther(i))),
                new Flood("digests", 3, i -> new Digests(null, longs(-1 - i), List.of())),
                new Flood(
                        "listings",
                        3,
                        i -> new Listing(Lone.FABRIC, null, hash(-1 - i), List.of())),
                new Flood("pulls", MESSAGES, i -> new Pull(Lone.FABRIC, List.of(hash(i)))),
                new Flood("pushes", MESSAGES, i -> new Push(List.of(record(i % NODES).bytes()))));
    }

    @BeforeEach
    void fill() {
        var records = new ArrayList<SignedRecord>();
        for (int node = 0; node < NODES; node++) {
            records.add(record(node));
            records.add(Lone.record(1, "s" + node, node, RecordType.REVOCATION, 40));
        }
        hub.on(new Gossip.Published(records));
        hub.meetKeeper(1, new Nearness("s1", RateClass.AUTHORITY));
    }

    @ParameterizedTest
    @MethodSource("floods")
    void costsLittle(Flood flood) {
        for (int tick = 0; tick < 4; tick++) {
            send(flood, tick);
        }
        var memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = memory.getCurrentThreadAllocatedBytes();
        long heeded = 0;
        for (int tick = 0; tick < TICKS; tick++) {
            heeded += send(flood, tick);
        }
        long allocated = memory.getCurrentThreadAllocatedBytes() - before;

        assertThat(heeded).isBetween(1L, (long) TICKS * flood.heededATickMax());
        assertThat(allocated).isLessThan(TICKS * ALLOCATED_A_TICK_MAX);
    }

    static Stream<GossipMessage> questions() {
        var held = Lone.record(1, "s0", 2, RecordType.ENDPOINT, 900);
        return Stream.of(
                new Digests(null, null, List.of()),
                new Listing(Lone.FABRIC, null, null, List.of()),
                new Pull(Lone.FABRIC, List.of(held.slotHash())),
                new Push(List.of(Lone.record(1, "s0", 1, RecordType.ENDPOINT, 900).bytes())));
    }

    @ParameterizedTest
    @MethodSource("questions")
    void whoAsksForTheSameWithoutEndGetsATrickle(GossipMessage question) {
        var connector = holding(20);
        IntSupplier inASecond = () -> answers(connector, question) + answers(connector, question);
        IntStream.range(0, 40).forEach(_ -> answers(connector, question));

        assertThat(IntStream.generate(inASecond).limit(60).average().orElseThrow())
                .isBetween(4.0, 12.0);
    }

    @Test
    void neitherRecordsOfOthersNorANewTunnelGiveItMore() {
        var connector = holding(20);
        connector.on(
                new Gossip.Published(IntStream.range(0, NODES).mapToObj(i -> record(i)).toList()));
        var question = new Listing(Lone.FABRIC, null, null, List.of());
        IntSupplier byANewTunnel =
                () -> {
                    connector.on(new Gossip.Neighbours("s0", RateClass.AUTHORITY, new TreeMap<>()));
                    connector.meetKeeper(1, new Nearness("s1", RateClass.EDGE));
                    return answers(connector, question) + answers(connector, question);
                };

        assertThat(IntStream.generate(byANewTunnel).limit(80).sum()).isBetween(80 * 4, 80 * 12);
    }

    @Test
    void whoHasNothingGetsAllTwiceAsFastAsItGoes() {
        int held = 1_280;
        var connector = holding(held);
        int ticks = 1 + held * (900 + 200) / GossipSettings.DEFAULT.budgetBytes();

        for (int time = 0; time < 2; time++) {
            var effects =
                    new ArrayList<>(
                            connector.receive(Lone.peer(1), new Digests(null, null, List.of())));
            IntStream.range(0, ticks + 2).forEach(_ -> effects.addAll(connector.tick()));
            assertThat(pushes(effects)).isEqualTo(held);
        }
    }

    /**
     * Returns a connector with the given number of datagram-sized records, and an edge neighbour that subscribes to them.
     */
    private static Lone holding(int records) {
        var connector = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);
        connector.on(
                new Gossip.Published(
                        IntStream.range(0, records)
                                .mapToObj(i -> Lone.record(1, "s" + i, 2, RecordType.ENDPOINT, 900))
                                .toList()));
        connector.meetKeeper(1, new Nearness("s1", RateClass.EDGE));
        return connector;
    }

    /**
     * Sends as many requests in one tick as an edge may send while catching up, and returns the number of push messages in response.
     */
    private static int answers(Lone connector, GossipMessage question) {
        var effects = new ArrayList<>(connector.tick());
        for (int i = 0; i < FloodLimits.PEAK_SEND.tokens() / 2; i++) {
            effects.addAll(connector.receive(Lone.peer(1), question));
        }
        return pushes(effects);
    }

    private static int pushes(List<Gossip.Effect> effects) {
        return (int)
                effects.stream().filter(effect -> effect instanceof Gossip.Send(_, Push _)).count();
    }

    @Test
    void anEdgeNeverSendsAHubWhatThatTakesForAFlood() {
        var edge = new Lone(Subscriptions.of(List.of(Lone.FABRIC)), GossipSettings.DEFAULT, 1);
        edge.meetKeeper(1, HUB);

        assertSendsNoFlood(edge);
    }

    @Test
    void norDoesACloudAgent() {
        var agent = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);
        agent.meetKeeper(1, HUB);
        agent.on(
                new Gossip.Neighbours(
                        "s0", RateClass.AGENT, new TreeMap<>(Map.of(Lone.peer(1), HUB))));

        assertSendsNoFlood(agent);
    }

    @Test
    void aCloudAgentRepeatsNothingButRevocationsFromOneHubToAnother() {
        var agent = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);
        agent.meetKeeper(1, HUB);
        agent.meetKeeper(2, HUB);
        var hubs = new TreeMap<>(Map.of(Lone.peer(1), HUB, Lone.peer(2), HUB));
        agent.on(new Gossip.Neighbours("s0", RateClass.AGENT, hubs));
        var news = Lone.record(1, 1);
        var revocation = Lone.record(1, "gone", 1, RecordType.REVOCATION, 100);

        assertThat(Lone.receiversOf(news, agent.push(Lone.peer(1), news))).isEmpty();
        assertThat(Lone.receiversOf(revocation, agent.push(Lone.peer(1), revocation)))
                .containsExactly(Lone.peer(2));
    }

    @Test
    void aConnectorRepeatsSingleNewsAndKeepsRoomForItsOwn() {
        var connector = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);
        connector.meetKeeper(1, HUB);
        connector.meetKeeper(2, HUB);
        connector.on(
                new Gossip.Neighbours(
                        "s0",
                        RateClass.CONNECTOR,
                        new TreeMap<>(Map.of(Lone.peer(1), HUB, Lone.peer(2), HUB))));

        assertThat(
                        IntStream.range(0, 1_000)
                                .map(i -> pushes(connector.push(Lone.peer(1), Lone.record(1, i))))
                                .sum())
                .isBetween(16, FloodLimits.PEAK_SEND.burst() / 2);
        var own = Lone.record(0, 1);
        assertThat(Lone.receiversOf(own, connector.on(new Gossip.Published(List.of(own)))))
                .contains(Lone.peer(2));
    }

    @Test
    void deadRecordsCostFewSignatures() {
        var connector = holding(1);
        var dead = Lone.record(2, 1);
        connector.on(new Gossip.Buried(List.of(), dead::equals));
        Supplier<List<Refusal>> flood =
                () ->
                        Lone.refusals(
                                connector.push(
                                        Lone.peer(1),
                                        Collections.nCopies(1_000, dead)
                                                .toArray(SignedRecord[]::new)));

        assertThat(flood.get())
                .filteredOn(Refusal.DEAD::equals)
                .hasSize(FloodLimits.OBSOLETE_RECORDS.burst());
        connector.tick();
        assertThat(flood.get())
                .filteredOn(Refusal.DEAD::equals)
                .hasSize(FloodLimits.OBSOLETE_RECORDS.tokens() / 2);
    }

    @Test
    void anEdgeRepeatsAHubsFirstServicesAndNotItsThousands() {
        var shelf = Scope.OfService.SHELVES.getFirst();
        var edge = new Lone(Subscriptions.of(List.of(shelf)), GossipSettings.DEFAULT, 1);
        edge.meetKeeper(1, HUB);
        edge.meet(2, new Nearness("s0", RateClass.EDGE));
        edge.receive(Lone.peer(2), Lone.interests(shelf));
        IntPredicate isRepeated =
                number -> {
                    var service =
                            Lone.record(
                                    shelf, 1, Lone.peer(number), 1, RecordType.SERVICE_SPEC, 100);
                    return !Lone.receiversOf(service, edge.push(Lone.peer(1), service)).isEmpty();
                };
        IntStream.range(0, 1_000).forEach(_ -> edge.tick());

        assertThat(IntStream.range(0, 1_000).filter(isRepeated))
                .hasSize(FloodLimits.SERVICE_PUSH.burst());
        edge.tick();
        assertThat(isRepeated).accepts(1_000);
    }

    @Test
    void aFewNewScopesAreSentUnaskedAndManyAreNot() {
        hub.meetKeeper(2, new Nearness("s2", RateClass.EDGE));
        IntFunction<List<Gossip.Effect>> keeps =
                nodes ->
                        hub.receive(
                                Lone.peer(2),
                                Lone.interests(
                                        IntStream.range(0, nodes)
                                                .mapToObj(node -> record(node).scope())
                                                .toArray(Scope[]::new)));

        assertThat(Lone.receiversOf(record(0), keeps.apply(1))).containsExactly(Lone.peer(2));
        assertThat(Lone.receiversOf(record(0), keeps.apply(2))).isEmpty();
        assertThat(Lone.receiversOf(record(50), keeps.apply(100))).isEmpty();
    }

    private static void assertSendsNoFlood(Lone node) {
        var large =
                IntStream.range(0, 60)
                        .mapToObj(i -> Lone.record(1, "s" + i, 1, RecordType.ENDPOINT, 900))
                        .toList();
        node.on(new Gossip.Published(large));
        int seconds = 300;

        long sent = 0;
        for (int tick = 0; tick < 2 * seconds; tick++) {
            sent +=
                    Stream.of(
                                    node.tick(),
                                    node.receive(
                                            Lone.peer(1),
                                            new Listing(Lone.FABRIC, null, null, List.of())))
                            .flatMap(List::stream)
                            .filter(Gossip.Send.class::isInstance)
                            .count();
            assertThat(sent)
                    .isLessThanOrEqualTo(
                            FloodLimits.PEAK_SEND.burst()
                                    + (tick + 1L) * FloodLimits.PEAK_SEND.tokens() / 2);
        }

        long allowed =
                FloodLimits.GOSSIP_SEND.burst() + (long) seconds * FloodLimits.GOSSIP_SEND.tokens();
        assertThat(sent).isBetween(allowed * 9 / 10, allowed + 1);
    }

    /**
     * Sends the flood for one tick and returns the number of messages that were processed.
     */
    private int send(Flood flood, int tick) {
        hub.tick();
        int heeded = 0;
        for (int i = 0; i < MESSAGES; i++) {
            var message = flood.message().apply(tick * MESSAGES + i);
            var effects = hub.receive(Lone.peer(1), message);
            boolean putOff = message instanceof Buckets && effects.isEmpty();
            heeded += putOff || Lone.refusals(effects).contains(Refusal.RATE) ? 0 : 1;
        }
        return heeded;
    }

    private static SignedRecord record(int node) {
        var subject = Lone.peer(node);
        return Lone.record(new Scope.OfNode(subject), 2, subject, 1, RecordType.ENDPOINT, 200);
    }

    private static GossipMessage interests(int number) {
        return Lone.interests(new Scope.Site("s" + number));
    }

    private static Bytes everyOther(int number) {
        var digests = new long[1 << 10];
        Arrays.setAll(digests, i -> i % 2 == 0 ? 0 : number + 1);
        return Bytes.ofLongs(digests);
    }

    private static Bytes longs(long number) {
        return Bytes.ofLongs(number);
    }

    private static Bytes hash(long number) {
        return Bytes.ofLongs(number, number);
    }
}
