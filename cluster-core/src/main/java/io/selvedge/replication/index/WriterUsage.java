// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.RecordKey;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** How much is held of each writer of whom something is. Owned by one thread. */
public final class WriterUsage {
    private final Map<RecordKey, Share> shares = new HashMap<>();

    /** What is held of one writer. */
    public record Share(RecordKey writer, int records, long bytes) {
        private Share plus(IndexEntry entry, int sign) {
            return new Share(writer, records + sign, bytes + sign * (long) entry.size());
        }
    }

    Share of(RecordKey writer) {
        return shares.getOrDefault(writer, new Share(writer, 0, 0));
    }

    /** A view. */
    Collection<Share> all() {
        return Collections.unmodifiableCollection(shares.values());
    }

    /** Returns the writer's key as it is held here already: one object for all its records. */
    RecordKey add(IndexEntry entry) {
        var share = of(entry.writer()).plus(entry, 1);
        shares.put(share.writer(), share);
        return share.writer();
    }

    void remove(IndexEntry entry) {
        var share = of(entry.writer()).plus(entry, -1);
        if (share.records() == 0) {
            shares.remove(share.writer());
        } else {
            shares.put(share.writer(), share);
        }
    }

    WriterUsage copy() {
        var copy = new WriterUsage();
        copy.shares.putAll(shares);
        return copy;
    }
}
