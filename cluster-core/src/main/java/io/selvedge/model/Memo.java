// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * What was last made of each of many things, of which few change from one round to the next. Owned
 * by one thread.
 *
 * @param <I> all that a result depends on; immutable, and cheaper to compare than to work on
 */
public final class Memo<I, O> {
    private final Map<String, Made<I, O>> made = new HashMap<>();

    private record Made<I, O>(I of, O result) {}

    /** The former result under this name if it was made of the same, else a new one. */
    public O get(String name, I input, Supplier<O> make) {
        var known = made.get(name);
        var result = known != null && known.of().equals(input) ? known.result() : make.get();
        made.put(
                name,
                new Made<>(input, result)); // Also when equal, so that the former input can go.
        return result;
    }

    /** Forgets all other names. */
    public void retain(Set<String> names) {
        made.keySet().retainAll(names);
    }
}
