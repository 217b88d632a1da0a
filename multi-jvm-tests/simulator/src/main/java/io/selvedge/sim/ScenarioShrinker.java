// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reduces a failing simulation scenario to a smaller one that violates the same invariant. It
 * removes link faults, scenario events (by halves, quarters and so on, as in delta debugging) and
 * nodes, and shortens the fault phase. The result is deterministic.
 */
public final class ScenarioShrinker {
  private static final long MIN_FAULT_MILLIS = 2_000;

  private final BugInjectionHooks code;
  private final Consumer<String> progress;
  private SimulationResult.Failed failed;
  private int runsLeft;

  private ScenarioShrinker(
      SimulationResult.Failed failed, BugInjectionHooks code, int runs, Consumer<String> progress) {
    this.failed = failed;
    this.code = code;
    this.runsLeft = runs;
    this.progress = progress;
  }

  /**
   * Shrinks a failing scenario and returns the failure of the smallest scenario found.
   *
   * @param runs the maximum number of candidate scenarios to run
   * @param progress receives a message after each successful reduction
   */
  public static SimulationResult.Failed shrink(
      SimulationResult.Failed failed, BugInjectionHooks code, int runs, Consumer<String> progress) {
    var shrinker = new ScenarioShrinker(failed, code, runs, progress);
    shrinker.removeLinkFaults();
    shrinker.shortenFaultPhase();
    shrinker.removeEvents();
    shrinker.removeNodes();
    shrinker.removeEvents();
    shrinker.shortenFaultPhase();
    return shrinker.failed;
  }

  /**
   * Runs a candidate scenario and adopts it if it violates the same invariant. Returns whether it
   * was adopted.
   */
  private boolean tryCandidate(@Nullable SimulationScenario scenario) {
    if (scenario == null || runsLeft <= 0) {
      return false;
    }
    runsLeft--;
    if (Simulation.run(scenario, code, 0) instanceof SimulationResult.Failed rerun
        && rerun.invariant().equals(failed.invariant())) {
      failed = rerun;
      progress.accept(
          "still fails with %d events, %d nodes and %d s of faults"
              .formatted(
                  scenario.events().size(),
                  scenario.members().size(),
                  scenario.faultMillis() / 1_000));
      return true;
    }
    return false;
  }

  private void removeEvents() {
    int chunk = Math.max(1, failed.scenario().events().size() / 2);
    while (chunk >= 1) {
      boolean shorter = false;
      for (int from = 0; from < failed.scenario().events().size(); ) {
        if (tryCandidate(failed.scenario().withEvents(without(from, chunk)))) {
          shorter = true;
        } else {
          from += chunk;
        }
      }
      if (!shorter || chunk > 1) {
        chunk /= 2;
      }
    }
  }

  private List<ScenarioEvent> without(int from, int count) {
    var events = new ArrayList<>(failed.scenario().events());
    events.subList(from, Math.min(events.size(), from + count)).clear();
    return events;
  }

  private void removeNodes() {
    while (tryCandidate(failed.scenario().withoutLastMember())) {
      // Each iteration removes one node.
    }
  }

  private void removeLinkFaults() {
    var scenario = failed.scenario();
    if (!tryCandidate(scenario.withLinks(LinkFaults.NONE, 0))) {
      tryCandidate(scenario.withLinks(scenario.links(), 0));
    }
  }

  /**
   * Shortens the period in which the failing scenario injects faults. The period is first truncated
   * just after the invariant violation, and then halved repeatedly while the scenario still fails.
   */
  private void shortenFaultPhase() {
    long at = failed.at() + 1;
    if (at < failed.scenario().faultMillis()) {
      tryCandidate(failed.scenario().until(at));
    }
    long half = failed.scenario().faultMillis() / 2;
    while (half >= MIN_FAULT_MILLIS && tryCandidate(failed.scenario().until(half))) {
      half = failed.scenario().faultMillis() / 2;
    }
  }
}
