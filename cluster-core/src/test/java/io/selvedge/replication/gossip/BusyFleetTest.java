// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipStateMachine.Effect;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.gossip.GossipStateMachine.Send;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a connector whose {@value #EDGES} edges all replicate the same Services. */
class BusyFleetTest {
  private static final int EDGES = 2_500;
  private static final ReplicationScope SHARD = ReplicationScope.OfService.SHARDS.getFirst();
  private static final ReplicationScope POLICIES = new ReplicationScope.OfNamespace("shop");
  private static final ReplicationScope COMMUNITY = new ReplicationScope.OfCommunity("all");

  private final TestGossip connector =
      new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);

  @BeforeEach
  void connectEdges() {
    var live = new TreeMap<RecordSubjectId, NeighbourInfo>();
    for (int i = 0; i < EDGES; i++) {
      live.put(TestGossip.peer(i), new NeighbourInfo("s" + i / 10, GossipRateLimitTier.EDGE));
    }
    connector.on(
        new GossipStateMachine.NeighboursChanged("cloud", GossipRateLimitTier.AUTHORITY, live));
    var scopes = TestGossip.interests(TestGossip.FABRIC, SHARD, POLICIES, COMMUNITY);
    live.keySet().forEach(edge -> connector.receive(edge, scopes));
    ticks(2);
  }

  @Test
  void batchesEndpointChangesAndDeliversTheLastWithinTwoSeconds() {
    var effects = new ArrayList<Effect>();
    for (int version = 1; version < 40; version++) {
      effects.addAll(publish(service("api", version)));
      effects.addAll(connector.tick());
    }
    var last = service("api", 40);
    effects.addAll(publish(last));
    effects.addAll(ticks(4));

    assertThat(TestGossip.receiversOf(last, effects)).hasSize(EDGES).doesNotHaveDuplicates();
    assertThat(effects)
        .filteredOn(each -> each instanceof Send(_, GossipMessage.Push _))
        .hasSizeLessThanOrEqualTo(11 * EDGES);
  }

  @Test
  void answersEdgeThatPollsWhileItsBatchWaits() {
    var record = service("api", 1);
    assertThat(TestGossip.receiversOf(record, publish(record))).isEmpty();
    var scopes = ReplicationScopeHashSet.of(List.of(TestGossip.FABRIC, SHARD, POLICIES, COMMUNITY));
    var poll =
        new GossipMessage.Summary(
            scopes.digest(), ReplicationScopeTracker.ALL, Bytes.ofLongs(0, 0), false);

    var answer = connector.receive(TestGossip.peer(1), poll);

    assertThat(TestGossip.receiversOf(record, answer)).containsExactly(TestGossip.peer(1));
    assertThat(TestGossip.polled(answer)).containsExactly(TestGossip.peer(1));
  }

  @Test
  void urgentRecordsOvertakeThousandsOfServices() {
    publish(
        IntStream.range(0, 200).mapToObj(i -> service("s" + i, 1)).toArray(SignedRecord[]::new));

    for (var record :
        List.of(
            record(TestGossip.FABRIC, RecordType.REVOCATION),
            record(COMMUNITY, RecordType.COMMUNITY),
            record(POLICIES, RecordType.POLICY_BUCKET))) {
      var effects = new ArrayList<>(publish(record));
      effects.addAll(ticks(2));
      assertThat(TestGossip.receiversOf(record, effects)).as("%s", record).hasSize(EDGES);
    }
  }

  @Test
  void changeForFewEdgesOvertakesFirstDownloadsAtOnce() {
    var pair = new ReplicationScope.OfCommunity("pair");
    for (int i = 0; i < 300; i++) {
      var subject = new RecordSubjectId("beijing", "n" + i);
      connector
          .gossip
          .records()
          .merge(TestGossip.record(COMMUNITY, 0, subject, 1, RecordType.NODE_GRANT, 500));
    }
    connector.receive(TestGossip.peer(7), TestGossip.interests(TestGossip.FABRIC, pair));
    for (int i = 0; i < EDGES; i++) {
      connector.receive(TestGossip.peer(i), new GossipMessage.ScopeDigests(null, null, List.of()));
    }
    assertThat(connector.tick()).hasSizeGreaterThan(1_500);
    var record = record(pair, RecordType.COMMUNITY);

    assertThat(TestGossip.receiversOf(record, publish(record))).containsExactly(TestGossip.peer(7));
  }

  @Test
  void missedChangeOfAPolicyOvertakesFirstDownloads() {
    var missed = record(POLICIES, RecordType.POLICY_BUCKET);
    connector.gossip.records().merge(missed);
    for (int i = 0; i < 300; i++) {
      connector.gossip.records().merge(service("s" + i, 1));
    }
    for (int i = 1; i < EDGES; i++) {
      connector.receive(TestGossip.peer(i), new GossipMessage.ScopeDigests(null, null, List.of()));
    }

    var answer =
        connector.receive(
            TestGossip.peer(0), new GossipMessage.Pull(POLICIES, List.of(missed.slotHash())));

    assertThat(TestGossip.receiversOf(missed, answer)).containsExactly(TestGossip.peer(0));
  }

  @Test
  void acceptsOnlyRecentLagInServicesFromEdgeOfAnotherConnector() {
    publish(service("api", 1));
    var earlier =
        ticks(8).stream()
            .flatMap(each ->
                each instanceof Send(_, GossipMessage.Summary summary)
                    ? Stream.of(summary)
                    : Stream.of())
            .toList()
            .getLast();
    assertThat(matches(earlier, true)).isTrue();
    publish(service("api", 2));

    assertThat(matches(earlier, true)).isTrue();
    assertThat(matches(earlier, false)).as("this connector is its source").isFalse();
    ticks(11);
    assertThat(matches(earlier, true)).as("the other connector has not delivered").isFalse();
  }

  private boolean matches(GossipMessage.Summary sent, boolean hasCloud) {
    var summary =
        new GossipMessage.Summary(sent.known(), sent.interests(), sent.digest(), hasCloud);
    return connector.receive(TestGossip.peer(1), summary).stream()
        .anyMatch(each -> each instanceof Send(_, GossipMessage.SummaryMatched _));
  }

  private List<Effect> publish(SignedRecord... records) {
    return connector.on(new GossipStateMachine.RecordsPublished(List.of(records)));
  }

  private List<Effect> ticks(int count) {
    return IntStream.range(0, count).mapToObj(_ -> connector.tick()).flatMap(List::stream).toList();
  }

  private static SignedRecord service(String name, int version) {
    var subject = new RecordSubjectId("beijing", name);
    return TestGossip.record(SHARD, 0, subject, version, RecordType.SERVICE_SPEC, 200);
  }

  private static SignedRecord record(ReplicationScope scope, RecordType type) {
    return TestGossip.record(scope, 0, new RecordSubjectId("beijing", "urgent"), 1, type, 100);
  }
}
