// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.replication.trust.View;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records the most recent changes of the desired state, with the view before and after each change.
 * The log is in memory, and is only filled on the cloud node that reads the manifests. Thread-safe.
 */
public final class ChangeLog {
    static final int MAX_CHANGES = 16;

    /**
     * The memory limit of the change log, as the number of retained changes times the number of
     * nodes. A change can store the state of all nodes, so a large fabric retains fewer changes.
     */
    private static final int MAX_NODE_ENTRIES = 50_000;

    /**
     * The period after the authority has processed a change during which new records still count as
     * results of that change. The period is needed because records that other cloud nodes publish
     * arrive later.
     */
    static final Duration SETTLE_TIME = Duration.ofSeconds(10);

    private final LongSupplier clock;
    private final Deque<Change> changes = new ArrayDeque<>();
    private @Nullable View latest;
    private @Nullable Long deliveredAt;

    /**
     * A change of the desired state.
     *
     * @param id the ID of the new desired state
     * @param at the time at which the authority started to process the change, in monotonic
     *     nanoseconds
     * @param before the view at that time, or null if this was already the desired state when the
     *     node started
     * @param after the view after the authority had processed the change
     */
    record Change(String id, long at, @Nullable View before, View after) {}

    public ChangeLog(LongSupplier clock) {
        this.clock = clock;
    }

    /** Updates the current view. Must be called whenever the view changes. */
    public synchronized void updateView(View view) {
        latest = view;
        var last = changes.peekLast();
        if (last != null
                && (deliveredAt == null
                        || clock.getAsLong() - deliveredAt < SETTLE_TIME.toNanos())) {
            changes.removeLast();
            changes.addLast(new Change(last.id(), last.at(), last.before(), view));
        }
    }

    /**
     * Records the progress of the authority. An ID is null until the authority has such a change.
     *
     * @param pendingId the ID of the change that the authority is applying
     * @param deliveredId the ID of the last change that the authority applied completely
     */
    public synchronized void recordProgress(
            @Nullable String pendingId, @Nullable String deliveredId) {
        var view = latest;
        var last = changes.peekLast();
        if (pendingId != null && view != null && (last == null || !last.id().equals(pendingId))) {
            changes.addLast(
                    new Change(pendingId, clock.getAsLong(), last == null ? null : view, view));
            deliveredAt = null;
            int nodes = Math.max(1, view.grants().size());
            while (changes.size() > Math.clamp(MAX_NODE_ENTRIES / nodes, 2, MAX_CHANGES)) {
                changes.removeFirst();
            }
        }
        if (deliveredAt == null && !changes.isEmpty()) {
            deliveredAt =
                    Objects.equals(changes.getLast().id(), deliveredId)
                            ? (Long) clock.getAsLong()
                            : null;
        }
    }

    /** Returns the retained changes, oldest first. */
    synchronized List<Change> changes() {
        return List.copyOf(changes);
    }

    /**
     * Returns the index of the latest change whose ID starts with the given prefix, or -1 if there
     * is none.
     */
    static int find(List<Change> changes, String id) {
        int index = changes.size() - 1;
        while (index >= 0 && !changes.get(index).id().startsWith(id)) {
            index--;
        }
        return index;
    }

    /** Returns the error message for a change ID that is not in the log. */
    static String notFoundMessage(List<Change> known, String id) {
        return known.isEmpty()
                ? "this node has no record of changes to the manifests: run the command on the"
                        + " cloud node that reads the manifests"
                : "change '%s' is not among the last %d changes since this node started: %s"
                        .formatted(
                                id,
                                MAX_CHANGES,
                                known.reversed().stream()
                                        .map(Change::id)
                                        .collect(Collectors.joining(", ")));
    }
}
