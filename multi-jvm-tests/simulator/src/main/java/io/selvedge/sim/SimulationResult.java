// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.sim.scenario.SimulationScenario;
import java.util.List;

/** The result of simulating one scenario: either it passed, or an invariant was violated. */
public sealed interface SimulationResult {
  SimulationScenario scenario();

  /**
   * A simulation run in which no invariant was violated.
   *
   * @param events the number of simulated events
   * @param dnsAnswers the number of DNS answers that were checked
   * @param convergedMillis the time from the end of the faults until all nodes had replicated the
   *     same records
   */
  record Passed(SimulationScenario scenario, long events, long dnsAnswers, long convergedMillis)
      implements SimulationResult {}

  /**
   * A simulation run that stopped at an invariant violation.
   *
   * @param at the virtual time of the violation, in milliseconds
   * @param trace the last events before the violation; empty unless tracing was enabled
   */
  record Failed(
      SimulationScenario scenario,
      String invariant,
      String explanation,
      long at,
      List<String> trace)
      implements SimulationResult {
    public Failed {
      trace = List.copyOf(trace);
    }
  }
}
