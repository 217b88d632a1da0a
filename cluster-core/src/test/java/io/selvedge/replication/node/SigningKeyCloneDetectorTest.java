// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordVersion;
import io.selvedge.replication.node.SigningKeyCloneDetector.Action;
import io.selvedge.replication.node.SigningKeyCloneDetector.Report;
import io.selvedge.replication.node.SigningKeyCloneDetector.Republish;
import io.selvedge.replication.node.SigningKeyCloneDetector.Wait;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SigningKeyCloneDetectorTest {
  private static final RecordVersion SEEN = new RecordVersion(1, 40);

  private final SigningKeyCloneDetector guard = new SigningKeyCloneDetector();

  @Test
  void republishesOnceAboveHighestSeenVersion() {
    guard.seen(SEEN);
    guard.seen(new RecordVersion(1, 7));
    guard.seen(new RecordVersion(1, 90));
    assertThat(actions(20)).containsExactly(new Republish(new RecordVersion(1, 90)));
  }

  @Test
  void pausesPublishingAfterThreeConflictsAndRecoversWhenTheyEnd() {
    var actions = new ArrayList<Action>();
    for (int i = 0; i < 50; i++) {
      guard.seen(SEEN);
      actions.addAll(actions(1));
    }
    var republish = new Republish(SEEN);
    assertThat(actions).containsExactly(republish, republish, republish, new Report(true));
    assertThat(guard.isDuplicateDetected()).isTrue();

    assertThat(actions(SigningKeyCloneDetector.PAUSE_TICKS)).containsExactly(republish);
    assertThat(guard.isDuplicateDetected()).isFalse();
    assertThat(actions(2 * SigningKeyCloneDetector.PAUSE_TICKS)).containsExactly(new Report(false));
  }

  @Test
  void doublesDelayAfterEachConflict() {
    var delays = new ArrayList<Integer>();
    for (int round = 0; round < 3; round++) {
      guard.seen(SEEN);
      int ticks = 1;
      while (guard.tick() instanceof Wait) {
        ticks++;
      }
      delays.add(ticks);
    }
    assertThat(delays).containsExactly(2, 4, 8);
  }

  @Test
  void resetsAttemptsAfterPeriodWithoutConflict() {
    for (int round = 0; round < 10; round++) {
      guard.seen(SEEN);
      assertThat(actions(SigningKeyCloneDetector.RESET_TICKS + 1))
          .containsExactly(new Republish(SEEN));
    }
  }

  private List<Action> actions(int ticks) {
    var actions = new ArrayList<Action>();
    for (int i = 0; i < ticks; i++) {
      var action = guard.tick();
      if (!(action instanceof Wait)) {
        actions.add(action);
      }
    }
    return actions;
  }
}
