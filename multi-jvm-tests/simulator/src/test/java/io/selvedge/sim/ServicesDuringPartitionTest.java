// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.sim.check.SafetyInvariants;
import io.selvedge.sim.check.SimulatedServiceChecks;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.EventTrace;
import io.selvedge.sim.world.ScenarioRunner;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that the edges of a site track each other's Service endpoints while the cloud is
 * unreachable and the Kubernetes API considers all their pods not ready.
 */
class ServicesDuringPartitionTest {
  private static final int SERVICE = 1;

  private final SimulatedFabric world =
      new SimulatedFabric(
          BrokenCodeTest.smallScenario(
                  new ScenarioEvent.PodStarted(5_000, 2, SERVICE),
                  new ScenarioEvent.NodeIsolated(20_000, 0),
                  new ScenarioEvent.NodeCrashed(30_000, 2, 1, true),
                  new ScenarioEvent.PodStarted(
                      30_001, 2, SERVICE), // triggers the step in which the node
                  // crashes
                  new ScenarioEvent.NodeStarted(31_000, 2),
                  new ScenarioEvent.PodStopped(70_000, 2, SERVICE),
                  new ScenarioEvent.PodStarted(80_000, 1, SERVICE),
                  new ScenarioEvent.NodeReconnected(120_000, 0))
              .until(200_000),
          BugInjectionHooks.PRODUCTION,
          new EventTrace(0));

  @Test
  void tracksPodThroughRebootDeletionMoveAndReconnect() {
    world.observer(new SafetyInvariants(world));
    new ScenarioRunner(world).schedule();

    var before = assertBackendIsPodOf(1, 2, 20_000);
    assertThat(assertBackendIsPodOf(1, 2, 46_000)).isNotEqualTo(before);
    runUntil(71_000);
    assertThat(backends(1)).isEmpty();
    var moved = assertBackendIsPodOf(2, 1, 81_000);
    while (world.step(200_000)) {
      assertThat(backends(2)).as("backends at %d ms", world.timeline().now()).isEqualTo(moved);
    }
  }

  private List<IpAddress> assertBackendIsPodOf(int client, int node, long at) {
    runUntil(at);
    assertThat(backends(client))
        .as("backends at %d ms", at)
        .containsExactly(world.workloads().address(node, SERVICE));
    return backends(client);
  }

  private List<IpAddress> backends(int node) {
    return SimulatedServiceChecks.backends(world.nodes().get(node), SERVICE);
  }

  private void runUntil(long millis) {
    while (world.step(millis)) {
      // each step advances the simulation
    }
  }
}
