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

  /**
   * An event and its time in milliseconds since the start of the round. The numbers in the event
   * can exceed those of the lab, and are then taken modulo the lab's size.
   */
  record Step(long at, ScenarioEvent event) {}

  /** Returns the steps of a round in chronological order. */
  static List<Step> round(long seed, int round) {
    var random = new SplittableRandom(new SplittableRandom(seed).nextLong() + round);
    var scenario = NetworkPolicyGenerator.scenario(random.nextLong()).withWeakLinks();
    var steps = new ArrayList<Step>();
    for (var event : scenario.events()) {
      if (event.at() < scenario.faultMillis()) {
        steps.add(new Step(event.at() * FAULT_MILLIS / scenario.faultMillis(), event));
      }
    }
    for (long at = 0; at < ROUND_MILLIS; at += CHANGE_INTERVAL_MILLIS) {
      steps.add(new Step(at, change(at, random)));
      steps.add(
          new Step(
              at,
              new ScenarioEvent.ChildSasRekeyed(at, random.nextInt(BOUND), random.nextBoolean())));
    }
    steps.sort(Comparator.comparingLong(Step::at));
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
