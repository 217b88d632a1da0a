// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.Hlc;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A journaled entity event, converted to the form that is written to the audit tables.
 *
 * @param changes the changes that the event makes to the entity's current facts
 * @param name the entity's display name from this event on, or null if the event sets no name
 */
public record AuditEvent(HistoryEntry entry, List<FactChange> changes, @Nullable String name) {
    public AuditEvent {
        changes = List.copyOf(changes);
    }

    public EntityId entity() {
        return entry.entity();
    }

    /**
     * Returns this event with its timestamp corrected for wrong clocks. An authority decision, or a
     * node's report that is dated later than its arrival, gets its arrival time, but no earlier
     * than the entity's previous event. Other reports are unchanged.
     */
    AuditEvent withCorrectedTime(Hlc previous) {
        var received = new Hlc(Math.max(0, entry.receivedAt().toEpochMilli()), 0);
        boolean isDecided = entry.reporter() == null;
        if (!isDecided && entry.happened().millis() <= received.millis()) {
            return this;
        }
        return new AuditEvent(entry.at(received.max(previous)), changes, name);
    }

    /**
     * Returns the event's hybrid logical clock time in milliseconds since the epoch, at least 1.
     */
    long millis() {
        return Math.clamp(entry.happened().millis(), 1, IntervalTreeNode.LATEST);
    }
}
