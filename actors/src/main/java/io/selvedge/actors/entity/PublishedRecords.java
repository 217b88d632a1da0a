// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/**
 * Records that an entity has published and that stand, or a part of them.
 *
 * @param size of all of them
 */
public record PublishedRecords(List<SignedRecord> records, int size) implements QueryResult {
    public PublishedRecords {
        records = List.copyOf(records);
    }

    /** Asks for them, from a number on: the first is 0. */
    public record From(int first) implements Query<PublishedRecords> {
        @Override
        public Class<PublishedRecords> result() {
            return PublishedRecords.class;
        }

        PublishedRecords of(List<SignedRecord> all) {
            var rest = all.subList(Math.min(first, all.size()), all.size());
            return new PublishedRecords(
                    MessageChunks.first(rest.iterator(), SignedRecord::size, MessageChunks.SIZE),
                    all.size());
        }
    }
}
