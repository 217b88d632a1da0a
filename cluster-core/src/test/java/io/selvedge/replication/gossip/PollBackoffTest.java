// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests that unresponsive neighbours are polled less and less often. */
class PollBackoffTest {
  private static final NeighbourInfo NEAR = new NeighbourInfo("s1", GossipRateLimitTier.EDGE);
  private static final Bytes ANY = Bytes.ofLongs(1, 1);

  private final TestGossip node =
      new TestGossip(
          ReplicationSubscriptions.of(List.of(TestGossip.FABRIC)), GossipSettings.DEFAULT, 1);

  @Test
  void pollsUnresponsiveNeighbourLessOften() {
    node.addNeighbour(1, NEAR);
    node.addNeighbour(2, NEAR);

    var counts = countPolls(200, TestGossip.peer(1));

    assertThat(counts.get(TestGossip.peer(2))).as("every 2 s for a minute").isBetween(28, 36);
    assertThat(countPolls(600, TestGossip.peer(1)).get(TestGossip.peer(2)))
        .as("then every minute")
        .isBetween(4, 6);
    assertThat(counts.get(TestGossip.peer(1))).isGreaterThan(180);
  }

  @Test
  void keepsPollingEverySecondWhenAllAreUnresponsive() {
    node.addNeighbour(1, NEAR);
    node.addNeighbour(2, NEAR);

    assertThat(countPolls(100, null).values().stream().mapToInt(each -> each).sum())
        .isGreaterThanOrEqualTo(50);
  }

  @Test
  void resetsBackoffOnAnyMessage() {
    node.addNeighbour(1, NEAR);
    node.addNeighbour(2, NEAR);
    countPolls(100, TestGossip.peer(1));
    assertThat(wasRecentlySeenAt(50)).isFalse();

    node.receive(TestGossip.peer(2), new GossipMessage.SummaryMatched(ANY, false));

    assertThat(wasRecentlySeenAt(50)).isTrue();
    assertThat(wasRecentlySeenAt(58)).isFalse();
    assertThat(countPolls(6, TestGossip.peer(1)).getOrDefault(TestGossip.peer(2), 0)).isPositive();
  }

  @Test
  void repeatsUnansweredPollOfConnectorAfterBecomingIdle() {
    node.addNeighbour(1, new NeighbourInfo("cloud", GossipRateLimitTier.CONNECTOR));
    for (int i = 0; i < GossipNeighbours.IDLE_AFTER_TICKS - 12; i++) {
      for (var effect : node.tick()) {
        if (effect instanceof GossipStateMachine.Send(var to, GossipMessage.Summary summary)) {
          node.receive(to, new GossipMessage.SummaryMatched(summary.digest(), false));
        }
      }
    }
    assertThat(countPolls(16, null)).containsKey(TestGossip.peer(1));

    assertThat(countPolls(10, null)).containsKey(TestGossip.peer(1));
  }

  private boolean wasRecentlySeenAt(long second) {
    var now = Instant.ofEpochSecond(second);
    return node.gossip.wasSeenWithin(Duration.ofSeconds(5), TestGossip.peer(2), now);
  }

  @Test
  void pollsNeighbourImmediatelyWhenReachableAgain() {
    node.addNeighbour(1, NEAR);
    node.addNeighbour(2, NEAR);
    countPolls(100, TestGossip.peer(1));

    node.on(
        new GossipStateMachine.NeighboursChanged(
            "s0", GossipRateLimitTier.EDGE, new TreeMap<>(Map.of(TestGossip.peer(1), NEAR))));

    assertThat(TestGossip.polled(node.addNeighbour(2, NEAR))).containsExactly(TestGossip.peer(2));
  }

  private Map<RecordSubjectId, Integer> countPolls(
      int ticks, @Nullable RecordSubjectId responsive) {
    var counts = new HashMap<RecordSubjectId, Integer>();
    for (int i = 0; i < ticks; i++) {
      for (var polled : TestGossip.polled(node.tick())) {
        counts.merge(polled, 1, Integer::sum);
        if (polled.equals(responsive)) {
          node.receive(polled, new GossipMessage.SummaryMatched(ANY, false));
        }
      }
    }
    return counts;
  }
}
