// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Version;
import io.selvedge.replication.record.SignedRecord;
import java.nio.ByteBuffer;

/**
 * What the index keeps of one record: all that merging and comparing ask, and no body.
 *
 * @param hash the {@link SignedRecord#hash}, by which the body is found
 * @param size the {@link SignedRecord#size}
 */
public record IndexEntry(
        Bytes slotHash, Bytes hash, RecordKey writer, long epoch, long sequence, int type, int size)
        implements Comparable<IndexEntry> {
    public static IndexEntry of(SignedRecord record) {
        var header = record.header();
        return new IndexEntry(
                record.slotHash(),
                record.hash(),
                header.writer(),
                header.version().epoch(),
                header.version().sequence(),
                header.type().number(),
                record.size());
    }

    /** The same, with an equal key that is held already. */
    @SuppressWarnings("ReferenceEquality") // an equal key that is another object is what it is for
    IndexEntry sharing(RecordKey key) {
        return key == writer
                ? this
                : new IndexEntry(slotHash, hash, key, epoch, sequence, type, size);
    }

    public Version version() {
        return new Version(epoch, sequence);
    }

    int compareVersion(IndexEntry other) {
        int byEpoch = Long.compare(epoch, other.epoch);
        return byEpoch != 0 ? byEpoch : Long.compare(sequence, other.sequence);
    }

    boolean isOf(SignedRecord record) {
        return hash.equals(record.hash());
    }

    /** Slot, version and hash: what digests are made of. */
    byte[] digested() {
        return ByteBuffer.allocate(slotHash.size() + 16 + hash.size())
                .put(slotHash.toArray())
                .putLong(epoch)
                .putLong(sequence)
                .put(hash.toArray())
                .array();
    }

    /** By slot, and of one slot the higher hash first. */
    @Override
    public int compareTo(IndexEntry other) {
        int bySlot = slotHash.compareTo(other.slotHash);
        return bySlot != 0 ? bySlot : other.hash.compareTo(hash);
    }
}
