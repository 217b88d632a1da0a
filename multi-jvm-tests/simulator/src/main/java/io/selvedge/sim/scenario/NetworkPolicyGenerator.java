// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Adds network policies and labelled pods to the scenario of a seed. It uses a separate random
 * stream, so the nodes and the faults of that scenario remain the same.
 */
public final class NetworkPolicyGenerator {
  /** The number of policies that can exist at once. The last two are ClusterNetworkPolicies. */
  public static final int POLICY_COUNT = 6;

  private static final int PODS_PER_NODE = 3;
  private static final long MAX_EVENT_MILLIS = 70_000;

  private final SimulationScenario base;
  private final SplittableRandom random;
  private final List<ScenarioEvent> events;

  private NetworkPolicyGenerator(long seed) {
    this.base = ScenarioGenerator.scenario(seed);
    this.random = new SplittableRandom(seed ^ 0x706F6C696379L);
    this.events = new ArrayList<>(base.events());
  }

  /** Generates a scenario with network policies. The same seed produces the same scenario. */
  public static SimulationScenario scenario(long seed) {
    return new NetworkPolicyGenerator(seed).generate();
  }

  private SimulationScenario generate() {
    addPods();
    changePolicies(0, POLICY_COUNT);
    for (int i = 1 + random.nextInt(8); i > 0; i--) {
      long at = time();
      changePolicies(at, 1 + random.nextInt(4));
      if (random.nextInt(3) == 0) {
        interruptUpdate(at);
      }
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      events.add(
          new ScenarioEvent.ApiDataLost(
              time(), pick(ScenarioEvent.DataLoss.values()), random.nextLong(20_000)));
    }
    return base.withEvents(events);
  }

  private void addPods() {
    for (int node = 0; node < base.members().size(); node++) {
      for (int pod = random.nextInt(PODS_PER_NODE); pod >= 0; pod--) {
        events.add(new ScenarioEvent.SandboxStarted(0, node, pod, ScenarioEvent.AddressChoice.NEW));
      }
    }
    for (int i = random.nextInt(20); i > 0; i--) {
      int node = random.nextInt(base.members().size());
      int pod = random.nextInt(PODS_PER_NODE);
      events.add(
          random.nextInt(4) == 0
              ? new ScenarioEvent.PodDeleted(time(), node, pod)
              : new ScenarioEvent.SandboxStarted(
                  time(), node, pod, pick(ScenarioEvent.AddressChoice.values())));
    }
  }

  /** Changes several policies at once, so that an update consists of several records. */
  private void changePolicies(long at, int count) {
    for (int i = 0; i < count; i++) {
      int policy = random.nextInt(POLICY_COUNT);
      events.add(
          random.nextInt(4) == 0
              ? new ScenarioEvent.PolicyDeleted(at, policy)
              : new ScenarioEvent.PolicyApplied(at, policy, random.nextInt()));
    }
  }

  /** Crashes a node while it receives an update, and restarts it without its uplink. */
  private void interruptUpdate(long at) {
    int node = random.nextInt(base.members().size());
    long crash = at + random.nextLong(1_000);
    events.add(
        new ScenarioEvent.NodeCrashed(crash, node, 1 + random.nextInt(20), random.nextBoolean()));
    events.add(new ScenarioEvent.NodeIsolated(crash + 1_000, node));
    events.add(new ScenarioEvent.NodeStarted(crash + 3_000, node));
    events.add(new ScenarioEvent.NodeReconnected(crash + 4_000 + random.nextLong(20_000), node));
  }

  /** Returns a time that leaves room for an interruption before the faults stop. */
  private long time() {
    return random.nextLong(Math.min(base.faultMillis(), MAX_EVENT_MILLIS) - 2_000);
  }

  private <T> T pick(T[] from) {
    return from[random.nextInt(from.length)];
  }
}
