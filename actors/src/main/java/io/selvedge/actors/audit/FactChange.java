// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import org.jspecify.annotations.Nullable;

/**
 * What stands of an entity since an event.
 *
 * @param part what of it: of each part one fact stands at a time
 * @param fact null when nothing stands any more
 * @param isFound whether it may have stood before the event: if it did, it goes on
 */
public record FactChange(String part, @Nullable Fact fact, boolean isFound) {
    public FactChange(String part, @Nullable Fact fact) {
        this(part, fact, false);
    }

    /** Whether what stood before goes on. */
    boolean goesOn(@Nullable Fact before) {
        return isFound
                && fact != null
                && before != null
                && (fact.equals(before) || before.equals(after(null)));
    }

    /** What stands in place of what stood before. */
    @Nullable Fact after(@Nullable Fact before) {
        return isFound && before == null && fact instanceof Fact.TunnelEnd end
                ? new Fact.TunnelEnd(end.reporter(), end.health(), end.detail(), true)
                : fact;
    }
}
