// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What an intent was last made of: it stands in for what is refused now.
 *
 * @param objects by {@link Declaration#key}
 * @param hosts the addresses of host names
 */
public record LastGood(
        SortedMap<String, KeptObject> objects, SortedMap<String, List<IpAddress>> hosts) {
    public static final LastGood NOTHING = new LastGood(new TreeMap<>(), new TreeMap<>());

    public LastGood {
        objects = Collections.unmodifiableSortedMap(new TreeMap<>(objects));
        hosts = Collections.unmodifiableSortedMap(new TreeMap<>(hosts));
    }

    /**
     * An object that counts.
     *
     * @param file in which its source declared it
     */
    public record KeptObject(String file, Declaration declaration) {}

    /** The same objects, where names have these addresses. */
    public LastGood with(SortedMap<String, List<IpAddress>> addresses) {
        return new LastGood(objects, addresses);
    }

    /** Whether it is declared now as it was; where it stands does not matter. */
    boolean holds(Declaration declaration) {
        var before = objects.get(declaration.key());
        return before != null
                && (before.declaration().equals(declaration)
                        || before.declaration().content().equals(declaration.content()));
    }
}
