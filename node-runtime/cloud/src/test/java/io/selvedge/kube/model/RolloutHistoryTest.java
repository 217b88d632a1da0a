// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import java.util.ArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the events that a sequence of rounds adds to the history. */
class RolloutHistoryTest {
  /** Each round is a release and the first letter of its phase. Release a has finished before. */
  @ParameterizedTest
  @CsvSource({
    "aC aU aC, ''",
    "bU bU bC bC, STARTED FINISHED",
    "bU bS bS bU bC, STARTED STOPPED RESUMED FINISHED",
    "bU bS aU aU aC, STARTED STOPPED ROLLED_BACK FINISHED",
    "bU bS cU cS aU, STARTED STOPPED STARTED STOPPED ROLLED_BACK",
    "bU bC aU aC bU, STARTED FINISHED ROLLED_BACK FINISHED STARTED",
    "bU bS aU cU aU, STARTED STOPPED ROLLED_BACK STARTED ROLLED_BACK"
  })
  void recordsEachChangeOnce(String rounds, String expected) {
    var stored =
        RolloutHistory.parse("")
            .after("a", RolloutPhase.UPDATING)
            .after("a", RolloutPhase.COMPLETE)
            .text();
    var events = new ArrayList<String>();
    for (var round : rounds.split(" ", -1)) {
      var before = RolloutHistory.parse(stored);
      var phase = RolloutPhase.UPDATING;
      if (!round.endsWith("U")) {
        phase = round.endsWith("S") ? RolloutPhase.STOPPED : RolloutPhase.COMPLETE;
      }
      var after = before.after(round.substring(0, 1), phase);
      if (!after.equals(before)) {
        events.add(after.stage().name());
      }
      stored = after.text();
    }

    assertThat(String.join(" ", events)).isEqualTo(expected);
  }
}
