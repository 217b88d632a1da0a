// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventFactory.minute;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report.TunnelStage;
import org.junit.jupiter.api.Test;

/**
 * Tests how the timestamp of an audit event is corrected when a clock was wrong. In these tests, a
 * tunnel report reaches the authority one hour after the event.
 */
class AuditEventTest {
  private static final double YEAR = 365 * 24 * 60;

  private final AuditEventFactory factory = new AuditEventFactory();

  @Test
  void keepsTimestampOfDelayedReport() {
    var reported = factory.reported(1, 2, TunnelStage.LOST, 10);
    assertThat(reported.withCorrectedTime(hlc(65))).isEqualTo(reported);
  }

  @Test
  void usesReceiveTimeWhenNodeClockIsAhead() {
    var reported = factory.reported(1, 2, TunnelStage.LOST, 10);
    var ahead = new AuditEvent(reported.entry().at(hlc(YEAR)), reported.changes(), null);
    assertThat(ahead.withCorrectedTime(hlc(65)).entry().happened()).isEqualTo(hlc(70));
    assertThat(ahead.withCorrectedTime(hlc(75)).entry().happened())
        .as("after the authority's own clock was set back")
        .isEqualTo(hlc(75));
  }

  @Test
  void keepsDecisionsInOrderWhenClockIsSetBack() {
    var decided = factory.declared(1, "edge1", "", 10);
    assertThat(decided.withCorrectedTime(hlc(5))).isEqualTo(decided);
    assertThat(decided.withCorrectedTime(hlc(430)).entry().happened()).isEqualTo(hlc(430));
  }

  /** Otherwise a later removal would be ordered before the declaration that it removes. */
  @Test
  void delayedReportDoesNotRewindLastDecisionTime() {
    var ahead = factory.declared(1, "edge1", "", YEAR);
    var late = factory.reported(1, 2, TunnelStage.LOST, 10);
    var known =
        JdbcAuditRecorder.RecordedPosition.NONE.advance(ahead.entry()).advance(late.entry());
    assertThat(known)
        .isEqualTo(
            new JdbcAuditRecorder.RecordedPosition(
                late.entry().sequence(), ahead.entry().happened()));
  }

  private static HybridTimestamp hlc(double minute) {
    return new HybridTimestamp(minute(minute).toEpochMilli(), 0);
  }
}
