// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import org.jspecify.annotations.Nullable;

/**
 * A change that an event makes to an entity's state in the audit log. The state consists of parts,
 * such as a node's declaration and its addresses, and each part has at most one value ({@link
 * AuditFact}) at a time.
 *
 * @param part the name of the part that changes
 * @param fact the new value, or null to clear the part
 * @param isFound whether the value may already have been true before the event; if so, an equal
 *     stored value retains its start time
 */
public record AuditFactChange(String part, @Nullable AuditFact fact, boolean isFound) {
    public AuditFactChange(String part, @Nullable AuditFact fact) {
        this(part, fact, false);
    }

    /**
     * Returns whether this change only repeats the value that the audit log already has. The stored
     * value then retains its original start time.
     */
    boolean confirms(@Nullable AuditFact previous) {
        return isFound
                && fact != null
                && previous != null
                && (fact.equals(previous) || previous.equals(after(null)));
    }

    /**
     * Returns the value to store in the audit log in place of {@code previous}. A tunnel state is
     * marked as having an unknown start time if the node did not observe the change and there is no
     * previous state.
     */
    @Nullable AuditFact after(@Nullable AuditFact previous) {
        return isFound && previous == null && fact instanceof AuditFact.TunnelEnd end
                ? new AuditFact.TunnelEnd(end.reporter(), end.health(), end.detail(), true)
                : fact;
    }
}
