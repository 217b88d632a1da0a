// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.check.SimulationLivenessChecks;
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
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a Community of 14 edges at different sites. The edges 2, 4, 6 and 8 have public addresses,
 * and the others are behind NAT.
 */
@Tag("simulator")
class OnDemandPeersSimulationTest {
  private static final int EDGES = 14;

  /** The time after which an attempt to connect has ended. */
  private static final long SETTLE_MILLIS = 40_000;

  private SimulatedFabric world = create(false);
  private long now;

  @Test
  void connectsOnlyNeighboursUntilAPacketNeedsAnotherPeer() {
    start();
    run(SETTLE_MILLIS);
    for (int edge = 1; edge <= EDGES; edge++) {
      assertThat(connectedOnDemand(edge)).hasSizeBetween(1, 4).isEqualTo(neighbours(edge));
      assertOnlyPlannedSas(edge);
    }
    var pair = unusedPair(this::isBehindNat);

    world.sendPodPacket(pair.from, pair.to);
    run(1_000);
    assertThat(passes(pair)).isTrue();

    // The packet was dropped, so only the sender has used the peer, which therefore releases it.
    run(SETTLE_MILLIS);
    assertThat(passes(pair)).isFalse();
    long operations = new SimulationLivenessChecks(world).operations();
    run(SETTLE_MILLIS);
    assertThat(new SimulationLivenessChecks(world).operations()).isEqualTo(operations);
    assertOnlyPlannedSas(pair.from);
    assertOnlyPlannedSas(pair.to);
    assertThat(plan(pair.from).onDemand().offline()).isEmpty();
    use(pair);
  }

  @Test
  void usedPeerSurvivesRestartsAndAnOutageOfTheCloud() {
    start();
    var pair = unusedPair(this::isBehindNat);
    use(pair);

    perform(
        new ScenarioEvent.NodeCrashed(now, pair.from, 1, false),
        new ScenarioEvent.NodeStarted(now + 2_000, pair.from));
    assertPassesThroughout(pair, 10_000);
    perform(
        new ScenarioEvent.NodeCrashed(now, pair.to, 1, true),
        new ScenarioEvent.NodeStarted(now + 2_000, pair.to));
    run(SETTLE_MILLIS);
    perform(new ScenarioEvent.NodeIsolated(now, 0));
    assertPassesThroughout(pair, SETTLE_MILLIS);
  }

  @Test
  void reachesUnusedPeersAtPublicAddressesWithoutTheCloud() {
    start();
    perform(new ScenarioEvent.NodeIsolated(now, 0));
    run(30_000);

    use(unusedPair((from, to) -> isBehindNat(from) && !isBehindNat(to)));
    use(unusedPair((from, to) -> !isBehindNat(from) && !isBehindNat(to) && from < to));
    use(unusedPair((from, to) -> !isBehindNat(from) && !isBehindNat(to) && from > to));
  }

  @Test
  void reachesUnusedPeersThroughARelayEdgeWithoutTheCloud() {
    world = create(true);
    start();
    perform(new ScenarioEvent.NodeIsolated(now, 0));
    run(30_000);

    use(unusedPair(this::isBehindNat));
  }

  @Test
  void recordsSpreadWithoutTheCloud() {
    start();
    perform(
        new ScenarioEvent.NodeIsolated(now, 0), new ScenarioEvent.AddressChanged(now + 30_000, 3));
    var before = endpointOf(3, 3);
    run(60_000);

    assertThat(endpointOf(3, 3)).isNotEqualTo(before);
    for (int edge = 1; edge <= EDGES; edge++) {
      assertThat(endpointOf(3, edge)).isEqualTo(endpointOf(3, 3));
    }
  }

  @Test
  void leavesAnOfflineNeighbourAloneUntilItReturns() {
    start();
    int absent = 3;
    var neighbours =
        IntStream.rangeClosed(1, EDGES)
            .filter(edge -> neighbours(edge).contains(subject(absent)))
            .boxed()
            .toList();
    assertThat(neighbours).isNotEmpty();
    perform(new ScenarioEvent.NodeIsolated(now, absent));
    run(3 * SETTLE_MILLIS);
    for (int edge : neighbours) {
      assertThat(plan(edge).peers()).doesNotContainKey(subject(absent));
      assertThat(plan(edge).onDemand().offline()).containsExactly(subject(absent));
      assertOnlyPlannedSas(edge);
    }

    perform(new ScenarioEvent.NodeReconnected(now, absent));
    run(15_000);
    for (int edge : neighbours) {
      assertThat(passes(new Pair(edge, absent))).isTrue();
      assertThat(plan(edge).onDemand().offline()).isEmpty();
    }
  }

  private record Pair(int from, int to) {}

  private static SimulatedFabric create(boolean withRelay) {
    var sites = new ArrayList<>(List.of(new ScenarioSiteSpec(0, false)));
    var nodes = new ArrayList<>(List.of(new ScenarioNode(0, true, 0)));
    var members = new TreeSet<Integer>();
    for (int edge = 1; edge <= EDGES; edge++) {
      boolean isPublic = (edge % 2 == 0 && edge <= 8) || (withRelay && edge == 1);
      sites.add(new ScenarioSiteSpec(isPublic ? 0 : 60_000, !isPublic));
      nodes.add(new ScenarioNode(edge, isPublic, 100));
      members.add(edge);
    }
    // A scenario without a fault would not allow the faults that the tests add.
    var scenario =
        new SimulationScenario(
            1,
            sites,
            nodes,
            List.of(members),
            LinkFaults.NONE,
            List.of(new ScenarioEvent.JournalFailed(0, 0)),
            0,
            0);
    return new SimulatedFabric(scenario, BugInjectionHooks.PRODUCTION, new EventTrace(0));
  }

  private void start() {
    world.observer(new SafetyInvariants(world));
    new ScenarioRunner(world).schedule();
    run(15_000);
  }

  private void perform(ScenarioEvent... events) {
    Stream.of(events).forEach(new ScenarioRunner(world)::schedule);
  }

  private void run(long millis) {
    now += millis;
    while (world.step(now)) {
      // Each iteration runs one event.
    }
  }

  private void use(Pair pair) {
    for (int second = 0; second < 5; second++) {
      world.sendPodPacket(pair.from, pair.to);
      run(1_000);
    }
    assertThat(passes(pair)).as("%s", pair).isTrue();
  }

  private void assertPassesThroughout(Pair pair, long millis) {
    for (long end = now + millis; now < end; run(100)) {
      assertThat(passes(pair)).as("%s at %d ms", pair, now).isTrue();
    }
  }

  private void assertOnlyPlannedSas(int edge) {
    var names = plan(edge).peers().values().stream().map(PeerTunnelPlan::name).toList();
    for (var daemon : world.nodes().get(edge).host().daemons()) {
      daemon.sas().forEach(sa -> assertThat(sa.connection().remoteId()).isIn(names));
    }
  }

  private boolean passes(Pair pair) {
    return passes(pair.from, pair.to) && passes(pair.to, pair.from);
  }

  private boolean passes(int from, int to) {
    var packet =
        new OverlayPacket(
            world.nodes().get(from).podCidr().address(5),
            world.nodes().get(to).podCidr().address(5),
            OverlayPacket.Kind.POD,
            100,
            null);
    return world.packetTracer().send(from, packet) instanceof PacketVerdict.Delivered;
  }

  private Pair unusedPair(BiPredicate<Integer, Integer> selected) {
    return IntStream.rangeClosed(1, EDGES)
        .boxed()
        .flatMap(from -> IntStream.rangeClosed(1, EDGES).mapToObj(to -> new Pair(from, to)))
        .filter(pair -> pair.from != pair.to && selected.test(pair.from, pair.to))
        .filter(pair -> !plan(pair.from).peers().containsKey(subject(pair.to)))
        .findFirst()
        .orElseThrow();
  }

  private boolean isBehindNat(int one, int other) {
    return isBehindNat(one) && isBehindNat(other);
  }

  private boolean isBehindNat(int edge) {
    return world.scenario().sites().get(edge).hasNat();
  }

  private List<RecordSubjectId> connectedOnDemand(int edge) {
    return plan(edge).peers().keySet().stream().filter(plan(edge).onDemand()::contains).toList();
  }

  private List<RecordSubjectId> neighbours(int edge) {
    var onDemand = plan(edge).onDemand();
    return onDemand.neighbours().stream().filter(onDemand::contains).toList();
  }

  private @Nullable Object endpointOf(int node, int seenBy) {
    return Objects.requireNonNull(world.nodes().get(seenBy).replica())
        .view()
        .endpoint(subject(node));
  }

  private NodeNetworkPlan plan(int edge) {
    return Objects.requireNonNull(
        Objects.requireNonNull(world.nodes().get(edge).process()).appliedPlan());
  }

  private RecordSubjectId subject(int node) {
    return world.nodes().get(node).subject();
  }
}
