// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that an idle node polls less often until it receives a new record. */
class IdlePollingTest {
  private static final int TICKS = 32;

  private final TestGossip node =
      new TestGossip(
          ReplicationSubscriptions.of(List.of(TestGossip.FABRIC)), GossipSettings.DEFAULT, 1);

  @Test
  void pollsEdgeLessOftenUntilRecordArrives() {
    node.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.EDGE));
    assertThat(polledIn(TICKS)).hasSizeGreaterThanOrEqualTo(TICKS / 2);
    var _ = polledIn(GossipNeighbours.IDLE_AFTER_TICKS);

    assertThat(polledIn(3 * GossipNeighbours.IDLE_POLL_TICKS)).hasSize(3);
    assertThat(node.gossip.isIdle()).isTrue();

    node.push(TestGossip.peer(1), TestGossip.record(1, 1));
    assertThat(node.gossip.isIdle()).isFalse();
    assertThat(polledIn(TICKS)).hasSizeGreaterThanOrEqualTo(TICKS / 2);
  }

  @Test
  void pollsCloudNodeRarelyWhenIdleUntilReplyIsLost() {
    node.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.AUTHORITY));
    var _ = polledIn(2 * GossipNeighbours.IDLE_AFTER_TICKS);

    assertThat(polledIn(400)).as("polls in 200 s").hasSizeBetween(9, 13);

    int unanswered = 0;
    for (int tick = 0; tick < 80; tick++) {
      unanswered +=
          (int) node.tick().stream().filter(GossipStateMachine.Send.class::isInstance).count();
    }
    assertThat(unanswered).as("polls in 40 s").isGreaterThan(8);
  }

  @Test
  void asksOneCloudNodeForPushesAndAnotherWhenItStopsResponding() {
    node.addSubscriber(1, new NeighbourInfo("cloud", GossipRateLimitTier.AUTHORITY));
    node.addSubscriber(2, new NeighbourInfo("cloud", GossipRateLimitTier.CONNECTOR));
    var declines = new HashMap<RecordSubjectId, Boolean>();
    for (int tick = 0; tick < 300; tick++) {
      for (var effect : node.tick()) {
        if (effect instanceof GossipStateMachine.Send(var to, GossipMessage.Summary summary)) {
          declines.put(to, summary.hasCloud());
          if (tick < 200 || to.equals(TestGossip.peer(2))) {
            node.receive(to, new GossipMessage.SummaryMatched(summary.digest(), false));
          }
        }
      }
      if (tick == 199) {
        assertThat(declines).isEqualTo(Map.of(TestGossip.peer(1), false, TestGossip.peer(2), true));
      }
    }
    assertThat(declines).containsEntry(TestGossip.peer(2), false);
  }

  /**
   * Runs the given number of ticks and returns the polled neighbours. Each neighbour replies that
   * it is in sync.
   */
  private List<RecordSubjectId> polledIn(int ticks) {
    var polled = new ArrayList<RecordSubjectId>();
    for (int i = 0; i < ticks; i++) {
      for (var effect : node.tick()) {
        if (effect instanceof GossipStateMachine.Send(var to, GossipMessage.Summary summary)) {
          polled.add(to);
          node.receive(to, new GossipMessage.SummaryMatched(summary.digest(), false));
        }
      }
    }
    return polled;
  }
}
