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
   * rejection, and every change of the members that could have selected themselves.
   */
  List<StoredCondition> events() {
    return next.conditions().entrySet().stream()
        // The Event for the Accepted condition already reports these.
        .filter(each ->
            !EnumSet.of(
                    ConditionType.CONFIRMATION_REQUIRED, ConditionType.READY, ConditionType.STALLED)
                .contains(each.getKey()))
        .filter(each -> needsEvent(each.getKey(), each.getValue()))
        .map(each -> each.getValue())
        .toList();
  }

  private boolean needsEvent(ConditionType type, StoredCondition now) {
    var previous = before.conditions().get(type);
    boolean rejected =
        (type == ConditionType.ACCEPTED || type == ConditionType.LABELS_PROTECTED)
            && now.value().status() == Status.FALSE;
    return previous == null
        ? rejected
        : previous.value().status() != now.value().status()
            || (rejected && !previous.value().equals(now.value()));
  }
}
