// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import org.jspecify.annotations.Nullable;

/**
 * A change that an event makes to the current facts about an entity in the audit log.
 *
 * @param part the aspect of the entity that changes; each part has at most one fact at a time
 * @param fact the new fact, or null if the part no longer has a fact
 * @param isFound whether the fact may already have been true before the event; if the same fact is
 *     on record, that fact keeps its start time
 */
public record FactChange(String part, @Nullable AuditFact fact, boolean isFound) {
    public FactChange(String part, @Nullable AuditFact fact) {
        this(part, fact, false);
    }

    /**
     * Returns whether this change only confirms the previous fact, which then remains in effect
     * with its original start time.
     */
    boolean confirms(@Nullable AuditFact previous) {
        return isFound
                && fact != null
                && previous != null
                && (fact.equals(previous) || previous.equals(after(null)));
    }

    /**
     * Returns the fact that replaces the previous fact. A tunnel state that a node found without
     * any earlier state on record is marked as undated.
     */
    @Nullable AuditFact after(@Nullable AuditFact previous) {
        return isFound && previous == null && fact instanceof AuditFact.TunnelEnd end
                ? new AuditFact.TunnelEnd(end.reporter(), end.health(), end.detail(), true)
                : fact;
    }
}
