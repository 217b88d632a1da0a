// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.model.Report.Stage;

/**
 * The event-sourced entity that journals the history of the tunnel between two nodes. Each node's reports are journaled exactly once and in order.
 */
public final class TunnelEntity implements Entity<TunnelCommand, TunnelEvent, TunnelState> {
    @Override
    public TunnelState empty() {
        return TunnelState.EMPTY;
    }

    @Override
    public Decision<TunnelEvent> decide(TunnelState state, TunnelCommand command) {
        return switch (command) {
            case TunnelCommand.Hear(var peer, var said) -> {
                var step = new DecisionBuilder<TunnelEvent, TunnelState>(state, this::evolve);
                for (var each : said) {
                    if (!step.state().hasHeard(each.account()) && exists(step.state(), each)) {
                        step.happen(
                                event(
                                        step.state().meaning(each),
                                        step.state().inOrder(each.account())));
                    }
                }
                var last = said.getLast().account();
                step.send(
                        new CommandEnvelope(
                                last.reporter().toString(),
                                new NodeCommand.Told(peer, last.report())));
                yield step.decision();
            }
        };
    }

    @Override
    public TunnelState evolve(TunnelState state, TunnelEvent event) {
        return state.with(new TunnelReport(stage(event), event.account()));
    }

    /**
     * Returns whether a report must be journaled. A removal is ignored unless the reporting node had previously reported the tunnel.
     */
    private static boolean exists(TunnelState state, TunnelReport said) {
        return said.stage() != Stage.REMOVED || state.isHadBy(said.account().reporter());
    }

    private static TunnelEvent event(Stage stage, ReportOrigin account) {
        return switch (stage) {
            case PLANNED -> new TunnelEvent.Planned(account);
            case ESTABLISHED -> new TunnelEvent.Established(account);
            case RELAYED -> new TunnelEvent.Relayed(account);
            case LOST -> new TunnelEvent.Lost(account);
            case MOVED -> new TunnelEvent.Moved(account);
            case REKEYED -> new TunnelEvent.Rekeyed(account);
            case REFUSED -> new TunnelEvent.Refused(account);
            case REMOVED -> new TunnelEvent.Removed(account);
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
