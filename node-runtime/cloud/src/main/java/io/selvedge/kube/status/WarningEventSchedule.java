// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides when to record an Event for an object that has errors but no status, such as a Service or
 * a NetworkPolicy. The object gets a warning while it has errors, and one normal Event once the
 * errors are fixed. Not thread-safe.
 */
final class WarningEventSchedule {
  /** The maximum number of Events in one batch. */
  static final int BATCH_SIZE = 5;

  /** The interval for repeating a warning. Kubernetes deletes an Event after one hour. */
  private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(45);

  /** The minimum time between two different warnings for one object. */
  private static final Duration CHANGE_INTERVAL = Duration.ofSeconds(20);

  private final Map<String, RecordedWarning> warnings = new HashMap<>();
  private final Map<String, Instant> attempts = new HashMap<>();

  /** An Event that is due to be recorded. */
  record DueEvent(ObservedKubeObject object, StatusCondition condition) {}

  private record RecordedWarning(String uid, StatusCondition condition, Instant time) {}

  /**
   * Returns the next batch of Events. Policies come after other objects, so that hundreds of
   * policies do not delay the Event of a Service. An Event that failed to be recorded comes last.
   *
   * @param objects the existing objects, by location
   * @param conditions the conditions of the objects that have errors, by location
   */
  List<DueEvent> nextBatch(
      Map<String, ObservedKubeObject> objects,
      Map<String, StatusCondition> conditions,
      Instant now) {
    attempts.keySet().retainAll(objects.keySet());
    warnings
        .entrySet()
        .removeIf(each -> {
          var object = objects.get(each.getKey());
          return object == null || !object.uid().equals(each.getValue().uid());
        });
    var desired = new HashMap<>(conditions);
    warnings.keySet().forEach(each -> desired.putIfAbsent(each, AcceptedConditionBuilder.ACCEPTED));
    var due = new ArrayList<DueEvent>();
    desired.forEach((location, condition) -> {
      var object = objects.get(location);
      if (object != null && isDue(location, condition, now)) {
        due.add(new DueEvent(object, condition));
      }
    });
    return due.stream()
        .sorted(
            Comparator.comparing(this::lastFailedAttempt)
                .thenComparing(event ->
                    event.object().kind().isPolicy() || !event.object().kind().isSupported()))
        .limit(BATCH_SIZE)
        .toList();
  }

  private Instant lastFailedAttempt(DueEvent event) {
    return attempts.getOrDefault(event.object().location(), Instant.MIN);
  }

  private boolean isDue(String location, StatusCondition condition, Instant now) {
    var last = warnings.get(location);
    if (last == null || condition.equals(AcceptedConditionBuilder.ACCEPTED)) {
      return true;
    }
    var interval = last.condition().equals(condition) ? REPEAT_INTERVAL : CHANGE_INTERVAL;
    return !now.isBefore(last.time().plus(interval));
  }

  void onFailed(DueEvent event, Instant now) {
    attempts.put(event.object().location(), now);
  }

  void onRecorded(DueEvent event, Instant now) {
    var object = event.object();
    attempts.remove(object.location());
    if (event.condition().equals(AcceptedConditionBuilder.ACCEPTED)) {
      warnings.remove(object.location());
    } else {
      warnings.put(object.location(), new RecordedWarning(object.uid(), event.condition(), now));
    }
  }
}
