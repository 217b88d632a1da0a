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
 * The last changes of what is wanted, and what the authority made of each: on the cloud node that
 * reads the manifests, since it began to. Thread-safe.
 */
public final class ChangeLog {
    static final int KEPT = 16;

    /** Of a large fabric fewer changes are kept, for each takes views of all its nodes. */
    private static final int NODES_KEPT = 50_000;

    /**
     * So long after its entities were told of a change the authority's records still follow from
     * it: some come from other cloud nodes. What it says later is no part of any change.
     */
    static final Duration FOLLOWS = Duration.ofSeconds(10);

    private final LongSupplier clock;
    private final Deque<Change> changes = new ArrayDeque<>();
    private @Nullable View latest;
    private @Nullable Long done;

    /**
     * A change of what is wanted.
     *
     * @param id names what is wanted since
     * @param at when the authority began with it, in nanoseconds of a clock that never jumps
     * @param before what was believed then; null when it had been wanted before this node began
     * @param after what was believed once the authority had done its part
     */
    record Change(String id, long at, @Nullable View before, View after) {}

    public ChangeLog(LongSupplier clock) {
        this.clock = clock;
    }

    /** Hears what is believed, whenever that is something else. */
    public synchronized void believe(View view) {
        latest = view;
        var last = changes.peekLast();
        if (last != null && (done == null || clock.getAsLong() - done < FOLLOWS.toNanos())) {
            changes.removeLast();
            changes.addLast(new Change(last.id(), last.at(), last.before(), view));
        }
    }

    /**
     * Records the progress of the authority. An ID is null until the authority has such a change.
     *
     * @param coming the ID of the change that the authority is applying
     * @param fulfilled the ID of the last change that the authority applied completely
     */
    public synchronized void heard(@Nullable String coming, @Nullable String fulfilled) {
        var believed = latest;
        var last = changes.peekLast();
        if (coming != null && believed != null && (last == null || !last.id().equals(coming))) {
            changes.addLast(
                    new Change(
                            coming, clock.getAsLong(), last == null ? null : believed, believed));
            done = null;
            int nodes = Math.max(1, believed.grants().size());
            while (changes.size() > Math.clamp(NODES_KEPT / nodes, 2, KEPT)) {
                changes.removeFirst();
            }
        }
        if (done == null && !changes.isEmpty()) {
            done =
                    Objects.equals(changes.getLast().id(), fulfilled)
                            ? (Long) clock.getAsLong()
                            : null;
        }
    }

    /** The latest at the end. */
    synchronized List<Change> changes() {
        return List.copyOf(changes);
    }

    /** The latest whose name begins so; -1 for none. */
    static int find(List<Change> changes, String id) {
        int index = changes.size() - 1;
        while (index >= 0 && !changes.get(index).id().startsWith(id)) {
            index--;
        }
        return index;
    }

    /** Why nothing can be said of a change. */
    static String without(List<Change> known, String id) {
        return known.isEmpty()
                ? "no change is known here: ask the cloud node that reads the manifests"
                : "'%s' is none of the last %d changes since this node began: %s"
                        .formatted(
                                id,
                                KEPT,
                                known.reversed().stream()
                                        .map(Change::id)
                                        .collect(Collectors.joining(", ")));
    }
}
