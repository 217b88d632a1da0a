// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.Version;
import io.selvedge.replication.index.RecordSet.Merged;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The index entries of one slot: one record, or two conflicting records with the same version, higher hash first. Retaining the two highest hashes makes the result independent of the order of arrival.
 */
public record SlotRecords(List<IndexEntry> cards) {
    public SlotRecords {
        cards = List.copyOf(cards);
    }

    public static SlotRecords of(IndexEntry card) {
        return new SlotRecords(List.of(card));
    }

    public IndexEntry highest() {
        return cards.getFirst();
    }

    public Bytes slotHash() {
        return highest().slotHash();
    }

    public Version version() {
        return highest().version();
    }

    public boolean isEquivocation() {
        return cards.size() > 1;
    }

    /**
     * Returns the total size of the slot's records in bytes.
     */
    public int bytes() {
        return cards.stream().mapToInt(IndexEntry::size).sum();
    }

    /**
     * Returns the result that merging a record into this slot would have.
     */
    Merged judge(IndexEntry card) {
        int newer = card.compareVersion(highest());
        if (newer != 0) {
            return newer > 0 ? Merged.ACCEPTED : Merged.SUPERSEDED;
        }
        if (cards.stream().anyMatch(held -> held.hash().equals(card.hash()))) {
            return Merged.ALREADY_KNOWN;
        }
        boolean outweighed = isEquivocation() && card.hash().compareTo(cards.getLast().hash()) < 0;
        return outweighed ? Merged.SUPERSEDED : Merged.EQUIVOCATION;
    }

    /**
     * Adds a conflicting record with the same version and retains the two entries with the highest hashes.
     */
    SlotRecords with(IndexEntry card) {
        return new SlotRecords(
                Stream.concat(cards.stream(), Stream.of(card)).sorted().limit(2).toList());
    }

    @Nullable SlotRecords without(IndexEntry card) {
        var rest = cards.stream().filter(held -> !held.hash().equals(card.hash())).toList();
        return rest.isEmpty() ? null : new SlotRecords(rest);
    }
}
