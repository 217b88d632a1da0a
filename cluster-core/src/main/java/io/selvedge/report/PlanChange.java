// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Report;
import io.selvedge.model.ReportCause;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.Plan;
import io.selvedge.plan.PlannedResource;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the difference between two plans for a report. It counts added and removed resources,
 * and takes the cause from the first added resource or, if there is none, the first removed one.
 */
final class PlanChange {
    private int added;
    private int removed;
    private @Nullable ReportCause addedFor;
    private @Nullable ReportCause removedFor;

    private PlanChange() {}

    /**
     * Returns the report for a plan change, or null if both plans have the same resources,
     * regardless of their reasons.
     */
    static Report.@Nullable PlanChanged between(@Nullable Plan before, Plan next) {
        var change = new PlanChange();
        change.count(before == null ? new TreeMap<>() : before.ip(), next.ip());
        change.count(before == null ? new TreeMap<>() : before.filter(), next.filter());
        change.count(before == null ? new TreeMap<>() : before.cni(), next.cni());
        change.count(before == null ? new TreeMap<>() : before.relay(), next.relay());
        change.count(before == null ? new TreeMap<>() : before.direct(), next.direct());
        var cause = change.addedFor != null ? change.addedFor : change.removedFor;
        return cause == null ? null : new Report.PlanChanged(change.added, change.removed, cause);
    }

    @SuppressWarnings("ReferenceEquality") // Plans share their unchanged maps.
    private <R extends HostResource> void count(
            SortedMap<String, PlannedResource<R>> before,
            SortedMap<String, PlannedResource<R>> now) {
        if (before == now) {
            return;
        }
        now.forEach((key, planned) -> {
            if (!before.containsKey(key)) {
                added++;
                if (addedFor == null) {
                    var reason = planned.reason();
                    addedFor = ReportCause.of(reason.rule(), reason.records());
                }
            }
        });
        before.forEach((key, planned) -> {
            if (!now.containsKey(key)) {
                removed++;
                if (removedFor == null) {
                    var reason = planned.reason();
                    removedFor =
                            ReportCause.of("no longer applies: " + reason.rule(), reason.records());
                }
            }
        });
    }
}
