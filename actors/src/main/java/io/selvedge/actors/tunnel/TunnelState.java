// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelEvent.HealthChanged;
import io.selvedge.actors.command.TunnelEvent.StageChanged;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report.TunnelStage;
import java.util.Set;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The immutable state of a Tunnel entity.
 *
 * @param ends what each of the tunnel's nodes has reported; a node that has never reported has no
 *     entry
 */
public record TunnelState(PSortedMap<RecordSubjectId, ReportedStage> ends) {
  static final TunnelState EMPTY = new TunnelState(TreePMap.empty());

  private static final Set<TunnelStage> INACTIVE_STAGES =
      Set.of(TunnelStage.PLANNED, TunnelStage.REFUSED, TunnelStage.REMOVED);

  /** The stage that one node has last reported, and the origin of its last report. */
  public record ReportedStage(TunnelStage stage, TunnelReportMetadata origin) {}

  /**
   * Returns whether a report must be journaled. A node's reports arrive in order, so a report that
   * is not newer than the last one is a duplicate. A removal is ignored unless the same node has
   * reported the tunnel.
   */
  boolean accepts(TunnelEvent event) {
    var last = ends.get(event.origin().reporter());
    if (last != null && event.origin().report().compareTo(last.origin().report()) <= 0) {
      return false;
    }
    return lastStage(event) != TunnelStage.REMOVED
        || !(event instanceof StageChanged changed && changed.stage() == TunnelStage.REMOVED);
  }

  /**
   * Returns the event to journal for a report. A restarted node that finds no working path reports
   * the tunnel as planned, because it does not know the earlier state. If the tunnel had worked
   * before, it is journaled as lost instead.
   */
  TunnelEvent corrected(TunnelEvent event) {
    var origin = withCorrectedTime(event.origin());
    return switch (event) {
      case HealthChanged health -> new HealthChanged(health.change(), origin);
      case StageChanged(var stage, var path, var cause, _) -> {
        boolean lost =
            stage == TunnelStage.PLANNED
                && cause.preexisting()
                && !INACTIVE_STAGES.contains(lastStage(event));
        yield new StageChanged(lost ? TunnelStage.LOST : stage, path, cause, origin);
      }
    };
  }

  private TunnelStage lastStage(TunnelEvent event) {
    var last = ends.get(event.origin().reporter());
    return last == null ? TunnelStage.REMOVED : last.stage();
  }

  /**
   * Corrects the timestamp of a report that is dated earlier than the same node's previous report,
   * by using the report's arrival time instead. A node's timestamps can go backwards if it loses
   * its disk, which stores the state of its logical clock.
   */
  private TunnelReportMetadata withCorrectedTime(TunnelReportMetadata origin) {
    var last = ends.get(origin.reporter());
    if (last == null || last.origin().hlc().compareTo(origin.hlc()) <= 0) {
      return origin;
    }
    var received = new HybridTimestamp(Math.max(0, origin.receivedAt().toEpochMilli()), 0);
    return new TunnelReportMetadata(
        origin.reporter(), origin.report(), origin.at(), received, origin.receivedAt());
  }

  TunnelState with(TunnelEvent event) {
    // A node reports health only for a tunnel that it has planned.
    var known = lastStage(event) == TunnelStage.REMOVED ? TunnelStage.PLANNED : lastStage(event);
    var stage = event instanceof StageChanged changed ? changed.stage() : known;
    return new TunnelState(
        ends.plus(event.origin().reporter(), new ReportedStage(stage, event.origin())));
  }
}
