// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioEvent.Misuse;
import io.selvedge.sim.scenario.ScenarioNode;
import io.selvedge.sim.scenario.ScenarioSiteSpec;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the simulator detects bugs. Each deliberately broken variant must violate the expected
 * invariant in a small scenario that the production code passes.
 */
@Tag("integration")
class BrokenCodeTest {
  private static final LinkFaults CORRUPTING_LINKS = new LinkFaults(0, 5, 5, 0, 0, 0.2, 0);

  private static final LinkFaults DUPLICATING_LINKS = new LinkFaults(0, 5, 5, 0.2, 0, 0, 0);

  static Stream<Arguments> brokenVariants() {
    return Stream.of(
        of(
            "no revoked key is used",
            BrokenCode.thatForgetsRevocations(),
            smallScenario(new ScenarioEvent.NodeRemoved(10_000, 2))),
        of(
            "no path between unauthorized peers",
            BrokenCode.thatAllowsAllPodTraffic(),
            smallScenario()),
        of(
            "no plan from untrusted records",
            BrokenCode.thatTrustsAnyGrant(),
            smallScenario(new ScenarioEvent.KeyMisused(10_000, 1, Misuse.SELF_GRANT))),
        of(
            "no plan from forged records",
            BrokenCode.thatTrustsAnySignature(),
            smallScenario(communityChanges()).withLinks(CORRUPTING_LINKS, 0)),
        of("fail closed", BrokenCode.thatOmitsUnreachableRoutes(), smallScenario()),
        of("fail closed", BrokenCode.thatInstallsNoFilter(), smallScenario()),
        of(
            "relays cannot read pod traffic",
            BrokenCode.thatRelaysWithoutEndToEndTunnels(),
            smallScenario()),
        of(
            "record versions never decrease",
            BrokenCode.thatStoresNothing(),
            smallScenario(
                new ScenarioEvent.NodeCrashed(10_000, 1, 1, false),
                new ScenarioEvent.NodeStarted(11_000, 1))),
        of(
            "no version is signed twice",
            BrokenCode.thatReservesNoVersions(),
            smallScenario(
                new ScenarioEvent.NodeCrashed(10_000, 1, 1, false),
                new ScenarioEvent.DiskCorrupted(11_000, 1, 200),
                new ScenarioEvent.AddressChanged(11_500, 1),
                new ScenarioEvent.NodeStarted(12_000, 1))),
        of(
            "records are stored before they are sent",
            BrokenCode.thatSendsBeforeItStores(),
            smallScenario(new ScenarioEvent.AddressChanged(10_000, 1))),
        of("records converge", BrokenCode.thatSendsNothing(), smallScenario()));
  }

  @ParameterizedTest(name = "{0} ({index})")
  @MethodSource("brokenVariants")
  void brokenCodeViolatesExpectedInvariant(
      String invariant, BugInjectionHooks code, SimulationScenario scenario) {
    assertThat(Simulation.run(scenario, BugInjectionHooks.PRODUCTION, 0))
        .isInstanceOf(SimulationResult.Passed.class);

    var outcome = Simulation.run(scenario, code, 0);

    assertThat(outcome).isInstanceOf(SimulationResult.Failed.class);
    assertThat(((SimulationResult.Failed) outcome).invariant()).isEqualTo(invariant);
  }

  @Test
  void shrinksFailingScenario() {
    var events = new ArrayList<>(List.of(addressChanges()));
    var misuse = new ScenarioEvent.KeyMisused(10_000, 1, Misuse.SELF_GRANT);
    events.add(misuse);
    events.add(new ScenarioEvent.CommunityJoined(13_000, 0, 3));
    events.add(new ScenarioEvent.ClockJumped(14_000, 1, 60_000));
    var code = BrokenCode.thatTrustsAnyGrant();
    var scenario =
        smallScenario(events.toArray(ScenarioEvent[]::new)).withLinks(DUPLICATING_LINKS, 0.02);
    var failed = (SimulationResult.Failed) Simulation.run(scenario, code, 0);

    var steps = new ArrayList<String>();
    var shrunk = ScenarioShrinker.shrink(failed, code, 100, steps::add);

    assertThat(steps).isNotEmpty();
    assertThat(shrunk.invariant()).isEqualTo(failed.invariant());
    assertThat(shrunk.scenario().events()).containsExactly(misuse);
    assertThat(shrunk.scenario().members())
        .hasSizeLessThan(scenario.members().size())
        .hasSizeGreaterThan(misuse.node());
    assertThat(shrunk.scenario().links()).isEqualTo(LinkFaults.NONE);
    assertThat(ViolationFormatter.of(shrunk, scenario.seed(), code))
        .anyMatch(line -> line.startsWith("violated invariant: no plan from untrusted"))
        .anyMatch(line -> line.contains("sequenceDiagram"))
        .anyMatch(line -> line.contains("KeyMisused["));
  }

  private static Arguments of(
      String invariant, BugInjectionHooks code, SimulationScenario scenario) {
    return Arguments.of(invariant, code, scenario);
  }

  /**
   * Returns a scenario with a connector, two nodes at one site, and a node behind NAT that shares a
   * Community with the second of them.
   */
  static SimulationScenario smallScenario(ScenarioEvent... events) {
    SortedSet<Integer> pair = new TreeSet<>(Set.of(2, 3));
    SortedSet<Integer> siteMates = new TreeSet<>(Set.of(1, 2));
    return new SimulationScenario(
        1,
        List.of(
            new ScenarioSiteSpec(0, false),
            new ScenarioSiteSpec(0, false),
            new ScenarioSiteSpec(60_000, true)),
        List.of(
            new ScenarioNode(0, true, 0),
            new ScenarioNode(1, false, 500),
            new ScenarioNode(1, false, 1_000),
            new ScenarioNode(2, false, 1_500)),
        List.of(pair, siteMates),
        LinkFaults.NONE,
        List.of(events),
        20_000,
        0);
  }

  /** Returns many changes, so that many records are sent and some of them are corrupted. */
  private static ScenarioEvent[] communityChanges() {
    var events = new ArrayList<ScenarioEvent>();
    for (long at = 6_000; at < 18_000; at += 600) {
      events.add(new ScenarioEvent.CommunityJoined(at, 0, 1));
      events.add(new ScenarioEvent.CommunityLeft(at + 300, 0, 1));
    }
    return events.toArray(ScenarioEvent[]::new);
  }

  private static ScenarioEvent[] addressChanges() {
    var events = new ArrayList<ScenarioEvent>();
    for (int i = 0; i < 10; i++) {
      events.add(new ScenarioEvent.AddressChanged(6_000 + 500L * i, 1 + i % 3));
    }
    return events.toArray(ScenarioEvent[]::new);
  }
}
