// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the root can revoke and replace an authority whose key is lost, while edges are
 * disconnected.
 */
class AuthorityHandoverDelayTest {
  private static final int EDGES = 6;
  private static final Signer ROOT = TestKeys.signer(100);
  private static final Signer LOST = TestKeys.signer(101);
  private static final Signer NEXT = TestKeys.signer(102);
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();

  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final Set<Integer> disconnected = new TreeSet<>();
  private Random random = new Random(0);
  private long ticks;

  /** A simulated node and the tunnels on its host. */
  private static final class SimulatedNode {
    final RecordReplicationStateMachine node;
    private @Nullable TrustedFabricView planned;
    private Set<RecordSubjectId> tunnels = Set.of();

    SimulatedNode(int number) {
      node =
          new RecordReplicationStateMachine(
              new RecordReplicationStateMachine.Identity(
                  TestRecords.node(number), TestKeys.signer(number), ROOT.key()),
              new IndexedRecordSet(),
              new RecordVersion(1, 0),
              (_, _, _) -> true, // Skip the slow signature checks.
              GossipSettings.DEFAULT);
    }

    /**
     * Returns the peers to which the node has tunnels. Without fabric settings there is no new
     * plan, so the existing tunnels stay.
     */
    Set<RecordSubjectId> tunnels(int number) {
      var view = node.view();
      if (!Objects.equals(view, planned) && view.settings() != null) {
        planned = view;
        tunnels =
            NodeNetworkPlanner.plan(TestRecords.node(number), view, Fabrics.DEFAULTS)
                .peers()
                .keySet();
      }
      return tunnels;
    }
  }

  private record InFlight(int from, IpAddress to, Bytes datagram) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void disconnectedEdgesAdoptNewAuthorityOnReconnect(long seed) {
    random = new Random(seed);
    startNodes();
    IntStream.range(2, EDGES + 1).forEach(disconnected::add);
    run(20);
    publish(trust(2, LOST, NEXT));
    publish(recordsOf(NEXT, 2));
    run(20);
    publish(revocation());
    run(20);
    disconnected.clear();
    run(60);

    publish(List.of(community(NEXT, 3, 1, 2)));
    run(30);
    for (int each = 0; each <= EDGES; each++) {
      var view = nodes.get(each).node.view();
      assertThat(view.isRevoked(LOST.key())).as("node %d", each).isTrue();
      assertThat(view.grant(TestRecords.node(each))).as("node %d", each).isNotNull();
      assertThat(view.communities().get("line"))
          .as("node %d", each)
          .isNotNull()
          .satisfies(line -> assertThat(line.payload().members()).hasSize(2));
    }
  }

  @Test
  void ignoresRevocationsOfCompromisedKeyButNotOfRetiredKey() {
    startNodes();
    publish(trust(2, LOST, NEXT));
    publish(recordsOf(NEXT, 2));
    publish(revocation());
    var victim = TestKeys.signer(3).key();
    publish(revocation(LOST, victim, "forged", 9));
    publish(revocation(LOST, NEXT.key(), Payload.Revocation.KEY_COMPROMISE, 10));
    var node = nodes.getFirst().node;
    assertThat(node.view().revokedKeys()).contains(victim, NEXT.key());

    publish(revocation(ROOT, LOST.key(), Payload.Revocation.KEY_COMPROMISE, 2));
    publish(recordsOf(NEXT, 2));

    assertThat(node.view().revokedKeys()).containsExactly(LOST.key());
    assertThat(node.view().grant(TestRecords.node(3))).isNotNull();
  }

  @Test
  void defersRevocationUntilOwnCommunitiesAreSignedAgain() {
    startNodes();
    var records = recordsOf(NEXT, 2);
    publish(trust(2, LOST, NEXT));
    publish(records.subList(0, records.size() - 1));
    run(20);
    var edge = nodes.get(1).node;
    var push = new GossipMessage.Push(List.of(revocation().getFirst().bytes()));

    receive(edge, push);
    assertThat(edge.view().isRevoked(LOST.key())).isFalse();

    publish(records);
    run(20);
    receive(edge, push);
    assertThat(edge.view().isRevoked(LOST.key())).isTrue();
  }

  @Test
  void appliesRevocationAfterTimeoutWithoutSuccessor() {
    startNodes();
    var edge = nodes.get(1).node;
    var push = new GossipMessage.Push(List.of(revocation().getFirst().bytes()));
    receive(edge, push);
    assertThat(edge.view().isRevoked(LOST.key()))
        .as("the successor's records may still arrive")
        .isFalse();
    for (int tick = 0; tick < AuthorityHandoverDelay.TIMEOUT_TICKS; tick++) {
      edge.on(new ReplicationInputEvent.Tick(), now(), random);
    }
    receive(edge, push);
    assertThat(edge.view().isRevoked(LOST.key())).isTrue();
  }

  private void receive(RecordReplicationStateMachine edge, GossipMessage message) {
    var datagram = GossipDatagram.seal(TestKeys.signer(0), TestKeys.signer(1).key(), message);
    edge.on(new ReplicationInputEvent.Datagram(TestRecords.address(0), datagram), now(), random);
  }

  private void startNodes() {
    var enrollment = Stream.concat(trust(1, LOST).stream(), recordsOf(LOST, 1).stream()).toList();
    for (int number = 0; number <= EDGES; number++) {
      var simulated = new SimulatedNode(number);
      simulated.node.start(enrollment, NOW, random);
      nodes.add(simulated);
    }
    run(4);
  }

  private void publish(List<SignedRecord> records) {
    nodes.getFirst().node.on(new ReplicationInputEvent.RecordsPublished(records), now(), random);
  }

  /**
   * Runs the given number of ticks. The network drops 20 % of the datagrams and reorders the rest.
   */
  private void run(int times) {
    for (int i = 0; i < times; i++) {
      ticks++;
      var sent = new ArrayList<InFlight>();
      for (int each = 0; each <= EDGES; each++) {
        sent.addAll(on(each, new ReplicationInputEvent.ReachablePeersChanged(reachable(each))));
        sent.addAll(on(each, new ReplicationInputEvent.Tick()));
      }
      Collections.shuffle(sent, random);
      var queue = new ArrayDeque<>(sent);
      while (!queue.isEmpty()) {
        var packet = queue.poll();
        int to = number(packet.to());
        boolean arrives = reachable(packet.from()).contains(TestRecords.node(to));
        if (arrives && random.nextInt(5) > 0) {
          var from = TestRecords.address(packet.from());
          var more = on(to, new ReplicationInputEvent.Datagram(from, packet.datagram()));
          more.forEach(random.nextBoolean() ? queue::addFirst : queue::addLast);
        }
      }
    }
  }

  private List<InFlight> on(int number, ReplicationInputEvent input) {
    return nodes.get(number).node.on(input, now(), random).stream()
        .filter(ReplicationEffect.Send.class::isInstance)
        .map(ReplicationEffect.Send.class::cast)
        .map(send -> new InFlight(number, send.to(), send.datagram()))
        .toList();
  }

  /**
   * Returns the peers that a node can reach. Only the connector and an edge can reach each other,
   * and only if both plan the tunnel.
   */
  private SortedSet<RecordSubjectId> reachable(int number) {
    var reachable = new TreeSet<RecordSubjectId>();
    for (int other = 0; other <= EDGES; other++) {
      boolean star = number == 0 ^ other == 0;
      if (star
          && !disconnected.contains(number)
          && !disconnected.contains(other)
          && nodes.get(number).tunnels(number).contains(TestRecords.node(other))
          && nodes.get(other).tunnels(other).contains(TestRecords.node(number))) {
        reachable.add(TestRecords.node(other));
      }
    }
    return reachable;
  }

  private static int number(IpAddress address) {
    return IntStream.rangeClosed(0, EDGES)
        .filter(each -> TestRecords.address(each).equals(address))
        .findFirst()
        .orElseThrow();
  }

  private Instant now() {
    return NOW.plus(GossipSettings.DEFAULT.tick().multipliedBy(ticks));
  }

  private static List<SignedRecord> trust(long number, Signer... authorities) {
    var listed = Stream.of(authorities).map(each -> each.key()).toList();
    var subject = new RecordSubjectId("beijing", "trust");
    return List.of(
        ROOT.sign(subject, FABRIC, new RecordVersion(1, number), new Payload.TrustBundle(listed)));
  }

  private static List<SignedRecord> revocation() {
    return revocation(ROOT, LOST.key(), "its key is lost", 1);
  }

  private static List<SignedRecord> revocation(
      Signer writer, RecordPublicKey key, String reason, long sequence) {
    var subject = new RecordSubjectId("beijing", "key:" + key.hex());
    var payload = new Payload.Revocation(key, reason);
    return List.of(writer.sign(subject, FABRIC, new RecordVersion(1, sequence), payload));
  }

  /** Returns all records that an authority publishes for the fabric. */
  private static List<SignedRecord> recordsOf(Signer authority, long epoch) {
    var records = new ArrayList<SignedRecord>();
    records.add(
        authority.sign(
            new RecordSubjectId("beijing", "fabric"),
            FABRIC,
            new RecordVersion(epoch, 1),
            TestRecords.settings("beijing")));
    for (int each = 0; each <= EDGES; each++) {
      records.add(
          authority.sign(
              TestRecords.node(each),
              TestRecords.scope(each),
              new RecordVersion(epoch, 1),
              grant(each)));
    }
    var all = IntStream.rangeClosed(1, EDGES).boxed().toArray(Integer[]::new);
    records.add(community(authority, epoch, all));
    return records;
  }

  private static SignedRecord community(Signer authority, long epoch, Integer... members) {
    return authority.sign(
        new RecordSubjectId("beijing", "community:line"),
        new ReplicationScope.OfCommunity("line"),
        new RecordVersion(epoch, 1),
        TestRecords.line(members));
  }

  private static Payload.NodeGrant grant(int number) {
    var template = TestRecords.grant(number);
    return TestPayloads.grant(
        template.name(),
        template.roles(),
        template.site(),
        "",
        "",
        template.fabricAddress(),
        template.podCidrs(),
        List.of(),
        template.communities(),
        new TreeSet<>(),
        TestKeys.signer(number).key(),
        template.ikeKey());
  }
}
