// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Report;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PlannedHostResource;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the difference between two plans for a report. It counts added and removed resources,
 * and takes the cause from the first added resource or, if there is none, the first removed one.
 */
final class PlanDiffSummary {
  private int added;
  private int removed;
  private @Nullable AuditEventCause addedFor;
  private @Nullable AuditEventCause removedFor;

  private PlanDiffSummary() {}

  /**
   * Returns the report for a plan change, or null if both plans have the same resources, regardless
   * of their reasons.
   */
  static Report.@Nullable PlanChanged between(
      @Nullable NodeNetworkPlan before, NodeNetworkPlan next) {
    var change = new PlanDiffSummary();
    change.count(before, next, NodeNetworkPlan::ip);
    change.count(before, next, NodeNetworkPlan::filter);
    change.count(before, next, NodeNetworkPlan::cni);
    change.count(before, next, NodeNetworkPlan::relay);
    change.count(before, next, NodeNetworkPlan::direct);
    var cause = change.addedFor != null ? change.addedFor : change.removedFor;
    return cause == null ? null : new Report.PlanChanged(change.added, change.removed, cause);
  }

  private <R extends HostNetworkResource> void count(
      @Nullable NodeNetworkPlan before,
      NodeNetworkPlan next,
      Function<NodeNetworkPlan, PersistentSortedMap<String, PlannedHostResource<R>>> part) {
    var now = part.apply(next);
    if (before == null) {
      now.values().forEach(this::countAdded);
      return;
    }
    var old = part.apply(before);
    for (var key : now.changedKeys(old)) {
      var planned = now.get(key);
      var previous = old.get(key);
      if (planned != null && previous == null) {
        countAdded(planned);
      } else if (planned == null && previous != null) {
        removed++;
        if (removedFor == null) {
          var reason = previous.reason();
          removedFor = AuditEventCause.of("no longer applies: " + reason.rule(), reason.records());
        }
      }
    }
  }

  private void countAdded(PlannedHostResource<?> planned) {
    added++;
    if (addedFor == null) {
      var reason = planned.reason();
      addedFor = AuditEventCause.of(reason.rule(), reason.records());
    }
  }
}
