// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.testkit.TestRunSettings;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates whole fabrics under faults, with seeds derived from the seed of the test run. */
@Tag("search")
class FreshSeedsIT {
  /** The number of seeds. {@code ./selvedge simulate chaos} runs longer searches. */
  private static final int SEED_COUNT = Integer.getInteger("selvedge.sim.fresh", 40);

  @Test
  void violatesNoInvariantWithFreshSeeds() throws IOException {
    long from = 1_000_000L + TestRunSettings.seed();
    SimulationIT.print("fresh seeds from " + from);
    var sweep = new MultiSeedSimulation(from, from + SEED_COUNT - 1, SimulationIT::print);
    SimulationIT.assertNoViolation(sweep.run());
    SimulationIT.print(sweep.summary());
  }
}
