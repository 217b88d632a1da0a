// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.EntityDecision;
import io.selvedge.model.Report.Stage;

/**
 * The event-sourced entity that journals the history of the tunnel between two nodes. Each node's
 * reports are journaled exactly once and in order.
 */
public final class TunnelEntity implements Entity<TunnelCommand, TunnelEvent, TunnelState> {
    @Override
    public TunnelState empty() {
        return TunnelState.EMPTY;
    }

    @Override
    public EntityDecision<TunnelEvent> decide(TunnelState state, TunnelCommand command) {
        return switch (command) {
            case TunnelCommand.DeliverReports(var peer, var reports) -> {
                var builder = new DecisionBuilder<TunnelEvent, TunnelState>(state, this::evolve);
                for (var each : reports) {
                    if (!builder.state().isDuplicate(each.account())
                            && isRelevant(builder.state(), each)) {
                        builder.emit(
                                event(
                                        builder.state().effectiveStage(each),
                                        builder.state().withCorrectedTime(each.account())));
                    }
                }
                var last = reports.getLast().account();
                builder.send(
                        new CommandEnvelope(
                                last.reporter().toString(),
                                new NodeCommand.AckTunnelReports(peer, last.report())));
                yield builder.build();
            }
        };
    }

    @Override
    public TunnelState evolve(TunnelState state, TunnelEvent event) {
        return state.with(new TunnelReport(stage(event), event.account()));
    }

    /**
     * Returns whether a report must be journaled. A removal is ignored unless the reporting node
     * had previously reported the tunnel.
     */
    private static boolean isRelevant(TunnelState state, TunnelReport report) {
        return report.stage() != Stage.REMOVED || state.isPlannedBy(report.account().reporter());
    }

    private static TunnelEvent event(Stage stage, ReportOrigin origin) {
        return switch (stage) {
            case PLANNED -> new TunnelEvent.Planned(origin);
            case ESTABLISHED -> new TunnelEvent.Established(origin);
            case RELAYED -> new TunnelEvent.Relayed(origin);
            case LOST -> new TunnelEvent.Lost(origin);
            case MOVED -> new TunnelEvent.Moved(origin);
            case REKEYED -> new TunnelEvent.Rekeyed(origin);
            case REFUSED -> new TunnelEvent.Refused(origin);
            case REMOVED -> new TunnelEvent.Removed(origin);
        };
    }

    private static Stage stage(TunnelEvent event) {
        return switch (event) {
            case TunnelEvent.Planned _ -> Stage.PLANNED;
            case TunnelEvent.Established _ -> Stage.ESTABLISHED;
            case TunnelEvent.Relayed _ -> Stage.RELAYED;
            case TunnelEvent.Lost _ -> Stage.LOST;
            case TunnelEvent.Moved _ -> Stage.MOVED;
            case TunnelEvent.Rekeyed _ -> Stage.REKEYED;
            case TunnelEvent.Refused _ -> Stage.REFUSED;
            case TunnelEvent.Removed _ -> Stage.REMOVED;
        };
    }
}
