// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What an IKE daemon says of its associations, one listing after the other. While a child is
 * rekeyed, one listing may show neither it nor its successor: so a child is gone when two have
 * missed it. Owned by one thread.
 */
public final class SaListDebouncer {
    private List<IkeSa> listed = List.of();
    private List<IkeSa> believed = List.of();

    /** Takes the next; false when a child is in doubt, and another is to come soon. */
    public boolean take(List<IkeSa> next) {
        var before =
                listed.stream()
                        .collect(Collectors.toMap(IkeSa::id, Function.identity(), (one, _) -> one));
        listed = next;
        believed =
                next.stream()
                        .map(each -> {
                            var earlier = before.get(each.id());
                            return earlier != null && hasLostChild(earlier, each) ? earlier : each;
                        })
                        .toList();
        return believed.equals(listed);
    }

    /** As of the last; nothing before the first. */
    public List<IkeSa> believed() {
        return believed;
    }

    private static boolean hasLostChild(IkeSa earlier, IkeSa later) {
        // A daemon that started anew gives the same numbers to others.
        return later.connection().equals(earlier.connection())
                && later.state() == IkeSa.State.ESTABLISHED
                && earlier.children().stream()
                        .anyMatch(child ->
                                later.children().stream()
                                        .noneMatch(other ->
                                                other.local().equals(child.local())
                                                        && other.remote().equals(child.remote())));
    }
}
