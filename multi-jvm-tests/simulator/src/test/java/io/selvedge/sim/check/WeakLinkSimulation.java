// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.link.LinkProfile;
import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioNode;
import io.selvedge.sim.scenario.ScenarioSiteSpec;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.EventTrace;
import io.selvedge.sim.world.PacketVerdict;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates a site with two edges whose link suddenly becomes slow, and a public edge. */
@Tag("simulator")
class WeakLinkSimulation {
  private static final long SHAPED_AT = 30_000;

  @ParameterizedTest
  @ValueSource(strings = {"4g", "satellite", "delay=700ms loss=2%"})
  void keepsDirectPaths(String profile) {
    var scenario =
        new SimulationScenario(
            1,
            List.of(
                new ScenarioSiteSpec(0, false),
                new ScenarioSiteSpec(60_000, true),
                new ScenarioSiteSpec(0, false)),
            List.of(
                new ScenarioNode(0, true, 0),
                new ScenarioNode(1, false, 0),
                new ScenarioNode(1, false, 0),
                new ScenarioNode(2, true, 0)),
            List.of(new TreeSet<>(List.of(1, 2, 3))),
            LinkFaults.NONE,
            List.of(new ScenarioEvent.SiteShaped(SHAPED_AT, 1, LinkProfile.parse(profile))),
            0,
            0);
    var world = new SimulatedFabric(scenario, BugInjectionHooks.PRODUCTION, new EventTrace(0));
    var packets = new PacketInvariants(world);
    new ScenarioRunner(world).schedule();

    for (long now = SHAPED_AT; now < SHAPED_AT + 180_000; now += 200) {
      while (world.step(now)) {
        // Each iteration runs one event.
      }
      for (int peer : List.of(0, 2, 3)) {
        assertThat(world.packetTracer().send(1, packets.packet(1, peer)))
            .as("packet to node %d at %d ms", peer, now)
            .isEqualTo(new PacketVerdict.Delivered(true));
      }
    }
  }
}
