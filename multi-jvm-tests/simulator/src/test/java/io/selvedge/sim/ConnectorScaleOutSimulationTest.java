// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.ike.SimIkeSa;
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
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests four connectors with edges whose NATs make all their traffic use the connectors. */
@Tag("integration")
class ConnectorScaleOutSimulationTest {
  private static final List<Integer> CONNECTORS = List.of(0, 1, 2, 3);
  private static final List<Integer> EDGES = IntStream.range(4, 12).boxed().toList();

  @SuppressWarnings("NullAway.Init") // start() sets it
  private SimulatedFabric world;

  @Test
  void addingAndDrainingConnectorMovesOnlyItsEdgesWithoutLoss() {
    start(
        new ScenarioEvent.ConnectorDrained(0, 3, true),
        new ScenarioEvent.ConnectorDrained(40_000, 3, false),
        new ScenarioEvent.ConnectorDrained(80_000, 3, true));
    assertThat(world.scenario().isFaultFree()).as("every event checks connectivity").isTrue();

    var before = tunnelsAt(39_000);
    assertThat(before.values()).allMatch(used -> used.size() == 2 && !used.contains(3));
    var added = tunnelsAt(79_000);
    assertThat(added.values())
        .allMatch(used -> used.size() == 2)
        .anyMatch(used -> used.contains(3));
    added.forEach((edge, used) ->
        assertThat(before.get(edge)).containsAll(used.stream().filter(each -> each != 3).toList()));
    assertThat(tunnelsAt(120_000)).isEqualTo(before);
  }

  @Test
  void edgeReplacesOneOrBothConnectorsAndReturns() {
    start(
        new ScenarioEvent.NodeIsolated(30_000, 1),
        new ScenarioEvent.NodeIsolated(30_000, 3),
        new ScenarioEvent.NodeReconnected(200_000, 1),
        new ScenarioEvent.NodeReconnected(200_000, 3));
    var before = tunnelsAt(29_000);
    assertThat(before.values()).contains(Set.of(1, 3));

    runUntil(60_000);
    assertEdgesReachEachOther();
    assertThat(tunnelsAt(199_000).values()).containsOnly(Set.of(0, 2));
    assertThat(tunnelsAt(270_000)).isEqualTo(before);
  }

  @Test
  void edgeThatMissedDrainAndRemovalOfItsConnectorsFindsOthers() {
    var events = new ArrayList<ScenarioEvent>();
    EDGES.forEach(edge -> events.add(new ScenarioEvent.NodeIsolated(30_000, edge)));
    for (int connector : List.of(1, 3)) {
      events.add(new ScenarioEvent.ConnectorDrained(35_000, connector, true));
      events.add(new ScenarioEvent.NodeIsolated(40_000, connector));
    }
    EDGES.forEach(edge -> events.add(new ScenarioEvent.NodeReconnected(100_000, edge)));
    start(events.toArray(ScenarioEvent[]::new));

    assertThat(tunnelsAt(160_000).values()).containsOnly(Set.of(0, 2));
  }

  @Test
  void earlierOutagesDoNotDelayTheRepairOfATunnelBetweenConnectors() {
    assertThat(List.of(millisToRepairAfter(0), millisToRepairAfter(10)))
        .allMatch(millis -> millis < 5_000);
  }

  /** Returns the time for which a connector that loses its SAs is unreachable from another one. */
  private long millisToRepairAfter(int outages) {
    var events = new ArrayList<ScenarioEvent>();
    for (int i = 1; i <= outages; i++) {
      events.add(new ScenarioEvent.LinkCut(22_000L * i, 0, 1, true));
      events.add(new ScenarioEvent.LinkRestored(22_000L * i + 14_000, 0, 1, true));
    }
    long lostAt = 250_000;
    events.add(new ScenarioEvent.DaemonRestarted(lostAt, 1, false));
    start(events.toArray(ScenarioEvent[]::new));
    for (long at = 20_000; ; at += 200) {
      runUntil(at);
      if ((send(0, 1) instanceof PacketVerdict.Delivered && at > lostAt) || at > lostAt + 45_000) {
        return at - lostAt;
      }
    }
  }

  private void start(ScenarioEvent... events) {
    var sites = new ArrayList<>(List.of(new ScenarioSiteSpec(0, false)));
    var nodes = new ArrayList<ScenarioNode>();
    CONNECTORS.forEach(_ -> nodes.add(new ScenarioNode(0, true, 0)));
    for (int edge : EDGES) {
      nodes.add(new ScenarioNode(sites.size(), false, 100L * edge));
      sites.add(new ScenarioSiteSpec(60_001, true));
    }
    var scenario =
        new SimulationScenario(
            1,
            sites,
            nodes,
            List.of(new TreeSet<>(EDGES)),
            LinkFaults.NONE,
            List.of(events),
            300_000,
            0);
    world = new SimulatedFabric(scenario, BugInjectionHooks.PRODUCTION, new EventTrace(0));
    world.observer(new SafetyInvariants(world));
    var runner = new ScenarioRunner(world);
    runner.schedule();
    // Pods use all pairs, so that the edges of this large Community stay connected.
    for (long at : List.of(10_000L, 15_000L)) {
      for (int from : EDGES) {
        EDGES.stream()
            .filter(to -> to != from)
            .forEach(to -> runner.schedule(new ScenarioEvent.PodPacketSent(at, from, to)));
      }
    }
  }

  /** Returns the connectors to which each edge has a tunnel, and checks its connectivity. */
  private Map<Integer, Set<Integer>> tunnelsAt(long millis) {
    runUntil(millis);
    assertEdgesReachEachOther();
    var tunnels = new TreeMap<Integer, Set<Integer>>();
    for (int edge : EDGES) {
      tunnels.put(
          edge,
          world.nodes().get(edge).host().relay().sas().stream()
              .filter(SimIkeSa::isUsable)
              .map(sa -> Integer.valueOf(sa.connection().remoteId().substring(1)))
              .collect(Collectors.toSet()));
    }
    return tunnels;
  }

  private void assertEdgesReachEachOther() {

    for (int from : EDGES) {
      for (int to :
          Stream.concat(Stream.of(0, 2), EDGES.stream()).filter(each -> each != from).toList()) {
        assertThat(List.of(send(from, to), send(to, from)))
            .as("between %d and %d at %d ms", from, to, world.timeline().now())
            .allMatch(PacketVerdict.Delivered.class::isInstance);
      }
    }
  }

  private PacketVerdict send(int from, int to) {
    var pods = world.scenario().podCidr(0);
    var packet =
        new OverlayPacket(
            pods.block(24, from).gateway(),
            pods.block(24, to).gateway(),
            OverlayPacket.Kind.POD,
            84,
            null);
    return world.packetTracer().send(from, packet);
  }

  private void runUntil(long millis) {
    while (world.step(millis)) {
      // each step advances the simulation
    }
  }
}
