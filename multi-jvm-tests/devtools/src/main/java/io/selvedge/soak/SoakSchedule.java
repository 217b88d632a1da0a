// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.sim.scenario.NetworkPolicyGenerator;
import io.selvedge.sim.scenario.ScenarioEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates the events of a soak from a seed. A soak consists of rounds. Each round plays one
 * scenario of the simulator, and then leaves time without faults, so that the nodes must converge.
 * Configuration changes and rekeys continue throughout the round.
 */
final class SoakSchedule {
  static final long ROUND_MILLIS = 240_000;

  /** The time in a round at which all faults end. */
  static final long FAULT_MILLIS = 100_000;

  private static final long CHANGE_INTERVAL_MILLIS = 8_000;
  private static final int BOUND = 60;

  private SoakSchedule() {}

  /** An action and its time in milliseconds since the start of the round. */
  record Step(long at, Runnable action) {}

  /** Returns the steps of a round in chronological order. */
  static List<Step> round(
      long seed, int round, SoakFaultInjector faults, SoakOperations operations) {
    var random = new SplittableRandom(new SplittableRandom(seed).nextLong() + round);
    var scenario = NetworkPolicyGenerator.scenario(random.nextLong()).withWeakLinks();
    var steps = operations(round, operations);
    for (var event : scenario.events()) {
      if (event.at() < scenario.faultMillis()) {
        long at = event.at() * FAULT_MILLIS / scenario.faultMillis();
        steps.add(new Step(at, () -> faults.apply(event)));
      }
    }
    steps.add(new Step(FAULT_MILLIS, faults::recover));
    steps.add(new Step(FAULT_MILLIS, operations::recover));
    for (long at = 0; at < ROUND_MILLIS; at += CHANGE_INTERVAL_MILLIS) {
      var change = change(at, random);
      var rekey =
          new ScenarioEvent.ChildSasRekeyed(at, random.nextInt(BOUND), random.nextBoolean());
      steps.add(new Step(at, () -> faults.apply(change)));
      steps.add(new Step(at, () -> faults.apply(rekey)));
    }
    steps.sort(Comparator.comparingLong(Step::at));
    return steps;
  }

  /** Returns the steps that the simulator's scenarios lack. Each repeats every few rounds. */
  private static List<Step> operations(int round, SoakOperations operations) {
    var steps = new ArrayList<Step>();
    if (round % 2 == 0) {
      steps.add(new Step(0, operations::movePodOffline));
      steps.add(new Step(120_000, operations::removeVisitor));
      steps.add(new Step(150_000, operations::declareMovingPod));
      steps.add(new Step(220_000, operations::movePodBack));
    } else {
      steps.add(new Step(0, () -> operations.blockUdp(round / 2)));
      steps.add(new Step(210_000, operations::addVisitor));
    }
    List<Runnable> controlPlane =
        List.of(operations::killAuthority, operations::crashApiServer, operations::crashDatabase);
    steps.add(new Step(30_000, controlPlane.get(round % controlPlane.size())));
    if (round % 4 == 1) {
      steps.add(new Step(105_000, operations::addConnectorAddress));
      steps.add(new Step(160_000, operations::blockOldConnectorAddress));
      steps.add(new Step(195_000, operations::removeOldConnectorAddress));
    }
    steps.add(new Step(200_000, operations::restartAgent));
    return steps;
  }

  private static ScenarioEvent change(long at, SplittableRandom random) {
    int node = random.nextInt(BOUND);
    int number = random.nextInt(BOUND);
    return switch (random.nextInt(10)) {
      case 0 -> new ScenarioEvent.CommunityJoined(at, number, node);
      case 1 -> new ScenarioEvent.CommunityLeft(at, number, node);
      case 2 -> new ScenarioEvent.PolicyApplied(at, number, random.nextInt());
      case 3 -> new ScenarioEvent.PolicyDeleted(at, number);
      case 4, 5 -> new ScenarioEvent.PodStarted(at, node, number);
      case 6 -> new ScenarioEvent.PodStopped(at, node, number);
      case 7 -> new ScenarioEvent.PodDeleted(at, node, number);
      default ->
          new ScenarioEvent.SandboxStarted(at, node, number, ScenarioEvent.AddressChoice.NEW);
    };
  }
}
