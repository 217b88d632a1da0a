// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.status.ObservedKubeObject.StoredCondition;
import io.selvedge.kube.status.StatusCondition.Status;
import java.util.EnumSet;
import java.util.List;

/**
 * A pending status update: the object as it is now, and the same object with its new conditions.
 */
record PendingKubeStatusUpdate(ObservedKubeObject before, ObservedKubeObject next) {
  /**
   * Returns the conditions for which an Event is recorded: those whose status changed, every new
   * rejection or stop of a rollout, and every change of the members that could have selected
   * themselves.
   */
  List<StoredCondition> events() {
    return next.conditions().entrySet().stream()
        .filter(each -> !isRepetition(each.getKey(), each.getValue()))
        .filter(each -> needsEvent(each.getKey(), each.getValue()))
        .map(each -> each.getValue())
        .toList();
  }

  /** Returns whether the Event of another condition reports the same change. */
  private static boolean isRepetition(ConditionType type, StoredCondition condition) {
    return condition.value().reason().equals(KubeStatusConditionCalculator.ROLLOUT_STOPPED)
        ? type != ConditionType.READY
        : EnumSet.of(
                ConditionType.CONFIRMATION_REQUIRED, ConditionType.READY, ConditionType.STALLED)
            .contains(type);
  }

  /**
   * Returns whether the change must not be delayed, because a release tool waits for it or because
   * it reports a failed agent.
   */
  boolean isUrgent() {
    var health = next.conditions().get(ConditionType.HEALTHY);
    return (next.hasWorkloads() && changesStatus(ConditionType.READY))
        || (health != null
            && health.value().isAgentFailure()
            && changesStatus(ConditionType.HEALTHY));
  }

  private boolean changesStatus(ConditionType type) {
    return before.statusOf(type) != next.statusOf(type);
  }

  private boolean needsEvent(ConditionType type, StoredCondition now) {
    var previous = before.conditions().get(type);
    boolean rejected =
        EnumSet.of(ConditionType.ACCEPTED, ConditionType.LABELS_PROTECTED, ConditionType.READY)
                .contains(type)
            && now.value().status() == Status.FALSE;
    return previous == null
        ? rejected
        : previous.value().status() != now.value().status()
            || (rejected && !previous.value().equals(now.value()));
  }
}
