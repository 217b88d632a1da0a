// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.ike.OverlayPacket;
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
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that tunnels recover within ten seconds after a NAT has assigned new ports. */
@Tag("integration")
class NatPortChangeSimulationTest {
  /** A time shortly after a regular STUN request, so that the next one comes too late. */
  private static final long CHANGE = 26_000;

  enum Nat {
    NONE(0, false),
    OPEN(60_000, false),
    STRICT(60_000, true),
    SYMMETRIC(60_001, true);

    private final long timeoutMillis;
    private final boolean strict;

    Nat(long timeoutMillis, boolean strict) {
      this.timeoutMillis = timeoutMillis;
      this.strict = strict;
    }

    ScenarioSiteSpec site() {
      return new ScenarioSiteSpec(timeoutMillis, strict);
    }
  }

  /** Each edge is once the initiator. Without the cloud, no edge can learn a new mapping. */
  @ParameterizedTest
  @CsvSource({
    "STRICT, NONE, 1, true",
    "STRICT, NONE, 1, false",
    "STRICT, STRICT, 1, true",
    "STRICT, STRICT, 2, true",
    "SYMMETRIC, OPEN, 1, true",
    "SYMMETRIC, OPEN, 1, false",
    "OPEN, OPEN, 1, true",
    "OPEN, OPEN, 2, true",
    "OPEN, OPEN, 1, false",
    "OPEN, OPEN, 2, false"
  })
  void directTunnelRecovers(Nat first, Nat second, int changed, boolean cloud) {
    var events = new ArrayList<ScenarioEvent>(List.of(new ScenarioEvent.NatReset(CHANGE, changed)));
    if (!cloud) {
      events.add(new ScenarioEvent.NodeCrashed(CHANGE - 1_000, 0, 1, true));
    }
    var scenario =
        new SimulationScenario(
            1,
            List.of(Nat.NONE.site(), first.site(), second.site()),
            List.of(
                new ScenarioNode(0, true, 0),
                new ScenarioNode(1, false, 100),
                new ScenarioNode(2, second == Nat.NONE, 100)),
            List.of(new TreeSet<>(List.of(1, 2))),
            LinkFaults.NONE,
            events,
            0,
            0);
    var world = new SimulatedFabric(scenario, BugInjectionHooks.PRODUCTION, new EventTrace(0));
    world.underlay().useStickyPorts();
    world.observer(new SafetyInvariants(world));
    new ScenarioRunner(world).schedule();

    var failures = new ArrayList<Long>();
    for (long now = CHANGE - 2_000; now < CHANGE + 50_000; now += 200) {
      while (world.step(now)) {
        // Each iteration runs one event.
      }
      world.packetTracer().probe(1, pod(world, 1), pod(world, 2), OverlayPacket.Kind.ECHO, true);
      var verdicts = List.of(send(world, 1, 2), send(world, 2, 1));
      if (!verdicts.stream().allMatch(new PacketVerdict.Delivered(true)::equals)
          || (cloud && !(send(world, 0, changed) instanceof PacketVerdict.Delivered))) {
        failures.add(now - CHANGE);
      }
    }

    assertThat(failures).isNotEmpty().allMatch(at -> at >= 0 && at < 10_000);
  }

  private static IpAddress pod(SimulatedFabric world, int node) {
    return world.nodes().get(node).podCidr().gateway();
  }

  private static PacketVerdict send(SimulatedFabric world, int from, int to) {
    return world
        .packetTracer()
        .send(
            from,
            new OverlayPacket(pod(world, from), pod(world, to), OverlayPacket.Kind.POD, 100, null));
  }
}
