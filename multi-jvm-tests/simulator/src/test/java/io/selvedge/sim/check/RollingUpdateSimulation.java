// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a rolling update that restarts 50 edges and their connector one at a time, and checks
 * that no ping is lost.
 */
@Tag("slow")
class RollingUpdateSimulation {
  private static final int EDGES = 50;
  private static final int COMMUNITY_SIZE = 5;
  private static final long START_MILLIS = 60_000;
  private static final long PING_MILLIS = 50;
  private static final long DOWNTIME_MILLIS = 3_000;

  private final SimulatedFabric world =
      new SimulatedFabric(scenario(), BugInjectionHooks.PRODUCTION, new EventTrace(0));
  private final PacketInvariants packetInvariants = new PacketInvariants(world);
  private long now = START_MILLIS;
  private int pings;

  @Test
  void losesNoPingDuringRollingUpdate() {
    long startNanos = System.nanoTime();
    new ScenarioRunner(world).schedule();
    runUntil(now);
    for (int node = EDGES; node >= 0; node--) {

      ping(node, DOWNTIME_MILLIS);
      assertThat(world.nodes().get(node).process()).isNull();
      ping(node, DOWNTIME_MILLIS);
    }
    System.out.printf(
        "FIGURE rolling update of %d simulated edges: 0 of %d pings lost,"
            + " in %d s of simulated time and %d s of real time%n",
        EDGES,
        pings,
        (now - START_MILLIS) / 1_000,
        (System.nanoTime() - startNanos) / 1_000_000_000);
  }

  private void ping(int node, long millis) {
    for (long until = now + millis; now < until; now += PING_MILLIS) {
      runUntil(now);
      for (int peer = 0; peer <= EDGES; peer++) {
        if (peer != node
            && (peer == 0 || node == 0 || world.simAuthority().shareCommunity(node, peer))) {
          assertThat(List.of(send(node, peer), send(peer, node)))
              .as("ping between nodes %d and %d at %d ms", node, peer, now)
              .allMatch(PacketVerdict.Delivered.class::isInstance);
          pings++;
        }
      }
    }
  }

  private PacketVerdict send(int from, int to) {
    return world.packetTracer().send(from, packetInvariants.packet(from, to));
  }

  private void runUntil(long millis) {
    while (world.step(millis)) {
      // each step advances the simulation
    }
  }

  /**
   * Returns a scenario with two edges per site behind NAT, so that each Community has both direct
   * and relayed paths.
   */
  private static SimulationScenario scenario() {
    var sites = new ArrayList<>(List.of(new ScenarioSiteSpec(0, false)));
    var members = new ArrayList<>(List.of(new ScenarioNode(0, true, 0)));
    var communities = new ArrayList<SortedSet<Integer>>();
    for (int edge = 0; edge < EDGES; edge++) {
      if (edge % 2 == 0) {
        sites.add(new ScenarioSiteSpec(60_000, true));
      }
      if (edge % COMMUNITY_SIZE == 0) {
        communities.add(new TreeSet<>());
      }
      communities.getLast().add(members.size());
      members.add(new ScenarioNode(sites.size() - 1, false, 100L * edge));
    }
    var events = new ArrayList<ScenarioEvent>();
    for (int node = 0; node <= EDGES; node++) {
      long restartAt = START_MILLIS + 2 * DOWNTIME_MILLIS * (EDGES - node);
      events.addAll(
          List.of(
              new ScenarioEvent.NodeCrashed(restartAt, node, 1, false),
              new ScenarioEvent.NodeStarted(restartAt + DOWNTIME_MILLIS, node)));
    }
    return new SimulationScenario(1, sites, members, communities, LinkFaults.NONE, events, 0, 0);
  }
}
