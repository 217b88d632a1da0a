// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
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
 * Tests that the authority (node 0) and a second connector (node 1) replicate all records to each
 * other, but do not accept a flood of records.
 */
@Tag("slow")
class TwoCloudNodesTest {
  private static final Signer AUTHORITY = TestKeys.signer(100);
  private static final int NODES = Integer.getInteger("selvedge.nodes", 600);
  private static final int SECONDS = 10;

  private final SplittableRandom random = new SplittableRandom(1);
  private final ArrayDeque<Runnable> inFlight = new ArrayDeque<>();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final List<RecordReplicationStateMachine> replicas =
      List.of(newReplica(0), newReplica(1));
  private double loss;
  private int rateLimited;

  @ParameterizedTest
  @CsvSource({"1, 0", "1, 0.1", "0, 0", "0, 0.1"})
  void emptyNodeCatchesUpWithoutBeingRateLimited(int empty, double lost) {
    loss = lost;
    int full = 1 - empty;
    publish(full, 2, NODES, node -> grant(node, 1));
    publish(full, 2, NODES, node -> observation(full, node, 1));
    connect();
    runUntilConverged();
    publish(empty, 2, NODES, node -> observation(empty, node, 1));
    runUntilConverged();

    assertThat(replicas.get(empty).view().grants()).hasSize(NODES);
    assertThat(rateLimited).isZero();
  }

  @Test
  void acceptsAboutTwoRecordsPerSecondFromFloodingWriter() {
    assertThat(accepted(1, number -> observation(1, number % 2, number)))
        .isBetween(2L * SECONDS, 2L * SECONDS + 26);
  }

  @Test
  void rateLimitsConnectorButNotAuthority() {
    assertThat(accepted(1, number -> grant(2, number)))
        .isBetween(
            (long) FloodLimits.PEAK_SEND.tokens() * SECONDS,
            FloodLimits.PEAK_SEND.burst() + FloodLimits.GOSSIP_RECEIVE.tokens() * (SECONDS + 1L));
    assertThat(accepted(0, number -> grant(2, number))).isEqualTo(100 * SECONDS);
  }

  @Test
  void doesNotPenalizeConnectorForUnknownWriters() {
    accepted(1, number -> observation(2, 2, number));

    assertThat(
            accepted(
                1,
                number -> number % 3 == 0 ? grant(3, number) : observation(2, 2, 1_000 + number)))
        .isGreaterThan(10L * SECONDS);
  }

  /**
   * Pushes 100 records per second from one cloud node to the other, and returns the number that the
   * receiver stores.
   */
  private long accepted(int from, IntFunction<SignedRecord> records) {
    long accepted = 0;
    for (int number = 1; number <= 100 * SECONDS; number++) {
      now = now.plusMillis(10);
      var bytes =
          GossipDatagram.seal(
              TestKeys.signer(from), TestKeys.signer(1 - from).key(), push(records.apply(number)));
      var effects =
          replicas
              .get(1 - from)
              .on(
                  new ReplicationInputEvent.Datagram(TestRecords.address(from), bytes),
                  now,
                  random);
      accepted += effects.stream().filter(ReplicationEffect.Store.class::isInstance).count();
    }
    return accepted;
  }

  private void connect() {
    for (int index = 0; index < 2; index++) {
      on(
          index,
          new ReplicationInputEvent.ReachablePeersChanged(
              new TreeSet<>(Set.of(TestRecords.node(1 - index)))));
    }
  }

  private void runUntilConverged() {
    for (int step = 0;
        replicas.get(0).records().size() != replicas.get(1).records().size();
        step++) {
      assertThat(step).as("steps of 10 ms").isLessThan(10 * NODES);
      now = now.plusMillis(10);
      for (int due = inFlight.size(); due > 0; due--) {
        inFlight.remove().run();
      }
      if (step % 25 == 0) {
        on(step / 25 % 2, new ReplicationInputEvent.Tick());
      }
    }
  }

  private void publish(int index, int from, int to, IntFunction<SignedRecord> records) {
    on(
        index,
        new ReplicationInputEvent.RecordsPublished(
            IntStream.range(from, to).mapToObj(records).toList()));
  }

  private void on(int index, ReplicationInputEvent input) {
    for (var effect : replicas.get(index).on(input, now, random)) {
      if (effect instanceof ReplicationEffect.Send(_, var bytes) && random.nextDouble() >= loss) {
        inFlight.add(() ->
            on(1 - index, new ReplicationInputEvent.Datagram(TestRecords.address(index), bytes)));
      } else if (effect instanceof ReplicationEffect.Rejected(_, var cause, _)
          && cause == GossipRejectionReason.RATE) {
        rateLimited++;
      }
    }
  }

  private RecordReplicationStateMachine newReplica(int number) {
    var self =
        new RecordReplicationStateMachine.Identity(
            TestRecords.node(number), TestKeys.signer(number), AUTHORITY.key());
    var replica =
        new RecordReplicationStateMachine(
            self,
            new IndexedRecordSet(),
            new RecordVersion(1, 0),
            (_, _, _) -> true,
            GossipSettings.DEFAULT);
    var settings =
        AUTHORITY.sign(
            new RecordSubjectId("beijing", "fabric"),
            TestRecords.FABRIC,
            new RecordVersion(1, 1),
            TestRecords.settings("beijing"));
    replica.start(List.of(settings, grant(0, 1), grant(1, 1)), now, random);
    return replica;
  }

  private static GossipMessage push(SignedRecord record) {
    return new GossipMessage.Push(List.of(record.bytes()));
  }

  private static SignedRecord observation(int observer, int node, int sequence) {
    return TestKeys.signer(observer)
        .sign(
            TestRecords.node(node),
            TestRecords.scope(node),
            new RecordVersion(1, sequence),
            new Payload.ObservedNatEndpoint(IpAddress.parse("10.99.2.2"), 4500, true));
  }

  private static SignedRecord grant(int node, int sequence) {
    var template = TestRecords.grant(node < 2 ? 0 : node, node, 0, node);
    var payload =
        TestPayloads.grant(
            "node" + node,
            node == 1
                ? new TreeSet<>(Set.of(NodeRole.CONNECTOR, NodeRole.AGENT))
                : template.roles(),
            template.site(),
            "",
            "",
            template.fabricAddress(),
            new TreeSet<>(
                List.of(Cidr.parse("10.244.%d.%d/30".formatted(node / 64, node % 64 * 4)))),
            List.of(),
            new TreeSet<>(),
            new TreeSet<>(),
            node < 2 ? TestKeys.signer(node).key() : template.recordKey(),
            template.ikeKey());
    return AUTHORITY.sign(
        TestRecords.node(node), TestRecords.scope(node), new RecordVersion(1, sequence), payload);
  }
}
