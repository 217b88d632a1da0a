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
 * What is held of one slot: one record, or two of one version, the higher hash first. Keeping the
 * two highest of any number makes the proof of equivocation a join too.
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

    /** The sizes of its records, summed. */
    public int bytes() {
        return cards.stream().mapToInt(IndexEntry::size).sum();
    }

    /** What becomes of a record of this slot. */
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

    /** With another record of the same version. */
    SlotRecords with(IndexEntry card) {
        return new SlotRecords(
                Stream.concat(cards.stream(), Stream.of(card)).sorted().limit(2).toList());
    }

    @Nullable SlotRecords without(IndexEntry card) {
        var rest = cards.stream().filter(held -> !held.hash().equals(card.hash())).toList();
        return rest.isEmpty() ? null : new SlotRecords(rest);
    }
}
