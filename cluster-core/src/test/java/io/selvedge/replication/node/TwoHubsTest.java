// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Role;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.gossip.Statements;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the authority (node 0) and a second connector (node 1) replicate all records to each other, but do not accept a flood of records.
 */
@Tag("slow")
class TwoHubsTest {
    private static final Signer AUTHORITY = TestKeys.signer(100);
    private static final int NODES = Integer.getInteger("selvedge.nodes", 600);
    private static final int SECONDS = 10;

    private final SplittableRandom random = new SplittableRandom(1);
    private final ArrayDeque<Runnable> underWay = new ArrayDeque<>();
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final List<RecordReplica> hubs = List.of(hub(0), hub(1));
    private double loss;
    private int turnedAway;

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 0.1", "0, 0", "0, 0.1"})
    void anEmptyOneCatchesUpAndObservesAllWithNothingTurnedAway(int empty, double lost) {
        loss = lost;
        int full = 1 - empty;
        publish(full, 2, NODES, node -> grant(node, 1));
        publish(full, 2, NODES, node -> observation(full, node, 1));
        meet();
        runUntilBothHoldAll();
        publish(empty, 2, NODES, node -> observation(empty, node, 1));
        runUntilBothHoldAll();

        assertThat(hubs.get(empty).view().grants()).hasSize(NODES);
        assertThat(turnedAway).isZero();
    }

    @Test
    void ofOneThatWritesWithoutEndSomeTwoRecordsASecondAreTaken() {
        assertThat(taken(1, number -> observation(1, number % 2, number)))
                .isBetween(2L * SECONDS, 2L * SECONDS + 26);
    }

    @Test
    void aConnectorIsHeardAtItsPaceAndTheAuthorityBeyond() {
        assertThat(taken(1, number -> grant(2, number)))
                .isBetween(
                        (long) FloodLimits.PEAK_SEND.tokens() * SECONDS,
                        FloodLimits.PEAK_SEND.burst()
                                + FloodLimits.GOSSIP_RECEIVE.tokens() * (SECONDS + 1L));
        assertThat(taken(0, number -> grant(2, number))).isEqualTo(100 * SECONDS);
    }

    @Test
    void aConnectorIsNotBlamedForWritersThatAreStrangersHere() {
        taken(1, number -> observation(2, 2, number));

        assertThat(
                        taken(
                                1,
                                number ->
                                        number % 3 == 0
                                                ? grant(3, number)
                                                : observation(2, 2, 1_000 + number)))
                .isGreaterThan(10L * SECONDS);
    }

    /**
     * Pushes 100 records per second from one cloud node to the other, and returns the number that the receiver stores.
     */
    private long taken(int from, IntFunction<SignedRecord> records) {
        long taken = 0;
        for (int number = 1; number <= 100 * SECONDS; number++) {
            now = now.plusMillis(10);
            var bytes = SignedDatagram.seal(TestKeys.signer(from), push(records.apply(number)));
            var effects =
                    hubs.get(1 - from)
                            .on(
                                    new FabricInput.Datagram(Statements.address(from), bytes),
                                    now,
                                    random);
            taken += effects.stream().filter(FabricEffect.Store.class::isInstance).count();
        }
        return taken;
    }

    private void meet() {
        for (int hub = 0; hub < 2; hub++) {
            on(hub, new FabricInput.Reached(new TreeSet<>(Set.of(Statements.node(1 - hub)))));
        }
    }

    private void runUntilBothHoldAll() {
        for (int step = 0; hubs.get(0).records().size() != hubs.get(1).records().size(); step++) {
            assertThat(step).as("steps of 10 ms").isLessThan(10 * NODES);
            now = now.plusMillis(10);
            for (int due = underWay.size(); due > 0; due--) {
                underWay.remove().run();
            }
            if (step % 25 == 0) {
                on(step / 25 % 2, new FabricInput.Tick());
            }
        }
    }

    private void publish(int hub, int from, int to, IntFunction<SignedRecord> records) {
        on(hub, new FabricInput.Published(IntStream.range(from, to).mapToObj(records).toList()));
    }

    private void on(int hub, FabricInput input) {
        for (var effect : hubs.get(hub).on(input, now, random)) {
            if (effect instanceof FabricEffect.Send(_, var bytes) && random.nextDouble() >= loss) {
                underWay.add(() ->
                        on(1 - hub, new FabricInput.Datagram(Statements.address(hub), bytes)));
            } else if (effect instanceof FabricEffect.Refused(_, var cause, _)
                    && cause == Refusal.RATE) {
                turnedAway++;
            }
        }
    }

    private RecordReplica hub(int number) {
        var self =
                new RecordReplica.Self(
                        Statements.node(number), TestKeys.signer(number), AUTHORITY.key());
        var hub =
                new RecordReplica(
                        self,
                        new RecordSet(),
                        new Version(1, 0),
                        (_, _, _) -> true,
                        GossipSettings.DEFAULT);
        var settings =
                AUTHORITY.sign(
                        new Subject("beijing", "fabric"),
                        Statements.FABRIC,
                        new Version(1, 1),
                        Statements.settings("beijing"));
        hub.start(List.of(settings, grant(0, 1), grant(1, 1)), now, random);
        return hub;
    }

    private static GossipMessage push(SignedRecord record) {
        return new GossipMessage.Push(List.of(record.bytes()));
    }

    private static SignedRecord observation(int by, int node, int sequence) {
        return TestKeys.signer(by)
                .sign(
                        Statements.node(node),
                        Statements.scope(node),
                        new Version(1, sequence),
                        new Payload.Observation(IpAddress.parse("10.99.2.2"), 4500, true));
    }

    private static SignedRecord grant(int node, int sequence) {
        var like = Statements.grant(node < 2 ? 0 : node, node, 0, node);
        var says =
                new Payload.NodeGrant(
                        "node" + node,
                        node == 1
                                ? new TreeSet<>(Set.of(Role.CONNECTOR, Role.AGENT))
                                : like.roles(),
                        like.site(),
                        "",
                        "",
                        like.fabricAddress(),
                        new TreeSet<>(
                                List.of(
                                        Cidr.parse(
                                                "10.244.%d.%d/30"
                                                        .formatted(node / 64, node % 64 * 4)))),
                        List.of(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        node < 2 ? TestKeys.signer(node).key() : like.recordKey(),
                        like.ikeKey());
        return AUTHORITY.sign(
                Statements.node(node), Statements.scope(node), new Version(1, sequence), says);
    }
}
