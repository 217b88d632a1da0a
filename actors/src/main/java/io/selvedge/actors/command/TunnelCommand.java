// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.RecordSubjectId;
import java.util.List;

/** A command for the Tunnel entity, which journals the history of the tunnel between two nodes. */
public sealed interface TunnelCommand extends EntityCommand {
  @Override
  default EntityKind kind() {
    return EntityKind.TUNNEL;
  }

  /**
   * Delivers one node's reports about a tunnel, oldest first. The Tunnel entity acknowledges every
   * delivery after the reports are journaled.
   *
   * @param peer the node at the other end of the tunnel
   */
  record DeliverReports(RecordSubjectId peer, List<TunnelEvent> reports) implements TunnelCommand {
    public DeliverReports {
      reports = List.copyOf(reports);
      if (reports.isEmpty()) {
        throw new IllegalArgumentException("a tunnel command must contain at least one report");
      }
    }
  }
}
