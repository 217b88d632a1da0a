// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.NetworkPolicy;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import io.selvedge.sim.scenario.NetworkPolicyGenerator;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioEvent.AddressChoice;
import io.selvedge.sim.scenario.ScenarioEvent.ApiDataLost;
import io.selvedge.sim.scenario.ScenarioEvent.DataLoss;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFilled;
import io.selvedge.sim.scenario.ScenarioEvent.NodeCrashed;
import io.selvedge.sim.scenario.ScenarioEvent.NodeIsolated;
import io.selvedge.sim.scenario.ScenarioEvent.NodeStarted;
import io.selvedge.sim.scenario.ScenarioEvent.PolicyApplied;
import io.selvedge.sim.scenario.ScenarioEvent.PolicyDeleted;
import io.selvedge.sim.scenario.ScenarioEvent.SandboxStarted;
import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.testkit.TestRunSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates network policies under faults, and shows with deliberate bugs that the invariants can
 * fail.
 */
@Tag("integration")
class NetworkPolicySimulationTest {
  /** The first of three consecutive seeds with few nodes, which keep the default run short. */
  private static final long FIRST_SEED = 20;

  private static final int SEED_COUNT =
      Integer.getInteger("selvedge.sim.policies", TestRunSettings.isFull() ? 20 : 3);

  @Test
  void violatesNoInvariantWithFixedSeeds() throws IOException {
    var sweep =
        new MultiSeedSimulation(
            NetworkPolicyGenerator::scenario,
            FIRST_SEED,
            FIRST_SEED + SEED_COUNT - 1,
            _ -> {},
            () -> false);

    SimulationIT.assertNoViolation(sweep.run());
    assertThat(sweep.passed()).isEqualTo(SEED_COUNT);
  }

  @Test
  void addsOnlyEventsToTheScenarioOfASeed() {
    var base = ScenarioGenerator.scenario(7);
    var extended = NetworkPolicyGenerator.scenario(7);

    assertThat(base.hasPolicies()).isFalse();
    assertThat(extended.events()).containsAll(base.events());
    assertThat(extended.withEvents(base.events())).isEqualTo(base);
  }

  @Test
  void retainsPoliciesWhileTheApiServerLacksDataAndTheAuthorityRestarts() {
    for (var kind : DataLoss.values()) {
      var scenario =
          scenario(
              new ApiDataLost(10_500, kind, 6_000),
              new NodeCrashed(12_000, 0, 1, false),
              new NodeStarted(14_000, 0));

      assertThat(violation(scenario, BugInjectionHooks.PRODUCTION)).as("%s", kind).isEmpty();
    }
  }

  @Test
  void appliesTheSnapshotsOfTheClusterAndItsNamespacesTogether() {
    assertThat(violation(scenario(), BugInjectionHooks.PRODUCTION)).isEmpty();
  }

  @Test
  void enforcesLastKnownPoliciesAfterOfflineRebootDuringUpdate() {
    assertThat(violation(rebootDuringUpdate(), BugInjectionHooks.PRODUCTION)).isEmpty();
  }

  @Test
  void enforcesPoliciesThatChangedWhileTheAuthorityDiskWasFull() {
    var scenario = scenario(new DiskFilled(7_000, 0, 0));

    assertThat(violation(scenario, BugInjectionHooks.PRODUCTION)).isEmpty();
  }

  @Test
  void detectsSnapshotThatIsNotSaved() {
    var code =
        new BugInjectionHooks() {
          @Override
          public boolean executes(ReplicationEffect effect) {
            return !(effect instanceof ReplicationEffect.SavePolicySnapshot);
          }
        };

    assertThat(violation(rebootDuringUpdate(), code))
        .startsWith("pods start with the last known policies");
  }

  @Test
  void detectsReturnToOlderPolicies() {
    var seen = new ArrayList<Snapshot>();
    var code =
        changeSnapshot(snapshot -> {
          if (snapshot.policies().size() == NetworkPolicyGenerator.POLICY_COUNT) {
            seen.add(snapshot);
          }
          return isLast(snapshot) ? seen.getFirst() : snapshot;
        });

    assertThat(violation(scenario(), code)).startsWith("a node never returns to older");
  }

  @Test
  void detectsIncompletePolicies() {
    var code =
        changeSnapshot(snapshot -> {
          var policies = new HashMap<>(snapshot.policies());
          policies.values().removeIf(policy -> policy.namespace().isEmpty());
          return with(snapshot, true, policies);
        });

    assertThat(violation(scenario(), code)).startsWith("a node enforces a complete set");
  }

  @Test
  void detectsLiftedIsolation() {
    var code =
        changeSnapshot(snapshot -> isLast(snapshot) ? with(snapshot, false, Map.of()) : snapshot);

    assertThat(violation(scenario(), code)).startsWith("an isolated pod is never unfiltered");
  }

  @Test
  void detectsAddressesThatOnlyTheAuthorityUpdates() {
    var code =
        change(known ->
            new TrustedPolicies(known.snapshot(), known.updating(), known.nodePods(), Map.of()));

    assertThat(violation(scenario(), code)).startsWith("permissions follow restarted pods");
  }

  /** Returns a scenario in which all policies are created, then replaced, and one is deleted. */
  private static SimulationScenario scenario(ScenarioEvent... more) {
    var events = new ArrayList<>(List.of(more));
    for (int node = 1; node <= 3; node++) {
      for (int pod = 0; pod < 3; pod++) {
        events.add(new SandboxStarted(0, node, pod, AddressChoice.NEW));
      }
    }
    for (int policy = 0; policy < NetworkPolicyGenerator.POLICY_COUNT; policy++) {
      events.add(new PolicyApplied(0, policy, policy));
      events.add(new PolicyApplied(8_000, policy, 10 + policy));
    }
    events.add(new PolicyDeleted(10_000, 0));
    return BrokenCodeTest.smallScenario(events.toArray(ScenarioEvent[]::new));
  }

  /** Node 3 loses its uplink when it has only some records of an update, and then reboots. */
  private static SimulationScenario rebootDuringUpdate() {
    return scenario(
            new NodeCrashed(8_000, 3, 3, true),
            new NodeIsolated(9_000, 3),
            new NodeStarted(9_500, 3))
        .until(22_000);
  }

  private static boolean isLast(Snapshot snapshot) {
    return snapshot.policies().size() == NetworkPolicyGenerator.POLICY_COUNT - 1;
  }

  private static Snapshot with(
      Snapshot snapshot, boolean enabled, Map<String, NetworkPolicy> policies) {
    return new Snapshot(
        enabled,
        snapshot.listsAllPods(),
        snapshot.publishedAt(),
        policies,
        snapshot.namespaces(),
        snapshot.cloudPods(),
        snapshot.missing());
  }

  private static BugInjectionHooks changeSnapshot(UnaryOperator<Snapshot> bug) {
    return change(known -> {
      var snapshot = known.snapshot();
      return new TrustedPolicies(
          snapshot == null ? null : bug.apply(snapshot),
          known.updating(),
          known.nodePods(),
          known.podAddresses());
    });
  }

  /** Returns code that changes the policies that each node reads from its records. */
  private static BugInjectionHooks change(UnaryOperator<TrustedPolicies> bug) {
    return new BugInjectionHooks() {
      @Override
      public List<ReplicationEffect> order(List<ReplicationEffect> effects) {
        return effects.stream()
            .map(effect ->
                effect instanceof ReplicationEffect.PoliciesUpdated(var known)
                    ? new ReplicationEffect.PoliciesUpdated(bug.apply(known))
                    : effect)
            .toList();
      }
    };
  }

  /** Returns the violated invariant and its cause, or an empty string. */
  private static String violation(SimulationScenario scenario, BugInjectionHooks code) {
    return Simulation.run(scenario, code, 0) instanceof SimulationResult.Failed failed
        ? failed.invariant() + ": " + failed.explanation()
        : "";
  }
}
