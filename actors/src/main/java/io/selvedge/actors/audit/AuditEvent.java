// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.HybridTimestamp;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A journaled entity event, converted to the form that is written to the audit tables.
 *
 * @param changes the changes that the event makes to the entity's state in the audit log
 * @param name the entity's display name from this event on, or null if the event sets no name
 */
public record AuditEvent(
    AuditHistoryEntry entry, List<AuditFactChange> changes, @Nullable String name) {
  public AuditEvent {
    changes = List.copyOf(changes);
  }

  public EntityId entity() {
    return entry.entity();
  }

  /**
   * Returns this event with a timestamp that is protected against clock skew. Two kinds of events
   * get their arrival time as their timestamp: decisions of the authority, and node reports that
   * are dated later than their arrival. The new timestamp is never earlier than {@code previous},
   * the time of the entity's previous event. An outage retains its start, and all other events are
   * returned unchanged.
   */
  AuditEvent withCorrectedTime(HybridTimestamp previous) {
    var received = new HybridTimestamp(Math.max(0, entry.receivedAt().toEpochMilli()), 0);
    if (entity().kind() == EntityKind.SITE && entry.happened().compareTo(received) < 0) {
      return new AuditEvent(entry.at(entry.happened().max(previous)), changes, name);
    }
    boolean isDecided = entry.reporter() == null;
    if (!isDecided && entry.happened().millis() <= received.millis()) {
      return this;
    }
    return new AuditEvent(entry.at(received.max(previous)), changes, name);
  }

  /** Returns the event's hybrid logical clock time as Unix time in milliseconds, at least 1. */
  long millis() {
    return Math.clamp(entry.happened().millis(), 1, RelationalIntervalTree.LATEST);
  }
}
