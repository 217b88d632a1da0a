// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelEvent.StageChanged;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which events a Tunnel entity journals for the reports from the two ends of its tunnel. */
class TunnelEntityTest {
  private static final RecordSubjectId ONE = RecordSubjectId.parse("beijing/uid-1");
  private static final RecordSubjectId OTHER = RecordSubjectId.parse("beijing/uid-2");

  private final TunnelEntity entity = new TunnelEntity();
  private TunnelState state = entity.empty();
  private long reports;
  private HybridTimestamp clock = new HybridTimestamp(500, 0);
  private AuditEventCause cause = AuditEventCause.of("a rule");

  @Test
  void healthKeepsTheReportedStage() {
    submit(ONE, TunnelStage.ESTABLISHED);
    var down =
        new TunnelEvent.HealthChanged(
            new HealthChange(HealthChange.Level.DOWN, 3_000, "no reply"),
            report(ONE, TunnelStage.LOST).origin());
    var command = new TunnelCommand.DeliverReports(OTHER, List.of(down, down));
    assertThat(entity.decide(state, command).events()).containsExactly(down);
    assertThat(entity.evolve(state, down).ends().values())
        .containsExactly(new TunnelState.ReportedStage(TunnelStage.ESTABLISHED, down.origin()));
  }

  @Test
  void ignoresRemovalOfUnreportedTunnel() {
    assertThat(submit(ONE, TunnelStage.REMOVED)).isEmpty();
    assertThat(submit(ONE, TunnelStage.PLANNED, TunnelStage.REMOVED, TunnelStage.REMOVED))
        .extracting(StageChanged::stage)
        .containsExactly(TunnelStage.PLANNED, TunnelStage.REMOVED);
    assertThat(submit(OTHER, TunnelStage.REMOVED))
        .as("the other end never reported the tunnel")
        .isEmpty();
  }

  @Test
  void acknowledgesIgnoredReport() {
    var command =
        new TunnelCommand.DeliverReports(OTHER, List.of(report(ONE, TunnelStage.REMOVED)));
    assertThat(entity.decide(state, command).outgoing()).hasSize(1);
  }

  @Test
  void journalsLossWhenEstablishedTunnelIsFoundDown() {
    cause = AuditEventCause.of("no healthy path").asPreexisting();

    assertThat(submit(ONE, TunnelStage.PLANNED, TunnelStage.PLANNED))
        .extracting(StageChanged::stage)
        .containsOnly(TunnelStage.PLANNED);
    submit(ONE, TunnelStage.ESTABLISHED);
    assertThat(submit(ONE, TunnelStage.PLANNED, TunnelStage.PLANNED))
        .hasSize(2)
        .extracting(StageChanged::stage)
        .containsOnly(TunnelStage.LOST);
  }

  @Test
  void usesReceiveTimeWhenReportPredatesPreviousReport() {
    assertThat(submit(ONE, TunnelStage.ESTABLISHED).getFirst().origin().hlc()).isEqualTo(clock);
    clock = HybridTimestamp.ZERO;

    assertThat(submit(ONE, TunnelStage.REMOVED).getFirst().origin().hlc())
        .isEqualTo(new HybridTimestamp(900, 0));
  }

  private List<StageChanged> submit(RecordSubjectId reporter, TunnelStage... stages) {
    var tunnelReports = Stream.of(stages).map(stage -> report(reporter, stage)).toList();
    var peer = reporter.equals(ONE) ? OTHER : ONE;
    var events =
        entity.decide(state, new TunnelCommand.DeliverReports(peer, tunnelReports)).events();
    events.forEach(event -> state = entity.evolve(state, event));
    return events.stream().map(StageChanged.class::cast).toList();
  }

  private TunnelEvent report(RecordSubjectId reporter, TunnelStage stage) {
    var origin =
        new TunnelReportMetadata(
            reporter, new ReportId(1, ++reports), Instant.EPOCH, clock, Instant.ofEpochMilli(900));
    return new StageChanged(stage, PathKind.NONE, cause, origin);
  }
}
