// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.check.SimulatedServiceChecks;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioEvent.ApiLost;
import io.selvedge.sim.scenario.ScenarioEvent.PodStarted;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.EventTrace;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.SimulatedFabric;
import org.junit.jupiter.api.Test;

/**
 * Tests Services while kubelets cannot reach the Kubernetes API server but the tunnels work. The
 * three edges differ in the order in which their Node and their pods change. The simulator's
 * invariants are checked after every change.
 */
class ServicesDuringApiOutageTest {
  @Test
  void rejectsNoConnectionDuringTenMinuteOutageWithAuthorityRestart() {
    var world =
        start(
            new PodStarted(0, 1, 0),
            new PodStarted(0, 2, 1),
            new PodStarted(0, 3, 2),
            new ApiLost(20_000, 1, 600_000),
            new ApiLost(20_000, 2, 600_000),
            new ApiLost(20_000, 3, 600_000),
            new ScenarioEvent.NodeCrashed(100_000, 0, 1, false),
            new ScenarioEvent.NodeStarted(140_000, 0));
    runUntil(world, 20_000);

    while (world.step(700_000)) {
      for (int service = 0; service < 3; service++) {
        assertBackendIsPodOf(world, 2, service, service + 1);
      }
    }
  }

  @Test
  void followsRestartedPodUntilKubeletReconnectsLateAfterPartition() {
    var world =
        start(
            new PodStarted(0, 2, 1),
            new ScenarioEvent.NodeIsolated(20_000, 0),
            new ScenarioEvent.NodeReconnected(80_000, 0),
            new ApiLost(79_000, 2, 150_000),
            new PodStarted(160_000, 2, 1));
    runUntil(world, 20_000);
    while (world.step(159_999)) {
      assertBackendIsPodOf(world, 1, 1, 2);
    }
    runUntil(world, 161_000);
    while (world.step(330_000)) {
      assertBackendIsPodOf(world, 1, 1, 2);
    }
  }

  @Test
  void excludesRelabelledAndUnreadyPodsThroughOutageAndReboot() {
    var world =
        start(
            new PodStarted(0, 1, 1),
            new PodStarted(0, 2, 1),
            new PodStarted(0, 2, 0),
            new PodStarted(0, 2, 2),
            new ScenarioEvent.PodRelabelled(0, 2, 1),
            new ScenarioEvent.PodProbeFailed(10_000, 2, 0),
            new ApiLost(20_000, 2, 100_000),
            new ScenarioEvent.NodeCrashed(70_000, 2, 1, true),
            new ScenarioEvent.NodeStarted(90_000, 2));
    runUntil(world, 20_000);

    while (world.step(150_000)) {
      assertBackendIsPodOf(world, 1, 1, 1);
      assertThat(SimulatedServiceChecks.backends(world.nodes().get(1), 0)).isEmpty();
    }
    assertBackendIsPodOf(world, 1, 2, 2);
  }

  private static SimulatedFabric start(ScenarioEvent... events) {
    var world =
        new SimulatedFabric(
            BrokenCodeTest.smallScenario(events).until(700_000),
            BugInjectionHooks.PRODUCTION,
            new EventTrace(0));
    world.observer(new SafetyInvariants(world));
    new ScenarioRunner(world).schedule();
    return world;
  }

  private static void assertBackendIsPodOf(
      SimulatedFabric world, int client, int service, int node) {
    assertThat(SimulatedServiceChecks.backends(world.nodes().get(client), service))
        .as("backends of service %d at %d ms", service, world.timeline().now())
        .containsExactly(world.workloads().address(node, service));
  }

  private static void runUntil(SimulatedFabric world, long millis) {
    while (world.step(millis)) {
      // each step advances the simulation
    }
  }
}
