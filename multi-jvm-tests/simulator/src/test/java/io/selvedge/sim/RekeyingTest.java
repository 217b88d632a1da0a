// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.check.Invariants;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.world.CodeUnderTest;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.Trace;
import io.selvedge.sim.world.World;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that rekeying, which happens hourly for every tunnel, does not change any route.
 */
class RekeyingTest {
    private static final long CALM = 30_000;
    private static final long END = 60_000;

    private final World world =
            new World(
                    BrokenCodeTest.world(
                                    IntStream.range(0, 8)
                                            .mapToObj(i ->
                                                    new ScenarioEvent.Rekeys(
                                                            CALM + 1 + 1_700L * i,
                                                            i / 2,
                                                            i % 2 == 0))
                                            .toArray(ScenarioEvent[]::new))
                            .until(END),
                    CodeUnderTest.SHIPPED,
                    new Trace(0));

    @Test
    void noPathChanges() {
        world.witness(new Invariants(world));
        new ScenarioRunner(world).begin();
        while (world.step(CALM)) {
            // run until the tunnels are established
        }
        var before = paths();
        assertThat(before).anyMatch(route -> route.contains("ipsec1"));

        while (world.step(END)) {
            assertThat(paths()).as("routes at %d ms", world.timeline().now()).isEqualTo(before);
        }
    }

    private List<String> paths() {
        return world.nodes().stream()
                .flatMap(node -> node.machine().paths().standing().stream())
                .map(route -> route.key())
                .toList();
    }
}
