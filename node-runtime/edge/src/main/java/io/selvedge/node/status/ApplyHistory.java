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
 * Records, for the last few configuration revisions from the authority, when this node applied each revision and when it was first healthy with it. Times are monotonic nanoseconds. Thread-safe.
 */
public final class ApplyHistory {
    static final int KEPT = 16;

    private final Deque<Arrival> latest = new ArrayDeque<>();
    private @Nullable View seen;

    /**
     * A configuration revision that this node has applied.
     * @param told the digest of the node's configuration, as computed by {@link GrantDigest#told}
     * @param fresh whether the revision arrived while the agent was running; otherwise it may have been applied long before
     * @param carriedAt the time at which the node was first healthy with this revision, or null if it has not been yet
     */
    public record Arrival(String told, boolean fresh, long heldAt, @Nullable Long carriedAt) {}

    /**
     * Records that the plan for a view is fully applied to the host. The call is cheap unless the authority's records have changed.
     */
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

    @SuppressWarnings("ReferenceEquality") // the identity check is only a shortcut
    private static boolean saysTheSame(View before, View now) {
        if (before == now) {
            return true;
        }
        var change = now.since(before);
        return change.granted().isEmpty()
                && change.communities().isEmpty()
                && Objects.equals(before.settings(), now.settings());
    }

    /**
     * Returns whether the node has not yet been healthy with the latest revision.
     */
    synchronized boolean isAwaited() {
        return !latest.isEmpty() && latest.getLast().carriedAt() == null;
    }

    /**
     * Records that the node is healthy with the latest applied revision.
     */
    synchronized void carried(long at) {
        if (isAwaited()) {
            var last = latest.removeLast();
            latest.addLast(new Arrival(last.told(), last.fresh(), last.heldAt(), at));
        }
    }

    /**
     * Returns the retained revisions, oldest first.
     */
    public synchronized List<Arrival> latest() {
        return List.copyOf(latest);
    }
}
