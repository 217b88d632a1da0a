// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Compares two versions of a map whose unchanged values are usually the same instances. */
final class MapChanges {
    private MapChanges() {}

    /** Returns the keys that were added, removed or given a different value. */
    @SuppressWarnings("ReferenceEquality") // an unchanged map is usually the same instance
    static <K, V> List<K> changedKeys(Map<K, V> before, Map<K, V> after) {
        var changed = new ArrayList<K>();
        if (before == after) {
            return changed;
        }
        int retained = 0;
        for (var entry : after.entrySet()) {
            var old = before.get(entry.getKey());
            retained += old == null ? 0 : 1;
            if (!Objects.equals(old, entry.getValue())) {
                changed.add(entry.getKey());
            }
        }
        if (retained < before.size()) {
            before.keySet().stream().filter(key -> !after.containsKey(key)).forEach(changed::add);
        }
        return changed;
    }
}
