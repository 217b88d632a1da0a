// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.HealthChange;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPollingSelector;
import io.selvedge.report.HealthDebouncer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Detects the changes in the health of this node and its tunnels that must be reported to the audit
 * log. Not thread-safe.
 */
final class HealthChangeDetector {
  private final HealthDebouncer node = new HealthDebouncer(true);
  private final Map<RecordSubjectId, HealthDebouncer> tunnels = new HashMap<>();
  private boolean firstRound = true;

  /**
   * Records the results of one evaluation, and returns the changes to report.
   *
   * @param probed the peers whose health is reported; the state of the others' tunnels already
   *     shows that they are offline
   * @param healths the health of each tunnel, by peer name
   * @param now the time in milliseconds on a monotonic clock
   */
  List<NodeAgentInputEvent.HealthChanged> observe(
      PeerPollingSelector.Round round,
      Set<RecordSubjectId> probed,
      Map<String, PeerHealth> healths,
      LocalNodeHealth own,
      long now) {
    var changes = new ArrayList<NodeAgentInputEvent.HealthChanged>();
    round.removed().forEach(peer -> tunnels.remove(peer.peer()));
    for (var peer : round.examined().values()) {
      var health = healths.get(peer.name());
      if (health != null && health.isIdleSpare()) {
        tunnels.remove(peer.peer());
        continue;
      }
      var debouncer = tunnels.computeIfAbsent(peer.peer(), _ -> new HealthDebouncer(firstRound));
      // A tunnel that has not been probed yet is unknown and has no fault.
      if (health != null
          && probed.contains(peer.peer())
          && (health.health() != PathHealth.UNKNOWN || health.fault() != null)) {
        for (var change : debouncer.observe(observation(health), now)) {
          changes.add(new NodeAgentInputEvent.HealthChanged(peer.peer(), change));
        }
      }
    }
    firstRound = false;
    if (own.health() != PathHealth.UNKNOWN) {
      for (var change : node.observe(observation(own), now)) {
        changes.add(new NodeAgentInputEvent.HealthChanged(null, change));
      }
    }
    return changes;
  }

  /** Returns whether everything is healthy, and no recovery waits to be reported. */
  boolean isSettled() {
    return node.isSettled() && tunnels.values().stream().allMatch(HealthDebouncer::isSettled);
  }

  private static HealthDebouncer.Observation observation(PeerHealth health) {
    if (health.health() == PathHealth.HEALTHY) {
      return HealthDebouncer.Observation.HEALTHY;
    }
    var fault = health.fault();
    if (fault == null || fault.equals(PeerHealth.Fault.DIAGNOSING)) {
      return new HealthDebouncer.Observation(level(health.health()), null, "", true);
    }
    return new HealthDebouncer.Observation(
        level(health.health()),
        fault.problem().message(),
        List.of(fault.step(), key(fault.problem())),
        !fault.step().isOnThisHost());
  }

  private static HealthDebouncer.Observation observation(LocalNodeHealth own) {
    if (own.problems().isEmpty()) {
      return HealthDebouncer.Observation.HEALTHY;
    }
    var first = own.problems().getFirst();
    return new HealthDebouncer.Observation(
        level(own.health()),
        first.message(),
        key(first),
        first.code().equals(LocalNodeHealth.ISOLATED));
  }

  /** Identifies a cause without the counters in its message. */
  private static String key(Problem problem) {
    return problem.code() + problem.message().replaceAll("\\d", "");
  }

  private static HealthChange.Level level(PathHealth health) {
    return HealthChange.Level.valueOf(health.name());
  }
}
