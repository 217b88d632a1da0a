// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.entity.EventSourcedEntity;

/**
 * The event-sourced entity that journals the history of the tunnel between two nodes. Each node's
 * reports are journaled exactly once and in order.
 */
public final class TunnelEntity
    implements EventSourcedEntity<TunnelCommand, TunnelEvent, TunnelState> {
  @Override
  public TunnelState empty() {
    return TunnelState.EMPTY;
  }

  @Override
  public EntityCommandResult<TunnelEvent> decide(TunnelState state, TunnelCommand command) {
    return switch (command) {
      case TunnelCommand.DeliverReports(var peer, var reports) -> {
        var builder = new EntityCommandResultBuilder<TunnelEvent, TunnelState>(state, this::evolve);
        for (var each : reports) {
          if (builder.state().accepts(each)) {
            builder.emit(builder.state().corrected(each));
          }
        }
        var last = reports.getLast().origin();
        builder.send(
            new CommandEnvelope(
                last.reporter().toString(), new NodeCommand.AckTunnelReports(peer, last.report())));
        yield builder.build();
      }
    };
  }

  @Override
  public TunnelState evolve(TunnelState state, TunnelEvent event) {
    return state.with(event);
  }
}
