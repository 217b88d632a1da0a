// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests which neighbours receive an immediate push of a new record. */
class GossipTargetSelectorTest {
  private static final int SITES = GossipTargetSelector.MAX_BROADCAST / 5;
  private static final ReplicationSubscriptions FABRIC_ONLY =
      ReplicationSubscriptions.of(List.of(TestGossip.FABRIC));

  /** The defaults, with a total budget that lets hundreds of neighbours connect in one instant. */
  private static final GossipSettings SETTINGS =
      new GossipSettings(
          Duration.ofMillis(500), 64 << 10, 16 << 20, 4_096, 4_096, 256L << 20, 4, 1_024);

  private final Map<RecordSubjectId, NeighbourInfo> neighbours = new HashMap<>();

  @Property(tries = 50)
  void edgePushesToOwnSiteCloudNodeAndOtherSites(@ForAll long seed) {
    var edge = withNeighbours(FABRIC_ONLY, seed);
    var record = TestGossip.record(0, 1);

    var receivers =
        TestGossip.receiversOf(
            record, edge.on(new GossipStateMachine.RecordsPublished(List.of(record))));

    assertThat(receivers).hasSize(4).doesNotHaveDuplicates();
    assertThat(countCloudNodes(receivers)).isEqualTo(1);
    assertThat(sites(receivers)).hasSize(4).containsEntry("s0", 1L);
  }

  @Property(tries = 20)
  void writerAndCloudNodePushToAllOfFewSubscribers(@ForAll long seed) {
    var record = TestGossip.record(0, 1);
    var publish = new GossipStateMachine.RecordsPublished(List.of(record));
    int subscribers = 5 * 40 + 3;
    var edge = withNeighbours(FABRIC_ONLY, seed, 40);
    assertThat(TestGossip.receiversOf(record, edge.on(publish)))
        .hasSize(subscribers)
        .doesNotHaveDuplicates();
    var cloudNode = withNeighbours(ReplicationSubscriptions.ALL, seed, 40);
    assertThat(TestGossip.receiversOf(record, cloudNode.push(TestGossip.peer(1), record)))
        .hasSize(subscribers - 1)
        .doesNotContain(TestGossip.peer(1));
    var other = withNeighbours(FABRIC_ONLY, seed, 40);
    confirmInSync(other, 1);
    var another = TestGossip.record(3, 1);
    assertThat(TestGossip.receiversOf(another, other.push(TestGossip.peer(1), another))).hasSize(4);
  }

  @Property(tries = 50)
  void pushesRevocationToTwiceAsManyNeighbours(@ForAll long seed) {
    var revocation = TestGossip.record(0, "x", 1, RecordType.REVOCATION, 50);
    var publish = new GossipStateMachine.RecordsPublished(List.of(revocation));

    assertThat(TestGossip.receiversOf(revocation, withNeighbours(FABRIC_ONLY, seed).on(publish)))
        .hasSize(8);
    var fromCloudNode =
        TestGossip.receiversOf(
            revocation, withNeighbours(ReplicationSubscriptions.ALL, seed).on(publish));
    assertThat(sites(fromCloudNode)).hasSize(SITES + 1).containsEntry("s3", 5L);
  }

  @Property(tries = 5)
  void cloudNodePushesRevocationBeforeNeighboursHaveAnnouncedTheirScopes(@ForAll long seed) {
    var cloudNode = new TestGossip(ReplicationSubscriptions.ALL, SETTINGS, seed);
    var edge = new NeighbourInfo("s1", GossipRateLimitTier.EDGE);
    var revocation = TestGossip.record(0, "x", 1, RecordType.REVOCATION, 50);
    cloudNode.addNeighbour(1, edge);

    assertThat(
            TestGossip.receiversOf(
                revocation,
                cloudNode.on(new GossipStateMachine.RecordsPublished(List.of(revocation)))))
        .containsExactly(TestGossip.peer(1));
    assertThat(TestGossip.receiversOf(revocation, cloudNode.addNeighbour(2, edge)))
        .containsExactly(TestGossip.peer(2));

    for (int tick = 0; tick < 1_300; tick++) {
      cloudNode.tick();
    }
    assertThat(TestGossip.receiversOf(revocation, cloudNode.addNeighbour(3, edge))).isEmpty();
  }

  @Property(tries = 50)
  void cloudNodePushesToAllSubscribers(@ForAll long seed) {
    var cloudNode = withNeighbours(ReplicationSubscriptions.ALL, seed);
    var record = TestGossip.record(0, "x", 1, RecordType.COMMUNITY, 50);

    var receivers =
        TestGossip.receiversOf(
            record, cloudNode.on(new GossipStateMachine.RecordsPublished(List.of(record))));

    assertThat(countCloudNodes(receivers)).isEqualTo(3);
    assertThat(receivers).hasSize(5 * SITES + 3).doesNotHaveDuplicates();
  }

  @Property(tries = 50)
  void doesNotPushRecordBackToSender(@ForAll long seed) {
    var edge = withNeighbours(FABRIC_ONLY, seed);
    confirmInSync(edge, 1);
    var cloudNode =
        neighbours.keySet().stream()
            .filter(id -> neighbours(id).isConnectorOrAuthority())
            .findFirst()
            .orElseThrow();
    var record = TestGossip.record(3, 1);

    var receivers = TestGossip.receiversOf(record, edge.push(cloudNode, record));

    assertThat(receivers).hasSize(4).doesNotContain(cloudNode);
    var again = TestGossip.record(3, 2);
    assertThat(TestGossip.receiversOf(again, edge.push(TestGossip.peer(1), again)))
        .doesNotContain(TestGossip.peer(1))
        .anyMatch(id -> neighbours(id).isConnectorOrAuthority());
  }

  @Property(tries = 20)
  void forwardsOnlyRevocationsWhileCatchingUp(@ForAll long seed) {
    var edge = withNeighbours(FABRIC_ONLY, seed);
    var old = TestGossip.record(3, 1);
    var revocation = TestGossip.record(3, "x", 2, RecordType.REVOCATION, 50);

    assertThat(TestGossip.receiversOf(old, edge.push(TestGossip.peer(1), old))).isEmpty();
    assertThat(TestGossip.receiversOf(revocation, edge.push(TestGossip.peer(1), revocation)))
        .hasSize(8);
    confirmInSync(edge, 2);
  }

  /** Returns a node that has five neighbours at each site and three cloud nodes as neighbours. */
  private TestGossip withNeighbours(ReplicationSubscriptions subscriptions, long seed) {
    return withNeighbours(subscriptions, seed, SITES);
  }

  private TestGossip withNeighbours(
      ReplicationSubscriptions subscriptions, long seed, int siteCount) {
    neighbours.clear();
    var node = new TestGossip(subscriptions, SETTINGS, seed);
    for (int i = 0; i < 5 * siteCount + 3; i++) {
      boolean cloudNode = i >= 5 * siteCount;
      var info =
          new NeighbourInfo(
              cloudNode ? "cloud" : "s" + i % siteCount,
              cloudNode ? GossipRateLimitTier.AUTHORITY : GossipRateLimitTier.EDGE);
      neighbours.put(TestGossip.peer(i), info);
      node.addSubscriber(i, info);
    }
    return node;
  }

  /** Makes a neighbour confirm that it stores the same records as the node. */
  private static void confirmInSync(TestGossip node, int peer) {
    for (var effect : node.tick()) {
      if (effect instanceof GossipStateMachine.Send(_, GossipMessage.Summary summary)) {
        var agreed = new GossipMessage.SummaryMatched(summary.digest(), false);
        node.receive(TestGossip.peer(peer), agreed);
      }
    }
  }

  private NeighbourInfo neighbours(RecordSubjectId id) {
    return Objects.requireNonNull(neighbours.get(id));
  }

  private long countCloudNodes(Collection<RecordSubjectId> receivers) {
    return receivers.stream().filter(id -> neighbours(id).isConnectorOrAuthority()).count();
  }

  private Map<String, Long> sites(Collection<RecordSubjectId> receivers) {
    var sites = new HashMap<String, Long>();
    receivers.forEach(id -> sites.merge(neighbours(id).site(), 1L, Long::sum));
    return sites;
  }
}
