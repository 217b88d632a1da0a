// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.replication.record.SignedRecord;
import io.selvedge.report.ReportAck;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The side-effect-free logic of a sharded, event-sourced entity. The actor that runs the entity
 * persists the events from {@link #decide} in order, applies them to the state, and only then sends
 * the outgoing commands.
 *
 * <p>After a crash, any prefix of the events may be persisted and all outgoing messages may be
 * lost. A repeated command must therefore produce only the missing events, and none once all are
 * persisted. The commands from {@link #outstanding} are resent after recovery and then
 * periodically.
 */
public interface EventSourcedEntity<C extends EntityCommand, E, S> {
  /** Returns the entity's state before its first event. */
  S empty();

  /** Handles a command and returns the resulting events, outgoing commands and problems. */
  EntityCommandResult<E> decide(S state, C command);

  /**
   * Returns the state after applying an event. Throws an exception if the event is invalid in the
   * given state, which indicates a corrupt journal.
   */
  S evolve(S state, E event);

  /** Returns the commands to other entities that have not been answered yet and must be resent. */
  default List<CommandEnvelope> outstanding(S state) {
    return List.of();
  }

  /**
   * Returns the acknowledgement to send to a node once the reports in its command are persisted.
   * Returns null for commands that are not acknowledged to a node.
   */
  default @Nullable ReportAck receipt(S state, C command) {
    return null;
  }

  /** Returns the latest version of each record that the entity has published. */
  default List<SignedRecord> currentRecords(S state) {
    return List.of();
  }

  /** Answers a read-only query from the entity's state. */
  default EntityQueryResult query(S state, EntityQuery<?> query) {
    if (query instanceof PublishedRecords.PageQuery from) {
      return from.of(currentRecords(state));
    }
    throw new IllegalArgumentException("this kind of entity does not support the query " + query);
  }

  /** Returns the record that an event publishes, if any. */
  default Optional<SignedRecord> published(E event) {
    return Optional.empty();
  }
}
