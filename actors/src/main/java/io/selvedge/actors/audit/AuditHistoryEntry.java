// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One event in the audit history of an entity, with a human-readable summary for the history
 * command.
 *
 * @param sequence the event's position in the entity's journal, starting at 1
 * @param event the event's name, such as {@code declared} or {@code established}
 * @param happened the time of the event on the fabric's hybrid logical clock, which orders the
 *     history
 * @param nodeTime the time on the reporting node's clock, or null for a decision of the authority
 * @param receivedAt the time at which the authority received the report or made the decision
 * @param reporter the reporting node, or null for a decision of the authority
 * @param details the event itself, as JSON
 */
public record AuditHistoryEntry(
    EntityId entity,
    long sequence,
    String event,
    String message,
    HybridTimestamp happened,
    @Nullable Instant nodeTime,
    Instant receivedAt,
    @Nullable String reporter,
    @Nullable AuditEventCause cause,
    String details) {
  AuditHistoryEntry at(HybridTimestamp moment) {
    return new AuditHistoryEntry(
        entity, sequence, event, message, moment, nodeTime, receivedAt, reporter, cause, details);
  }
}
