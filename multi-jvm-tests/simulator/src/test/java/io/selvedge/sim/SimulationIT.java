// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.world.CodeUnderTest;
import io.selvedge.testkit.TestRun;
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

/** Simulates whole fabrics under faults, with fixed seeds and with seeds that once failed. */
@Tag("simulator")
class SimulationIT {
    /** The number of fixed seeds. */
    private static final int FIXED =
            Integer.getInteger("selvedge.sim.fixed", TestRun.isFull() ? 300 : 20);

    /** The number of simulations without faults. */
    private static final int CALM =
            Integer.getInteger("selvedge.sim.calm", TestRun.isFull() ? 30 : 3);

    /**
     * How long after the last heal records may differ, in 99 of 100 worlds, lossy ones included.
     */
    private static final double EQUAL_P99_SECONDS = 10;

    private static final int SHRINK_RUNS = 200;

    @Test
    void everythingHeldForSeedsThatBrokeBefore() throws IOException {
        for (long seed : regressions()) {
            if (Simulation.of(seed) instanceof Outcome.Failed failed) {
                assertNothingBroke(failed);
            }
        }
    }

    @Test
    void everythingHoldsForFixedSeeds() throws IOException {
        var sweep = new Sweep(1, FIXED, SimulationIT::print);
        assertNothingBroke(sweep.run());
        assertThat(sweep.held()).isEqualTo(FIXED);
        assertThat(sweep.equalAfter().p99Seconds()).isLessThanOrEqualTo(EQUAL_P99_SECONDS);
    }

    @Test
    void nobodyLosesAConnectionWhereNothingGoesWrong() throws IOException {
        for (long seed = 1; seed <= CALM; seed++) {
            if (Simulation.run(ScenarioGenerator.calm(seed), CodeUnderTest.SHIPPED, 0)
                    instanceof Outcome.Failed failed) {
                assertNothingBroke(failed);
            }
        }
    }

    @Test
    void equalSeedsAreEqualWorlds() {
        for (long seed = 1; seed <= 3; seed++) {
            assertThat(Simulation.of(seed)).isEqualTo(Simulation.of(seed));
        }
    }

    /** Tells what broke in full, made short first; the same goes to a file. */
    static void assertNothingBroke(Outcome.@Nullable Failed failed) throws IOException {
        if (failed == null) {
            return;
        }
        long seed = failed.scenario().seed();
        print("seed " + seed + " broke: " + failed.invariant());
        var shrunk = Shrinker.shrink(failed, CodeUnderTest.SHIPPED, SHRINK_RUNS, _ -> {});
        var report = BreakReport.of(shrunk, seed, CodeUnderTest.SHIPPED);
        var target = Files.createDirectories(Path.of("target"));
        Files.write(target.resolve("chaos-" + seed + ".md"), report);
        throw new AssertionError(String.join("\n", report));
    }

    @SuppressWarnings("SystemOut") // a run that is killed has said its seeds by then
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
