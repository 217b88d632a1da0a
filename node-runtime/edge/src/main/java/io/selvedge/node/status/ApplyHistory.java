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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records, for the last few configuration revisions from the authority, when this node applied each
 * revision and when it was first healthy with it. Times are monotonic nanoseconds. Thread-safe.
 */
public final class ApplyHistory {
    static final int MAX_REVISIONS = 16;

    private final Deque<Revision> revisions = new ArrayDeque<>();
    private @Nullable View lastView;

    /**
     * A configuration revision that this node has applied.
     *
     * @param digest the digest of the node's configuration, as computed by {@link
     *     GrantDigest#expectedOn}
     * @param fresh whether the revision arrived while the agent was running; otherwise it may have
     *     been applied long before
     * @param healthyAt the time at which the node was first healthy with this revision, or null if
     *     it has not been yet
     */
    public record AppliedRevision(
            String digest, boolean fresh, long appliedAt, @Nullable Long healthyAt) {}

    /** A revision whose digest is computed when it is first read. */
    private static final class Revision {
        private Supplier<String> digest;
        private final boolean fresh;
        private final long appliedAt;
        private @Nullable Long healthyAt;

        Revision(Supplier<String> digest, boolean fresh, long appliedAt) {
            this.digest = digest;
            this.fresh = fresh;
            this.appliedAt = appliedAt;
        }

        AppliedRevision read() {
            var value = digest.get();
            digest = () -> value;
            return new AppliedRevision(value, fresh, appliedAt, healthyAt);
        }
    }

    /** Records that the plan for a view is fully applied to the host. */
    synchronized void onApplied(View view, Subject self, long at) {
        var before = lastView;
        lastView = view;
        if (before != null && hasSameConfig(before, view)) {
            return;
        }
        var digest = GrantDigest.deferred(view, self);
        var own = view.grant(self);
        // The digest of a node in the cloud covers all records, so every change is a new revision.
        if (revisions.isEmpty()
                || (own != null && !own.payload().isEdge())
                || !revisions.getLast().read().digest().equals(digest.get())) {
            revisions.addLast(new Revision(digest, !revisions.isEmpty(), at));
            if (revisions.size() > MAX_REVISIONS) {
                revisions.removeFirst();
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // the identity check is only a shortcut
    private static boolean hasSameConfig(View before, View now) {
        if (before == now) {
            return true;
        }
        var change = now.since(before);
        return change.changedGrants().isEmpty()
                && change.communities().isEmpty()
                && Objects.equals(before.settings(), now.settings());
    }

    /** Returns whether the node has not yet been healthy with the latest revision. */
    synchronized boolean isPending() {
        return !revisions.isEmpty() && revisions.getLast().healthyAt == null;
    }

    /** Records that the node is healthy with the latest applied revision. */
    synchronized void onHealthy(long at) {
        if (isPending()) {
            revisions.getLast().healthyAt = at;
        }
    }

    /** Returns the retained revisions, oldest first. */
    public synchronized List<AppliedRevision> revisions() {
        return revisions.stream().map(Revision::read).toList();
    }
}
