// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.RecordKey;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the number and total size of the stored records per writer. Not thread-safe.
 */
public final class WriterUsage {
    private final Map<RecordKey, Share> shares = new HashMap<>();

    /**
     * The number and total size of one writer's stored records.
     */
    public record Share(RecordKey writer, int records, long bytes) {
        private Share plus(IndexEntry entry, int sign) {
            return new Share(writer, records + sign, bytes + sign * (long) entry.size());
        }
    }

    Share of(RecordKey writer) {
        return shares.getOrDefault(writer, new Share(writer, 0, 0));
    }

    /**
     * Returns a read-only view of the usage of all writers.
     */
    Collection<Share> all() {
        return Collections.unmodifiableCollection(shares.values());
    }

    /**
     * Adds a record to its writer's usage. Returns the canonical instance of the writer's key, which all its index entries share.
     */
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
