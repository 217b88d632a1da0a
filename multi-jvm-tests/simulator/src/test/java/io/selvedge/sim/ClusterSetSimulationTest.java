// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.LocalConditions;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.sim.check.ClusterSetLivenessChecks;
import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.ClusterSetScenarioGenerator;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioEvent.AddressChanged;
import io.selvedge.sim.scenario.ScenarioEvent.ClusterApiLost;
import io.selvedge.sim.scenario.ScenarioEvent.ClusterJoined;
import io.selvedge.sim.scenario.ScenarioEvent.ClusterLeft;
import io.selvedge.sim.scenario.ScenarioEvent.ClusterLimitsExceeded;
import io.selvedge.sim.scenario.ScenarioEvent.ClusterRemoved;
import io.selvedge.sim.scenario.ScenarioEvent.CommunityLeft;
import io.selvedge.sim.scenario.ScenarioEvent.GlobalPodsChanged;
import io.selvedge.sim.scenario.ScenarioEvent.NatReset;
import io.selvedge.sim.scenario.ScenarioEvent.NodeCrashed;
import io.selvedge.sim.scenario.ScenarioEvent.NodeStarted;
import io.selvedge.sim.scenario.ScenarioNode;
import io.selvedge.sim.scenario.ScenarioSiteSpec;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.EventTrace;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.PacketVerdict;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a host and two members in the simulator. The safety invariants are checked after every
 * event, and packets and global names at the times that each test states.
 */
@Tag("integration")
class ClusterSetSimulationTest {
  private static final int HOST = 0;
  private static final int HOST_EDGE = 1;
  private static final int FIRST = 2;
  private static final int FIRST_EDGE = 3;
  private static final int SECOND = 4;
  private static final int SECOND_EDGE = 5;

  /** A second connector of the second member, which only some tests have. */
  private static final int STANDBY = 6;

  private static final long READY = 15_000;
  private static final ScenarioSiteSpec PUBLIC = new ScenarioSiteSpec(0, false);
  private static final ScenarioSiteSpec NAT = new ScenarioSiteSpec(60_001, true);

  /** Unlike {@link #NAT}, this NAT is not symmetric, so hole punching works. */
  private static final ScenarioSiteSpec HOME_ROUTER = new ScenarioSiteSpec(60_000, true);

  @Test
  void membersContinueWithoutTheHostAndAfterRestarts() {
    var world =
        start(
            PUBLIC,
            PUBLIC,
            false,
            crash(READY, HOST),
            crash(READY, HOST_EDGE),
            crash(22_000, FIRST),
            crash(22_000, SECOND_EDGE),
            new NodeStarted(24_000, FIRST),
            new NodeStarted(24_000, SECOND_EDGE));
    assertConvergedAt(world, 21_000);
    assertThat(world.nodes().get(HOST).host().isOn()).isFalse();
    assertConvergedAt(world, 45_000);
  }

  @Test
  void edgesWithNatStayConnectedWithoutAnyCloud() {
    var world =
        start(
            scenario(
                List.of(PUBLIC, PUBLIC, PUBLIC, HOME_ROUTER, HOME_ROUTER),
                List.of(0, 3, 4),
                false,
                crash(READY, HOST),
                crash(READY, FIRST),
                crash(READY, SECOND),
                new ScenarioEvent.ChildSasRekeyed(20_000, FIRST_EDGE, true),
                new NodeCrashed(40_000, SECOND_EDGE, 1, false),
                new NodeStarted(42_000, SECOND_EDGE)),
            BugInjectionHooks.PRODUCTION);
    while (world.step(50_000)) {
      for (int edge : List.of(HOST_EDGE, FIRST_EDGE)) {
        assertThat(List.of(send(world, edge, SECOND_EDGE), send(world, SECOND_EDGE, edge)))
            .as("node %d at %d ms", edge, world.timeline().now())
            .containsOnly(new PacketVerdict.Delivered(true));
      }
    }
  }

  @Test
  void edgesFallBackToTheRelayIfOneDirectionFails() {
    for (var pair : List.of(List.of(FIRST_EDGE, SECOND_EDGE), List.of(SECOND_EDGE, FIRST_EDGE))) {
      var cut = new ScenarioEvent.LinkCut(READY + 1, pair.getFirst(), pair.getLast(), false);
      var world = start(PUBLIC, PUBLIC, false, cut);
      assertThat(send(world, FIRST_EDGE, SECOND_EDGE)).isEqualTo(new PacketVerdict.Delivered(true));
      assertConvergedAt(world, READY + 4_000);
    }
  }

  @Test
  void restartOfAllNodeAgentsLosesNoPacket() {
    var events =
        IntStream.rangeClosed(HOST, SECOND_EDGE)
            .boxed()
            .flatMap(node ->
                Stream.of(
                    new NodeCrashed(READY + 1, node, 1, false),
                    new NodeStarted(17_000 + 200L * node, node)));
    var world = start(NAT, NAT, false, events.toArray(ScenarioEvent[]::new));
    boolean allStopped = false;
    while (world.step(25_000)) {
      allStopped |= world.nodes().stream().noneMatch(SimNode::isRunning);
      assertThat(send(world, FIRST_EDGE, SECOND_EDGE))
          .as("at %d ms", world.timeline().now())
          .isInstanceOf(PacketVerdict.Delivered.class);
    }
    assertThat(allStopped).isTrue();
    assertConvergedAt(world, 25_000);
  }

  @Test
  void memberWithNatConnectsDirectlyAndSurvivesNatReset() {
    var world = start(NAT, PUBLIC, false, new NatReset(READY + 1, 1));
    world.underlay().useStickyPorts();
    assertConvergedAt(world, 22_000);
    assertConvergedAt(world, 45_000);
    assertThat(route(world, FIRST, SECOND)).isEqualTo(RemoteClusterRoutes.State.DIRECT);
  }

  @Test
  void edgesWithNatReturnToTheirDirectTunnelAfterNatReset() {
    for (int site : List.of(3, 4)) {
      var sites = List.of(PUBLIC, PUBLIC, PUBLIC, HOME_ROUTER, HOME_ROUTER);
      var world =
          start(
              scenario(sites, List.of(0, 3, 4), false, new NatReset(READY + 1, site)),
              BugInjectionHooks.PRODUCTION);
      world.underlay().useStickyPorts();
      assertConvergedAt(world, READY + 10_000);
      assertThat(
              List.of(send(world, FIRST_EDGE, SECOND_EDGE), send(world, SECOND_EDGE, FIRST_EDGE)))
          .containsOnly(new PacketVerdict.Delivered(true));
    }
  }

  @Test
  void hostRelaysBetweenTwoMembersWithNat() {
    var world = start(NAT, NAT, false, new GlobalPodsChanged(READY + 1, SECOND_EDGE, true));
    assertConvergedAt(world, 18_000);
    assertThat(route(world, FIRST, SECOND)).isEqualTo(RemoteClusterRoutes.State.RELAYED);
  }

  @Test
  void connectorChangesItsAddressWithoutTheHost() {
    var world =
        start(
            PUBLIC,
            PUBLIC,
            true,
            crash(READY, HOST),
            crash(READY, HOST_EDGE),
            new AddressChanged(17_000, STANDBY),
            crash(35_000, SECOND));
    assertConvergedAt(world, 45_000);
    assertThat(route(world, STANDBY, FIRST)).isEqualTo(RemoteClusterRoutes.State.DIRECT);
  }

  @Test
  void eitherConnectorReplacesTheOther() {
    for (int failed : List.of(SECOND, STANDBY)) {
      var world = start(NAT, PUBLIC, true, crash(READY, failed));
      assertConvergedAt(world, 21_000);
      assertThat(world.nodes().get(failed).host().isOn()).isFalse();
    }
  }

  @Test
  void namesFollowMovedPodWithoutTheApiServer() {
    var world =
        start(
            PUBLIC,
            PUBLIC,
            false,
            new ClusterApiLost(READY, SECOND, 60_000),
            new GlobalPodsChanged(16_000, SECOND_EDGE, false),
            new GlobalPodsChanged(20_000, SECOND, true));
    assertConvergedAt(world, 19_000);
    // Without a readiness report from its kubelet, a node waits 10 s for the API server.
    assertConvergedAt(world, 32_000);
  }

  @Test
  void removedClusterIsCutOffAndCanJoinAgain() {
    var world =
        start(
            PUBLIC,
            PUBLIC,
            false,
            new ClusterRemoved(READY + 1, SECOND),
            new ClusterJoined(25_000, SECOND));
    assertConvergedAt(world, 24_000);
    assertThat(send(world, FIRST_EDGE, SECOND_EDGE)).isInstanceOf(PacketVerdict.Dropped.class);
    assertConvergedAt(world, 42_000);
  }

  @Test
  void clusterLeavesAndJoinsAgain() {
    var world =
        start(
            PUBLIC,
            NAT,
            false,
            new ClusterLeft(READY + 1, SECOND),
            new ClusterJoined(25_000, SECOND));
    assertConvergedAt(world, 24_000);
    assertConvergedAt(world, 42_000);
  }

  @Test
  void podCidrOutsideTheAdmissionDoesNotBlockLaterProfiles() {
    var world =
        start(
            PUBLIC,
            PUBLIC,
            false,
            new ScenarioEvent.NodeCidrsChanged(READY + 1, SECOND_EDGE, true),
            new AddressChanged(17_000, SECOND));
    while (world.step(30_000)) {
      // Each iteration runs one event.
    }
    var member =
        Objects.requireNonNull(world.nodes().get(HOST).replica())
            .view()
            .clusterSet()
            .clusters()
            .get(world.clusterOf(SECOND).name());
    assertThat(Objects.requireNonNull(member).connectors().getFirst().publicAddresses())
        .containsExactly(world.underlay().addressOf(SECOND));
  }

  @Test
  void membersWithTheCidrOfTheHostFailOverAndJoinAgain() {
    var scenario =
        scenario(
            NAT,
            PUBLIC,
            true,
            crash(READY, SECOND),
            new ClusterLeft(22_000, FIRST),
            new ClusterJoined(32_000, FIRST));
    var world = start(scenario.withEqualCidrs(), BugInjectionHooks.PRODUCTION);
    assertThat(world.clusterOf(FIRST).translation().translates()).isTrue();
    for (long millis : List.of(21_000L, 31_000L, 49_000L)) {
      assertConvergedAt(world, millis);
    }
  }

  @Test
  void claimsOutsideTheAdmissionHaveNoEffect() {
    assertConvergedAt(
        start(PUBLIC, PUBLIC, false, new ClusterLimitsExceeded(READY + 1, SECOND)), 20_000);
  }

  @Test
  void detectsNodesThatIgnoreChangedCommunities() {
    var ignoresChanges =
        new BugInjectionHooks() {
          @Override
          public BiFunction<TrustedFabricView, LocalConditions, NodeNetworkPlan> planner(
              SimNode node) {
            var planner = BugInjectionHooks.super.planner(node);
            var plans = new ArrayList<NodeNetworkPlan>();
            return (view, local) -> {
              if (node.world().timeline().now() <= READY) {
                plans.add(planner.apply(view, local));
              }
              return plans.getLast();
            };
          }
        };
    var world =
        start(
            scenario(PUBLIC, PUBLIC, false, new CommunityLeft(READY + 1, 0, FIRST_EDGE)),
            ignoresChanges);
    assertThatThrownBy(() -> assertConvergedAt(world, 50_000))
        .isInstanceOfAny(InvariantViolation.class, AssertionError.class)
        .hasMessageContaining("node 3");
  }

  @Test
  void survivesRandomFaults() {
    assertThat(
            Simulation.run(
                ClusterSetScenarioGenerator.scenario(1), BugInjectionHooks.PRODUCTION, 0))
        .isInstanceOf(SimulationResult.Passed.class);
  }

  private static ScenarioEvent crash(long at, int node) {
    return new NodeCrashed(at + 1, node, 1, true);
  }

  /** Returns a cluster set in which the first member has no pod and the other clusters have one. */
  private static SimulationScenario scenario(
      ScenarioSiteSpec first, ScenarioSiteSpec second, boolean standby, ScenarioEvent... faults) {
    return scenario(List.of(PUBLIC, first, second), List.of(0, 1, 2), standby, faults);
  }

  /** Returns a cluster set whose clouds are at the first three sites. */
  private static SimulationScenario scenario(
      List<ScenarioSiteSpec> sites,
      List<Integer> edgeSites,
      boolean standby,
      ScenarioEvent... faults) {
    var nodes = new ArrayList<ScenarioNode>();
    for (int cluster = 0; cluster < 3; cluster++) {
      nodes.add(new ScenarioNode(cluster, true, 0, cluster, true));
      nodes.add(new ScenarioNode(edgeSites.get(cluster), false, 100, cluster, false));
    }
    if (standby) {
      nodes.add(new ScenarioNode(2, true, 0, 2, true));
    }
    var events =
        new ArrayList<ScenarioEvent>(
            List.of(
                new ClusterJoined(1_000, FIRST),
                new ClusterJoined(1_000, SECOND),
                new GlobalPodsChanged(0, HOST_EDGE, true),
                new GlobalPodsChanged(0, SECOND_EDGE, true)));
    events.addAll(List.of(faults));
    List<SortedSet<Integer>> communities =
        List.of(
            new TreeSet<>(List.of(HOST_EDGE, FIRST_EDGE, SECOND_EDGE)),
            new TreeSet<>(List.of(FIRST, FIRST_EDGE, SECOND)));
    return new SimulationScenario(1, sites, nodes, communities, LinkFaults.NONE, events, 0, 0);
  }

  private static SimulatedFabric start(
      ScenarioSiteSpec first, ScenarioSiteSpec second, boolean standby, ScenarioEvent... faults) {
    return start(scenario(first, second, standby, faults), BugInjectionHooks.PRODUCTION);
  }

  private static SimulatedFabric start(SimulationScenario scenario, BugInjectionHooks code) {
    var world = new SimulatedFabric(scenario, code, new EventTrace(0));
    world.observer(new SafetyInvariants(world));
    new ScenarioRunner(world).schedule();
    assertConvergedAt(world, READY);
    return world;
  }

  private static void assertConvergedAt(SimulatedFabric world, long millis) {
    while (world.step(millis)) {
      // Each iteration runs one event.
    }
    var conditions = new ClusterSetLivenessChecks(world);
    assertThat(conditions.checkPackets()).as("packets at %d ms", millis).isNull();
    assertThat(conditions.checkGlobalNames()).as("global names at %d ms", millis).isNull();
  }

  private static PacketVerdict send(SimulatedFabric world, int from, int to) {
    var source = world.nodes().get(from).podCidr().address(5);
    var destination = world.nodes().get(to).podCidr().address(5);
    return world
        .packetTracer()
        .send(from, new OverlayPacket(source, destination, OverlayPacket.Kind.POD, 100, null));
  }

  private static RemoteClusterRoutes.State route(SimulatedFabric world, int connector, int remote) {
    var node = world.nodes().get(connector);
    var routes = Objects.requireNonNull(node.replica()).view().clusterRoutes(node.subject());
    return Objects.requireNonNull(routes.clusters().get(world.clusterOf(remote).name())).state();
  }
}
