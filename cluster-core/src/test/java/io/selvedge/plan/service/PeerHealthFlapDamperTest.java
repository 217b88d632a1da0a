// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.liveness.LatencyClassifier;
import io.selvedge.plan.service.FlapDampedLinkState.State;
import io.selvedge.replication.gossip.TestRecords;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the hysteresis of link health and of latency classes. */
class PeerHealthFlapDamperTest {
  private static final RecordSubjectId PEER = TestRecords.node(2);
  private static final IpAddress ADDRESS = TestRecords.address(2);

  private final PeerHealthFlapDamper damping = new PeerHealthFlapDamper();
  private final LatencyClassifier estimator = new LatencyClassifier();
  private long now;

  @Test
  void marksLinkDownImmediatelyAndStableAfterProbation() {
    assertThat(stateAfter(PathHealth.UNKNOWN, 0)).as("at startup").isEqualTo(State.STABLE);
    assertThat(stateAfter(PathHealth.HEALTHY, 1)).isEqualTo(State.STABLE);
    assertThat(stateAfter(PathHealth.DOWN, 1)).isEqualTo(State.INTERRUPTED);
    assertThat(stateAfter(PathHealth.UNKNOWN, damping.due(now) - now))
        .as("unknown health is not a recovery")
        .isEqualTo(State.DOWN);
    assertThat(stateAfter(PathHealth.HEALTHY, 1)).isEqualTo(State.FLAPPING);
    assertThat(stateAfter(PathHealth.HEALTHY, damping.due(now) - now)).isEqualTo(State.STABLE);
    assertThat(damping.due(now)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void reusesLinksUntilOneCanChange() {
    var peer = new RecordSubjectId("plant", "edge");
    var results = Map.of(peer, new PeerHealthFlapDamper.ProbeResult(PathHealth.DOWN, 0));
    damping.probed(results, 0);
    var links = damping.at(0);
    damping.probed(results, 1);

    assertThat(damping.at(PeerHealthFlapDamper.DOWN_DELAY_MILLIS - 1)).isSameAs(links);
    assertThat(damping.at(PeerHealthFlapDamper.DOWN_DELAY_MILLIS).values())
        .extracting(FlapDampedLinkState::state)
        .containsExactly(State.DOWN);
  }

  @Test
  void extendsProbationForFlappingLinkUntilItIsStable() {
    var stable = new ArrayList<Boolean>();
    for (int flap = 0; flap < 8; flap++) {
      stateAfter(PathHealth.HEALTHY, 1_000);
      stable.add(stateAfter(PathHealth.HEALTHY, 5_000) == State.STABLE);
      stateAfter(PathHealth.DOWN, 1);
    }
    assertThat(stable).containsExactly(true, true, true, false, false, false, false, false);
    stateAfter(PathHealth.HEALTHY, 1);
    stateAfter(
        PathHealth.DOWN,
        PeerHealthFlapDamper.PROBATION_MAX_MILLIS + PeerHealthFlapDamper.RESET_MILLIS + 1);
    stateAfter(PathHealth.HEALTHY, 1);
    assertThat(stateAfter(PathHealth.HEALTHY, PeerHealthFlapDamper.PROBATION_MILLIS))
        .isEqualTo(State.STABLE);
  }

  @Test
  void raisesDistanceOnConsecutiveSamplesAndLowersItLater() {
    assertThat(distance(900, 900, 900, 900, 1, 900)).as("spikes").isZero();
    assertThat(distance(100, 120, 400, 110)).isEqualTo(3);
    assertThat(distance(1, 1, 1, 1, 1, 1, 1)).isEqualTo(3);
    now += 60_000;
    assertThat(distance(60, 135, 60, 60, 60, 60, 60, 135, 135, 135, 135, 135))
        .as("at the boundary between two classes")
        .isEqualTo(3);
    assertThat(distance(1, 1, 1, 1, 1)).isZero();
  }

  private State stateAfter(PathHealth health, long elapsedMillis) {
    now += elapsedMillis;
    damping.probed(Map.of(PEER, new PeerHealthFlapDamper.ProbeResult(health, 0)), now);
    return Objects.requireNonNull(damping.at(now).get(PEER)).state();
  }

  private int distance(int... roundTrips) {
    IntStream.of(roundTrips).forEach(millis -> estimator.answered(ADDRESS, millis, now++));
    return estimator.of(ADDRESS);
  }
}
