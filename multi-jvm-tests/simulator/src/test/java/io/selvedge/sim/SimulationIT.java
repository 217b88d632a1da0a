// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.testkit.TestRunSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates whole fabrics under faults, with fixed seeds and with seeds that have failed in the
 * past.
 */
@Tag("simulator")
class SimulationIT {
  /** The number of fixed seeds. */
  private static final int FIXED_SEED_COUNT =
      Integer.getInteger("selvedge.sim.fixed", TestRunSettings.isFull() ? 300 : 20);

  /** The number of simulations without faults. */
  private static final int FAULT_FREE_SEED_COUNT =
      Integer.getInteger("selvedge.sim.calm", TestRunSettings.isFull() ? 30 : 3);

  /**
   * The maximum 99th percentile of the time from the last healed fault until all replicas agree,
   * including simulations with up to 30% packet loss. It allows for three polls of a connector,
   * which an edge sends every four seconds.
   */
  private static final double MAX_CONVERGENCE_P99_SECONDS = 12;

  private static final int SHRINK_RUNS = 200;

  @Test
  void violatesNoInvariantWithRegressionSeeds() throws IOException {
    for (long seed : regressions()) {
      if (Simulation.of(seed) instanceof SimulationResult.Failed failed) {
        assertNoViolation(failed);
      }
    }
  }

  @Test
  void violatesNoInvariantWithFixedSeeds() throws IOException {
    var sweep = new MultiSeedSimulation(1, FIXED_SEED_COUNT, SimulationIT::print);
    assertNoViolation(sweep.run());
    assertThat(sweep.passed()).isEqualTo(FIXED_SEED_COUNT);
    assertThat(sweep.convergenceTimes().p99Seconds())
        .isLessThanOrEqualTo(MAX_CONVERGENCE_P99_SECONDS);
  }

  @Test
  void losesNoConnectionWithoutFaults() throws IOException {
    for (long seed = 1; seed <= FAULT_FREE_SEED_COUNT; seed++) {
      if (Simulation.run(ScenarioGenerator.faultFree(seed), BugInjectionHooks.PRODUCTION, 0)
          instanceof SimulationResult.Failed failed) {
        assertNoViolation(failed);
      }
    }
  }

  @Test
  void connectsEdgesThroughRestrictedNetworks() throws IOException {
    assertNoViolation(
        new MultiSeedSimulation(
                ScenarioGenerator::restrictedNetworks,
                1,
                FIXED_SEED_COUNT / 2,
                SimulationIT::print,
                () -> false)
            .run());
  }

  @Test
  void sameSeedProducesSameOutcome() {
    for (long seed = 1; seed <= (TestRunSettings.isFull() ? 3 : 1); seed++) {
      assertThat(Simulation.of(seed)).isEqualTo(Simulation.of(seed));
    }
  }

  /**
   * Fails the test if the simulation violated an invariant. Shrinks the scenario first, and writes
   * the full report to the failure message and to a file.
   */
  static void assertNoViolation(SimulationResult.@Nullable Failed failed) throws IOException {
    if (failed == null) {
      return;
    }
    long seed = failed.scenario().seed();
    print("seed " + seed + " violated the invariant: " + failed.invariant());
    var shrunk =
        ScenarioShrinker.shrink(failed, BugInjectionHooks.PRODUCTION, SHRINK_RUNS, _ -> {});
    var report = ViolationFormatter.of(shrunk, seed, BugInjectionHooks.PRODUCTION);
    var target = Files.createDirectories(Path.of("target"));
    Files.write(target.resolve("chaos-" + seed + ".md"), report);
    throw new AssertionError(String.join("\n", report));
  }

  @SuppressWarnings("SystemOut") // prints immediately, so that the seeds are known even if the
  // run is killed
  static void print(String progress) {
    System.out.println(progress);
  }

  private static List<Long> regressions() throws IOException {
    try (var in =
        Objects.requireNonNull(SimulationIT.class.getResourceAsStream("regressions.txt"))) {
      var seeds = new ArrayList<Long>();
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .forEach(line -> seeds.add(Long.parseLong(line.split("\\s+", 2)[0])));
      return seeds;
    }
  }
}
