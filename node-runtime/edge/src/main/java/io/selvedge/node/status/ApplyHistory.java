// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.explain.GrantDigest;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * When the machine held what the authority tells this node, and when the node carried with it, for
 * the last few times that it was told something else. Times are nanoseconds of a clock that never
 * jumps. Thread-safe.
 */
public final class ApplyHistory {
    static final int KEPT = 16;

    private final Deque<Arrival> latest = new ArrayDeque<>();
    private @Nullable View seen;

    /**
     * Something that the node was told.
     *
     * @param told as {@link GrantDigest#told} has it
     * @param fresh whether it came while the node ran; else it may have held it long before
     * @param carriedAt null while it was not seen to carry
     */
    public record Arrival(String told, boolean fresh, long heldAt, @Nullable Long carriedAt) {}

    /** The machine holds all that is believed. Costs little unless the authority said more. */
    synchronized void held(View view, Subject self, long at) {
        var before = seen;
        seen = view;
        if (before != null && saysTheSame(before, view)) {
            return;
        }
        var told = GrantDigest.told(view, self);
        if (latest.isEmpty() || !latest.getLast().told().equals(told)) {
            latest.addLast(new Arrival(told, !latest.isEmpty(), at, null));
            if (latest.size() > KEPT) {
                latest.removeFirst();
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // a shortcut
    private static boolean saysTheSame(View before, View now) {
        if (before == now) {
            return true;
        }
        var change = now.since(before);
        return change.granted().isEmpty()
                && change.communities().isEmpty()
                && Objects.equals(before.settings(), now.settings());
    }

    /** Whether the latest was not seen to carry. */
    synchronized boolean isAwaited() {
        return !latest.isEmpty() && latest.getLast().carriedAt() == null;
    }

    /** The node carries, with what its machine holds. */
    synchronized void carried(long at) {
        if (isAwaited()) {
            var last = latest.removeLast();
            latest.addLast(new Arrival(last.told(), last.fresh(), last.heldAt(), at));
        }
    }

    /** The latest at the end. */
    public synchronized List<Arrival> latest() {
        return List.copyOf(latest);
    }
}
