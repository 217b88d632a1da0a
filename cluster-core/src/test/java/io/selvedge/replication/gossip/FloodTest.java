// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.GossipMessage.BucketDigests;
import io.selvedge.wire.GossipMessage.Pull;
import io.selvedge.wire.GossipMessage.Push;
import io.selvedge.wire.GossipMessage.ScopeDigests;
import io.selvedge.wire.GossipMessage.Summary;
import io.selvedge.wire.GossipMessage.VersionListing;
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
 * Tests how much work an authorized node can cause on a connector of 10,000 nodes by sending one
 * message type at the highest admitted rate. The test counts the work and does not time it.
 */
class FloodTest {
  private static final NeighbourInfo AUTHORITY_INFO =
      new NeighbourInfo("s1", GossipRateLimitTier.AUTHORITY);

  private static final int NODES = 10_000;
  private static final int TICKS = 10;

  /** The number of minimum-size datagrams that the sender rate limit admits per tick. */
  private static final int MESSAGES = 500;

  /**
   * The allocation limit per tick in bytes: three times what the most expensive flood needs. Any
   * flood that is answered without a limit allocates a gigabyte.
   */
  private static final long MAX_ALLOCATION_PER_TICK = 48 << 20;

  private final TestGossip cloudNode =
      new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);

  /**
   * A flood of one message type. Messages that make the connector scan all its records are
   * processed only a few times per tick.
   */
  record Flood(String kind, int maxProcessedPerTick, IntFunction<GossipMessage> message) {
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
            i ->
                new Summary(
                    ReplicationScopeTracker.ALL, ReplicationScopeTracker.ALL, hash(i), false)),
        new Flood("interests", MESSAGES, FloodTest::interests),
        new Flood("buckets", MESSAGES, i -> new BucketDigests(null, 10, i % 1_000, longs(i))),
        new Flood("many buckets", 3, i -> new BucketDigests(null, 10, 0, everyOther(i))),
        new Flood("digests", 3, i -> new ScopeDigests(null, longs(-1 - i), List.of())),
        new Flood(
            "listings",
            3,
            i -> new VersionListing(TestGossip.FABRIC, null, hash(-1 - i), List.of())),
        new Flood("pulls", MESSAGES, i -> new Pull(TestGossip.FABRIC, List.of(hash(i)))),
        new Flood("pushes", MESSAGES, i -> new Push(List.of(record(i % NODES).bytes()))));
  }

  @BeforeEach
  void fill() {
    var records = new ArrayList<SignedRecord>();
    for (int node = 0; node < NODES; node++) {
      records.add(record(node));
      records.add(TestGossip.record(1, "s" + node, node, RecordType.REVOCATION, 40));
    }
    cloudNode.on(new GossipStateMachine.RecordsPublished(records));
    cloudNode.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.AUTHORITY));
  }

  @ParameterizedTest
  @MethodSource("floods")
  void boundsWorkAndAllocationUnderFlood(Flood flood) {
    for (int tick = 0; tick < 4; tick++) {
      send(flood, tick);
    }
    var memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = memory.getCurrentThreadAllocatedBytes();
    long processed = 0;
    for (int tick = 0; tick < TICKS; tick++) {
      processed += send(flood, tick);
    }
    long allocated = memory.getCurrentThreadAllocatedBytes() - before;

    assertThat(processed).isBetween(1L, (long) TICKS * flood.maxProcessedPerTick());
    assertThat(allocated).isLessThan(TICKS * MAX_ALLOCATION_PER_TICK);
  }

  static Stream<GossipMessage> requests() {
    var stored = TestGossip.record(1, "s0", 2, RecordType.ENDPOINT, 900);
    return Stream.of(
        new ScopeDigests(null, null, List.of()),
        new VersionListing(TestGossip.FABRIC, null, null, List.of()),
        new Pull(TestGossip.FABRIC, List.of(stored.slotHash())),
        new Push(List.of(TestGossip.record(1, "s0", 1, RecordType.ENDPOINT, 900).bytes())));
  }

  @ParameterizedTest
  @MethodSource("requests")
  void throttlesResponsesToRepeatedRequest(GossipMessage request) {
    var connector = connectorWith(20);
    IntSupplier perSecond = () -> responses(connector, request) + responses(connector, request);
    IntStream.range(0, 40).forEach(_ -> responses(connector, request));

    assertThat(IntStream.generate(perSecond).limit(60).average().orElseThrow())
        .isBetween(4.0, 12.0);
  }

  @Test
  void budgetDoesNotGrowWithOtherScopesOrReconnects() {
    var connector = connectorWith(20);
    connector.on(
        new GossipStateMachine.RecordsPublished(
            IntStream.range(0, NODES).mapToObj(i -> record(i)).toList()));
    var request = new VersionListing(TestGossip.FABRIC, null, null, List.of());
    IntSupplier afterReconnect =
        () -> {
          connector.on(
              new GossipStateMachine.NeighboursChanged(
                  "s0", GossipRateLimitTier.AUTHORITY, new TreeMap<>()));
          connector.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.EDGE));
          return responses(connector, request) + responses(connector, request);
        };

    assertThat(IntStream.generate(afterReconnect).limit(80).sum()).isBetween(80 * 4, 80 * 12);
  }

  @Test
  void allowsTwoFullSyncsAtFullSpeed() {
    int stored = 1_280;
    var connector = connectorWith(stored);
    int ticks = 1 + stored * (900 + 200) / GossipSettings.DEFAULT.budgetBytes();

    for (int time = 0; time < 2; time++) {
      var effects =
          new ArrayList<>(
              connector.receive(TestGossip.peer(1), new ScopeDigests(null, null, List.of())));
      IntStream.range(0, ticks + 2).forEach(_ -> effects.addAll(connector.tick()));
      assertThat(pushes(effects)).isEqualTo(stored);
    }
  }

  /**
   * Returns a connector with the given number of datagram-sized records, and an edge neighbour that
   * subscribes to them.
   */
  private static TestGossip connectorWith(int records) {
    var connector = new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);
    connector.on(
        new GossipStateMachine.RecordsPublished(
            IntStream.range(0, records)
                .mapToObj(i -> TestGossip.record(1, "s" + i, 2, RecordType.ENDPOINT, 900))
                .toList()));
    connector.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.EDGE));
    return connector;
  }

  /**
   * Sends as many requests in one tick as an edge may send while catching up, and returns the
   * number of push messages in response.
   */
  private static int responses(TestGossip connector, GossipMessage request) {
    var effects = new ArrayList<>(connector.tick());
    for (int i = 0; i < FloodLimits.PEAK_SEND.tokens() / 2; i++) {
      effects.addAll(connector.receive(TestGossip.peer(1), request));
    }
    return pushes(effects);
  }

  private static int pushes(List<GossipStateMachine.Effect> effects) {
    return (int)
        effects.stream()
            .filter(effect -> effect instanceof GossipStateMachine.Send(_, Push _))
            .count();
  }

  @Test
  void edgeStaysBelowFloodLimitOfCloudNode() {
    var edge =
        new TestGossip(
            ReplicationSubscriptions.of(List.of(TestGossip.FABRIC)), GossipSettings.DEFAULT, 1);
    edge.addSubscriber(1, AUTHORITY_INFO);

    assertSendsNoFlood(edge);
  }

  @Test
  void cloudAgentStaysBelowFloodLimitOfCloudNode() {
    var agent = new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);
    agent.addSubscriber(1, AUTHORITY_INFO);
    agent.on(
        new GossipStateMachine.NeighboursChanged(
            "s0",
            GossipRateLimitTier.AGENT,
            new TreeMap<>(Map.of(TestGossip.peer(1), AUTHORITY_INFO))));

    assertSendsNoFlood(agent);
  }

  @Test
  void cloudAgentForwardsOnlyRevocationsBetweenCloudNodes() {
    var agent = new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);
    agent.addSubscriber(1, AUTHORITY_INFO);
    agent.addSubscriber(2, AUTHORITY_INFO);
    var cloudNodes =
        new TreeMap<>(
            Map.of(TestGossip.peer(1), AUTHORITY_INFO, TestGossip.peer(2), AUTHORITY_INFO));
    agent.on(new GossipStateMachine.NeighboursChanged("s0", GossipRateLimitTier.AGENT, cloudNodes));
    var update = TestGossip.record(1, 1);
    var revocation = TestGossip.record(1, "gone", 1, RecordType.REVOCATION, 100);

    assertThat(TestGossip.receiversOf(update, agent.push(TestGossip.peer(1), update))).isEmpty();
    assertThat(TestGossip.receiversOf(revocation, agent.push(TestGossip.peer(1), revocation)))
        .containsExactly(TestGossip.peer(2));
  }

  @Test
  void connectorLimitsForwardingToKeepBudgetForOwnRecords() {
    var connector = new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);
    connector.addSubscriber(1, AUTHORITY_INFO);
    connector.addSubscriber(2, AUTHORITY_INFO);
    connector.on(
        new GossipStateMachine.NeighboursChanged(
            "s0",
            GossipRateLimitTier.CONNECTOR,
            new TreeMap<>(
                Map.of(TestGossip.peer(1), AUTHORITY_INFO, TestGossip.peer(2), AUTHORITY_INFO))));

    assertThat(
            IntStream.range(0, 1_000)
                .map(i -> pushes(connector.push(TestGossip.peer(1), TestGossip.record(1, i))))
                .sum())
        .isBetween(16, FloodLimits.PEAK_SEND.burst() / 2);
    var own = TestGossip.record(0, 1);
    assertThat(
            TestGossip.receiversOf(
                own, connector.on(new GossipStateMachine.RecordsPublished(List.of(own)))))
        .contains(TestGossip.peer(2));
  }

  @Test
  void limitsSignatureChecksForGarbageRecords() {
    var connector = connectorWith(1);
    var garbage = TestGossip.record(2, 1);
    connector.on(new GossipStateMachine.GarbageRecordsFound(List.of(), garbage::equals));
    Supplier<List<GossipRejectionReason>> flood =
        () ->
            TestGossip.rejections(
                connector.push(
                    TestGossip.peer(1),
                    Collections.nCopies(1_000, garbage).toArray(SignedRecord[]::new)));

    assertThat(flood.get())
        .filteredOn(GossipRejectionReason.DELETED::equals)
        .hasSize(FloodLimits.OBSOLETE_RECORDS.burst());
    connector.tick();
    assertThat(flood.get())
        .filteredOn(GossipRejectionReason.DELETED::equals)
        .hasSize(FloodLimits.OBSOLETE_RECORDS.tokens() / 2);
  }

  @Test
  void edgeForwardsOnlyLimitedBurstOfServiceRecords() {
    var shard = ReplicationScope.OfService.SHARDS.getFirst();
    var edge =
        new TestGossip(ReplicationSubscriptions.of(List.of(shard)), GossipSettings.DEFAULT, 1);
    edge.addSubscriber(1, AUTHORITY_INFO);
    edge.addNeighbour(2, new NeighbourInfo("s0", GossipRateLimitTier.EDGE));
    edge.receive(TestGossip.peer(2), TestGossip.interests(shard));
    IntPredicate isForwarded =
        number -> {
          var service =
              TestGossip.record(shard, 1, TestGossip.peer(number), 1, RecordType.SERVICE_SPEC, 100);
          return !TestGossip.receiversOf(service, edge.push(TestGossip.peer(1), service)).isEmpty();
        };
    IntStream.range(0, 1_000).forEach(_ -> edge.tick());

    assertThat(IntStream.range(0, 1_000).filter(isForwarded))
        .hasSize(FloodLimits.SERVICE_PUSH.burst());
    edge.tick();
    assertThat(isForwarded).accepts(1_000);
  }

  @Test
  void pushesNewlySubscribedScopesOnlyWhenFew() {
    cloudNode.addSubscriber(2, new NeighbourInfo("s2", GossipRateLimitTier.EDGE));
    IntFunction<List<GossipStateMachine.Effect>> subscribe =
        nodes ->
            cloudNode.receive(
                TestGossip.peer(2),
                TestGossip.interests(
                    IntStream.range(0, nodes)
                        .mapToObj(node -> record(node).scope())
                        .toArray(ReplicationScope[]::new)));

    assertThat(TestGossip.receiversOf(record(0), subscribe.apply(1)))
        .containsExactly(TestGossip.peer(2));
    assertThat(TestGossip.receiversOf(record(0), subscribe.apply(2))).isEmpty();
    assertThat(TestGossip.receiversOf(record(50), subscribe.apply(100))).isEmpty();
  }

  private static void assertSendsNoFlood(TestGossip node) {
    var large =
        IntStream.range(0, 60)
            .mapToObj(i -> TestGossip.record(1, "s" + i, 1, RecordType.ENDPOINT, 900))
            .toList();
    node.on(new GossipStateMachine.RecordsPublished(large));
    int seconds = 300;

    long sent = 0;
    for (int tick = 0; tick < 2 * seconds; tick++) {
      sent +=
          Stream.of(
                  node.tick(),
                  node.receive(
                      TestGossip.peer(1),
                      new VersionListing(TestGossip.FABRIC, null, null, List.of())))
              .flatMap(List::stream)
              .filter(GossipStateMachine.Send.class::isInstance)
              .count();
      assertThat(sent)
          .isLessThanOrEqualTo(
              FloodLimits.PEAK_SEND.burst() + (tick + 1L) * FloodLimits.PEAK_SEND.tokens() / 2);
    }

    long allowed =
        FloodLimits.GOSSIP_SEND.burst() + (long) seconds * FloodLimits.GOSSIP_SEND.tokens();
    assertThat(sent).isBetween(allowed * 9 / 10, allowed + 1);
  }

  /** Sends the flood for one tick and returns the number of messages that were processed. */
  private int send(Flood flood, int tick) {
    cloudNode.tick();
    int processed = 0;
    for (int i = 0; i < MESSAGES; i++) {
      var message = flood.message().apply(tick * MESSAGES + i);
      var effects = cloudNode.receive(TestGossip.peer(1), message);
      boolean deferred = message instanceof BucketDigests && effects.isEmpty();
      processed +=
          deferred || TestGossip.rejections(effects).contains(GossipRejectionReason.RATE) ? 0 : 1;
    }
    return processed;
  }

  private static SignedRecord record(int node) {
    var subject = TestGossip.peer(node);
    return TestGossip.record(
        new ReplicationScope.OfNode(subject), 2, subject, 1, RecordType.ENDPOINT, 200);
  }

  private static GossipMessage interests(int number) {
    return TestGossip.interests(new ReplicationScope.Site("s" + number));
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
