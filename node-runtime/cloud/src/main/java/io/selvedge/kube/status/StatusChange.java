// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.status.ObservedObject.Stated;
import io.selvedge.kube.status.StatusCondition.Truth;
import java.util.List;

/**
 * A pending status update: the object as it is now, and the same object with its new conditions.
 */
record StatusChange(ObservedObject before, ObservedObject next) {
    /**
     * Returns the conditions for which an Event is recorded: those whose status changed, and every new rejection.
     */
    List<Stated> news() {
        return next.said().entrySet().stream()
                .filter(each -> isNews(each.getKey(), each.getValue()))
                .map(each -> each.getValue())
                .toList();
    }

    private boolean isNews(ConditionType respect, Stated now) {
        var former = before.said().get(respect);
        boolean refused = respect == ConditionType.ACCEPTED && now.finding().truth() == Truth.FALSE;
        return former == null
                ? refused
                : former.finding().truth() != now.finding().truth()
                        || (refused && !former.finding().equals(now.finding()));
    }
}
