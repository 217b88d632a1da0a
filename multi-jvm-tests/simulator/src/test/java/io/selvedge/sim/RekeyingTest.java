// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.EventTrace;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that rekeying, which happens hourly for every tunnel, does not change any route. */
class RekeyingTest {
  private static final long STABLE_AT_MILLIS = 30_000;
  private static final long END_MILLIS = 60_000;

  private final SimulatedFabric world =
      new SimulatedFabric(
          BrokenCodeTest.smallScenario(
                  IntStream.range(0, 8)
                      .mapToObj(i ->
                          new ScenarioEvent.ChildSasRekeyed(
                              STABLE_AT_MILLIS + 1 + 1_700L * i, i / 2, i % 2 == 0))
                      .toArray(ScenarioEvent[]::new))
              .until(END_MILLIS),
          BugInjectionHooks.PRODUCTION,
          new EventTrace(0));

  @Test
  void keepsAllPathsDuringRekeying() {
    world.observer(new SafetyInvariants(world));
    new ScenarioRunner(world).schedule();
    while (world.step(STABLE_AT_MILLIS)) {
      // run until the tunnels are established
    }
    var before = paths();
    assertThat(before).anyMatch(route -> route.contains("ipsec1"));

    while (world.step(END_MILLIS)) {
      assertThat(paths()).as("routes at %d ms", world.timeline().now()).isEqualTo(before);
    }
  }

  private List<String> paths() {
    return world.nodes().stream()
        .flatMap(node -> node.host().paths().installed().stream())
        .map(route -> route.key())
        .toList();
  }
}
