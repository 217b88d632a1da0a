// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.RecordCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/**
 * Tests the number of messages and bytes that anti-entropy needs to find one difference among many
 * equal records.
 */
class RepairTest {
  private static final ReplicationScope LINE = new ReplicationScope.OfCommunity("line");

  private final GossipNetwork network = new GossipNetwork(1, _ -> true);

  @Test
  void repairsOneOfTwoThousandRecordsCheaply() {
    var a = network.add(ReplicationSubscriptions.of(List.of(LINE)));
    var b = network.add(ReplicationSubscriptions.of(List.of(LINE)));
    fill(2_000, _ -> LINE, a, b);

    assertRepairs(a, b, record(1_000, LINE, 2));

    assertThat(network.sent.stream().filter(RepairTest::isNotIdle)).hasSizeLessThan(10);
    assertThat(bytes()).isLessThan(8_000);
  }

  @Test
  void repairsOneOfFiveThousandScopesCheaply() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.ALL);
    fill(5_000, RepairTest::site, a, b);

    assertRepairs(a, b, record(77, site(77), 2));

    assertThat(network.sent.stream().filter(RepairTest::isNotIdle)).hasSizeLessThan(16);
    assertThat(bytes()).isLessThan(15_000);
  }

  @Test
  void repairsMissingScopeCheaply() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.ALL);
    fill(5_000, RepairTest::site, a, b);

    assertRepairs(a, b, record(9_999, site(9_999), 1));

    assertThat(network.sent.stream().filter(RepairTest::isNotIdle)).hasSizeLessThan(16);
  }

  @Test
  void fillsEmptyNodeWithoutListings() {
    var full = network.add(ReplicationSubscriptions.ALL);
    var empty = network.add(ReplicationSubscriptions.of(sites(50)));
    fill(50, RepairTest::site, full);
    network.link(full, empty);
    network.run(Duration.ofSeconds(3));

    assertThat(network.converged()).isTrue();
    assertThat(empty.gossip.records().size()).isEqualTo(50);
    assertThat(network.sent).noneMatch(GossipMessage.VersionListing.class::isInstance);
    long pushed =
        network.sent.stream()
            .mapToLong(sent -> sent instanceof GossipMessage.Push(var records) ? records.size() : 0)
            .sum();
    assertThat(pushed).isLessThanOrEqualTo(50);
  }

  @Test
  void announcesInterestsOnceAndThenOnlyChanges() {
    var cloudNode = network.add(ReplicationSubscriptions.ALL);
    var edge = network.add(ReplicationSubscriptions.of(sites(300)));
    network.link(cloudNode, edge);
    network.run(Duration.ofSeconds(5));
    assertThat(interests().stream().mapToInt(RepairTest::count).sum()).isEqualTo(300);

    network.sent.clear();
    network.run(Duration.ofSeconds(20));
    assertThat(interests()).isEmpty();

    edge.subscribe(ReplicationSubscriptions.of(sites(301)));
    network.run(Duration.ofSeconds(20));
    assertThat(interests()).hasSize(1).allMatch(message -> count(message) == 1);

    cloudNode.publish(record(300, site(300), 1));
    network.run(Duration.ofMillis(200));
    assertThat(edge.gossip.records().size()).isEqualTo(1);
  }

  @Test
  void resendsLostInterests() {
    var cloudNode = network.add(ReplicationSubscriptions.ALL);
    var edge = network.add(ReplicationSubscriptions.of(sites(30)));
    network.link(cloudNode, edge);
    network.run(Duration.ofSeconds(5));
    network.partitioned(true);
    edge.subscribe(ReplicationSubscriptions.of(sites(60)));
    cloudNode.publish(record(50, site(50), 1));
    network.run(Duration.ofSeconds(5));
    assertThat(edge.gossip.records().size()).isZero();

    network.partitioned(false);
    network.run(Duration.ofSeconds(3));

    assertThat(edge.gossip.records().size()).isEqualTo(1);
  }

  /**
   * Links two nodes that store the same records, publishes a record on one of them during a
   * partition, and asserts that they converge afterwards.
   */
  private void assertRepairs(GossipNetwork.Node a, GossipNetwork.Node b, SignedRecord record) {
    network.link(a, b);
    network.run(Duration.ofSeconds(5));
    assertThat(network.converged()).isTrue();
    network.partitioned(true);
    a.publish(record);
    network.run(Duration.ofSeconds(1));
    network.partitioned(false);
    network.sent.clear();

    network.run(Duration.ofSeconds(4));

    assertThat(network.converged()).isTrue();
    assertThat(b.gossip.records().records(record.slot())).containsExactly(record);
    assertThat(a.gossip.isInSync() && b.gossip.isInSync()).isTrue();
  }

  private static void fill(
      int records, IntFunction<ReplicationScope> scope, GossipNetwork.Node... nodes) {
    var all = new ArrayList<SignedRecord>();
    for (int i = 0; i < records; i++) {
      all.add(record(i, scope.apply(i), 1));
    }
    for (var node : nodes) {
      node.on(new GossipStateMachine.RecordsPublished(all));
    }
  }

  private static boolean isNotIdle(GossipMessage message) {
    return !(message instanceof GossipMessage.Summary
        || message instanceof GossipMessage.SummaryMatched);
  }

  private long bytes() {
    return network.sent.stream()
        .mapToLong(sent -> GossipCodec.size(sent) + GossipDatagram.OVERHEAD)
        .sum();
  }

  private List<GossipMessage.ReplicatedScopeList> interests() {
    return network.sent.stream()
        .filter(GossipMessage.ReplicatedScopeList.class::isInstance)
        .map(GossipMessage.ReplicatedScopeList.class::cast)
        .toList();
  }

  private static int count(GossipMessage.ReplicatedScopeList message) {
    return message.hashes().size() / GossipMessage.SHORT_SIZE;
  }

  private static ReplicationScope site(int number) {
    return new ReplicationScope.Site("s" + number);
  }

  private static List<ReplicationScope> sites(int count) {
    var sites = new ArrayList<ReplicationScope>();
    for (int i = 0; i < count; i++) {
      sites.add(site(i));
    }
    return sites;
  }

  private static SignedRecord record(int number, ReplicationScope scope, int version) {
    var header =
        new RecordHeader(
            RecordType.ENDPOINT,
            new RecordSubjectId("beijing", "n" + number),
            TestGossip.writer(9),
            scope,
            new RecordVersion(0, version));
    var body = RecordCodec.body(header, Bytes.of(new byte[100]));
    return new SignedRecord(header, body, Bytes.of(new byte[RecordCodec.SIGNATURE_SIZE]));
  }
}
