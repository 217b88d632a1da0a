// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Report.Way;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Subject;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which events a Tunnel entity journals for the reports from the two ends of its tunnel. */
class TunnelEntityTest {
    private static final Subject ONE = Subject.parse("beijing/uid-1");
    private static final Subject OTHER = Subject.parse("beijing/uid-2");

    private final TunnelEntity entity = new TunnelEntity();
    private TunnelState state = entity.empty();
    private long reports;
    private HybridTimestamp clock = new HybridTimestamp(500, 0);
    private String rule = "a rule";

    @Test
    void ignoresRemovalOfUnreportedTunnel() {
        assertThat(submit(ONE, Stage.REMOVED)).isEmpty();
        assertThat(submit(ONE, Stage.PLANNED, Stage.REMOVED, Stage.REMOVED))
                .extracting(Object::getClass)
                .containsExactly(TunnelEvent.Planned.class, TunnelEvent.Removed.class);
        assertThat(submit(OTHER, Stage.REMOVED))
                .as("the other end never reported the tunnel")
                .isEmpty();
    }

    @Test
    void acknowledgesIgnoredReport() {
        var command = new TunnelCommand.DeliverReports(OTHER, List.of(report(ONE, Stage.REMOVED)));
        assertThat(entity.decide(state, command).outgoing()).hasSize(1);
    }

    @Test
    void journalsLossWhenEstablishedTunnelIsFoundDown() {
        rule = ReportCause.found("no healthy path");

        assertThat(submit(ONE, Stage.PLANNED, Stage.PLANNED))
                .hasOnlyElementsOfType(TunnelEvent.Planned.class);
        submit(ONE, Stage.ESTABLISHED);
        assertThat(submit(ONE, Stage.PLANNED, Stage.PLANNED))
                .hasSize(2)
                .hasOnlyElementsOfType(TunnelEvent.Lost.class);
    }

    @Test
    void usesReceiveTimeWhenReportPredatesPreviousReport() {
        assertThat(submit(ONE, Stage.ESTABLISHED).getFirst().account().hlc()).isEqualTo(clock);
        clock = HybridTimestamp.ZERO;

        assertThat(submit(ONE, Stage.REMOVED).getFirst().account().hlc())
                .isEqualTo(new HybridTimestamp(900, 0));
    }

    private List<TunnelEvent> submit(Subject reporter, Stage... stages) {
        var tunnelReports = Stream.of(stages).map(stage -> report(reporter, stage)).toList();
        var peer = reporter.equals(ONE) ? OTHER : ONE;
        var events =
                entity.decide(state, new TunnelCommand.DeliverReports(peer, tunnelReports))
                        .events();
        events.forEach(event -> state = entity.evolve(state, event));
        return events;
    }

    private TunnelReport report(Subject reporter, Stage stage) {
        var origin =
                new ReportOrigin(
                        reporter,
                        new ReportId(1, ++reports),
                        Way.NONE,
                        ReportCause.of(rule),
                        Instant.EPOCH,
                        clock,
                        Instant.ofEpochMilli(900));
        return new TunnelReport(stage, origin);
    }
}
