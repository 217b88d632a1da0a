// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.paths.select.DirectOrRelayStateMachine.Inputs;
import io.selvedge.paths.select.DirectOrRelayStateMachine.State;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the transitions between the states of a path. */
class DirectOrRelayStateMachineTest {
  /** Each row lists the inputs that are true. The first state is entered at time 0. */
  @ParameterizedTest(name = "{0} with [{1}] and {2} replies at {3} ms -> {4}")
  @CsvSource(
      textBlock =
          """
          NO_TUNNEL, relay,                                    0, 1,     NO_TUNNEL
          NO_TUNNEL, tunnel planned relay,                     0, 1,     PROBING
          PROBING,   relay,                                    0, 1,     NO_TUNNEL
          PROBING,   tunnel planned relay,                     1, 1,     PROBING
          PROBING,   tunnel planned,                           1, 1,     PROBING
          PROBING,   tunnel planned relay unresponsive,        0, 1,     PROBING
          PROBING,   tunnel planned relay,                     2, 1,     DIRECT
          PROBING,   tunnel relay,                             2, 1,     PROBING
          PROBING,   tunnel,                                   2, 1,     PARTIAL
          DIRECT,    tunnel routed planned relay,              2, 1,     DIRECT
          DIRECT,    tunnel routed planned relay,              0, 1,     RETAINED
          DIRECT,    tunnel routed relay,                      2, 1,     RETAINED
          DIRECT,    tunnel routed,                            2, 1,     PARTIAL
          DIRECT,    tunnel routed planned relay unresponsive, 2, 1,     HOLD_DOWN
          DIRECT,    routed relay,                             0, 1,     NO_TUNNEL
          RETAINED,  tunnel routed planned,                    0, 99999, RETAINED
          RETAINED,  tunnel routed planned relay,              2, 1,     DIRECT
          RETAINED,  tunnel routed,                            2, 1,     PARTIAL
          RETAINED,  tunnel routed relay unresponsive,         0, 1,     HOLD_DOWN
          RETAINED,  routed relay,                             0, 1,     NO_TUNNEL
          PARTIAL,   tunnel routed planned,                    2, 1,     DIRECT
          PARTIAL,   tunnel routed relay,                      2, 1,     RETAINED
          PARTIAL,   tunnel routed relay unresponsive,         0, 1,     HOLD_DOWN
          PARTIAL,   routed,                                   0, 1,     NO_TUNNEL
          HOLD_DOWN, tunnel planned relay,                     9, 59999, HOLD_DOWN
          HOLD_DOWN, tunnel planned relay,                    10, 1,     DIRECT
          HOLD_DOWN, tunnel,                                  10, 1,     PARTIAL
          HOLD_DOWN, tunnel planned relay,                     1, 60000, PROBING
          HOLD_DOWN, tunnel planned relay,                     2, 60000, DIRECT
          HOLD_DOWN, relay,                                    0, 1,     NO_TUNNEL
          # The kernel's routes contradict the state.
          NO_TUNNEL, tunnel routed planned relay,              0, 1,     RETAINED
          DIRECT,    tunnel planned relay,                     0, 1,     PROBING
          # The hold-down time continues in the other states.
          HOLD_DOWN NO_TUNNEL, tunnel planned relay,           2, 1,     HOLD_DOWN
          HOLD_DOWN DIRECT,    tunnel routed planned relay,    2, 1,     RETAINED
          """)
  void makesTransition(String history, String flags, long replies, long now, State expected) {
    var stateMachine = new DirectOrRelayStateMachine();
    for (var name : words(history)) {
      var state = State.valueOf(name);
      assertThat(stateMachine.step(inputsLeadingTo(state), 0)).isEqualTo(state);
    }
    assertThat(stateMachine.step(inputs(flags, replies), now)).isEqualTo(expected);
  }

  private static Inputs inputsLeadingTo(State state) {
    return switch (state) {
      case NO_TUNNEL -> inputs("relay", 0);
      case PROBING -> inputs("tunnel relay", 0);
      case HOLD_DOWN -> inputs("tunnel routed relay unresponsive", 0);
      case DIRECT -> inputs("tunnel planned relay", 10);
      case RETAINED -> inputs("tunnel routed relay", 0);
      case PARTIAL -> inputs("tunnel", 10);
    };
  }

  private static Inputs inputs(String flags, long replies) {
    var set = words(flags);
    return new Inputs(
        set.contains("tunnel"),
        set.contains("routed"),
        set.contains("unresponsive"),
        replies,
        set.contains("planned"),
        set.contains("relay"));
  }

  private static List<String> words(String text) {
    return List.of(text.split(" ", -1));
  }
}
