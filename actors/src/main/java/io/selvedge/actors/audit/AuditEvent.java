// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.Hlc;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an event means to the read side.
 *
 * @param standings what it changes in how things stand
 * @param name by which people call the entity from now on; null when the event names none
 */
public record AuditEvent(HistoryEntry entry, List<FactChange> standings, @Nullable String name) {
    public AuditEvent {
        standings = List.copyOf(standings);
    }

    public EntityId entity() {
        return entry.entity();
    }

    /**
     * The same in its place behind the entity's event before it, where a clock was wrong: nothing
     * was before it was decided, and nothing after it was heard of.
     */
    AuditEvent after(Hlc before) {
        var heard = new Hlc(Math.max(0, entry.receivedAt().toEpochMilli()), 0);
        boolean isDecided = entry.reporter() == null;
        if (!isDecided && entry.happened().millis() <= heard.millis()) {
            return this;
        }
        return new AuditEvent(entry.at(heard.max(before)), standings, name);
    }

    /** By the logical clock; at least 1. */
    long millis() {
        return Math.clamp(entry.happened().millis(), 1, IntervalTreeNode.LATEST);
    }
}
