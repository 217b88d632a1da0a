// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Slot;
import io.selvedge.model.Version;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RecordGcRules;
import io.selvedge.replication.trust.Revocations;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records that a node holds, merged: an index on the heap over bodies that rest on disk.
 * Merging is a join: whatever the order and however often, the same records give the same set. Of a
 * slot the highest version is held; of different records with that same version the two with the
 * highest hashes, the proof that their writer <em>equivocates</em>. The proof is made of records
 * and so spreads as they do; the slot counts as absent for whoever believes, until a higher version
 * arrives.
 *
 * <p>A body stays on the heap until {@link #settle}. Verifies nothing: that comes before. Owned by
 * one thread; {@link #copy} for another.
 */
public final class RecordSet {
    /** The digest of a scope of which nothing is held. */
    public static final Bytes EMPTY_DIGEST = Sha256.shortened(Digests.sha256());

    /** The order of slots, within one scope. */
    private static final Comparator<SignedRecord> BY_SLOT =
            Comparator.comparing((SignedRecord record) -> record.header().type())
                    .thenComparing(record -> record.header().subject())
                    .thenComparing(record -> record.header().writer())
                    .thenComparing(SignedRecord::hash);

    private final @Nullable RecordBodies bodies;
    private final ScopeIndexes indexes;
    private final WriterUsage writers;
    private Map<Bytes, SignedRecord> unsettled = new HashMap<>();
    private final CorruptRecords losses;
    private final Map<Bytes, Scope> unreadable = new HashMap<>();
    private long revision;
    private int size;
    private long bytes;

    /** What became of a record that was merged. */
    public enum Merged {
        /** It is held now; what it superseded is not. */
        ACCEPTED,
        /** It was held before. */
        ALREADY_KNOWN,
        /** It is held now, as part of the proof that its writer equivocates. */
        EQUIVOCATION,
        /** What is held of its slot outweighs it. */
        SUPERSEDED
    }

    /** An empty set whose bodies never leave the heap. */
    public RecordSet() {
        this(null, new ScopeIndexes(), new WriterUsage(), new CorruptRecords());
    }

    /** An empty set. */
    public RecordSet(RecordBodies bodies) {
        this(bodies, new ScopeIndexes(), new WriterUsage(), new CorruptRecords());
    }

    private RecordSet(
            @Nullable RecordBodies bodies,
            ScopeIndexes indexes,
            WriterUsage writers,
            CorruptRecords losses) {
        this.bodies = bodies;
        this.indexes = indexes;
        this.writers = writers;
        this.losses = losses;
    }

    /** As {@link #RecordSet()}, with these records. */
    public RecordSet(Collection<SignedRecord> records) {
        this();
        records.forEach(this::merge);
    }

    private RecordSet(RecordSet other) {
        this(other.bodies, other.indexes.copy(), other.writers.copy(), other.losses.copy());
        unreadable.putAll(other.unreadable);
        unsettled.putAll(other.unsettled);
        size = other.size;
        bytes = other.bytes;
    }

    /** What {@link #merge} would answer. Changes nothing. */
    public Merged judge(SignedRecord record) {
        return judge(entry(record.scope(), record.slotHash()), record);
    }

    private Merged judge(@Nullable SlotRecords entry, SignedRecord record) {
        if (losses.outweigh(record)) {
            return Merged.SUPERSEDED;
        }
        return entry == null ? Merged.ACCEPTED : entry.judge(IndexEntry.of(record));
    }

    public Merged merge(SignedRecord record) {
        var card = IndexEntry.of(record);
        var entry = entry(record.scope(), record.slotHash());
        var merged = judge(entry, record);
        switch (merged) {
            case ACCEPTED -> replace(entry, SlotRecords.of(card), record);
            case EQUIVOCATION -> {
                var held = Objects.requireNonNull(entry);
                replace(held, held.with(card), record);
            }
            case ALREADY_KNOWN, SUPERSEDED -> {}
        }
        return merged;
    }

    /**
     * Says that all that is held rests where {@link RecordBodies} reads: bodies leave the heap.
     * Does nothing to a set that was given none.
     */
    public void settle() {
        if (bodies != null && !unsettled.isEmpty()) {
            unsettled = new HashMap<>();
        }
    }

    public RecordSet copy() {
        return new RecordSet(this);
    }

    /** Everything held, in the order of slots; a proof of equivocation is two records. */
    public List<SignedRecord> records() {
        return scopes().stream().flatMap(scope -> records(scope).stream()).toList();
    }

    /** As {@link #records}, of one scope. */
    public List<SignedRecord> records(Scope scope) {
        return read(scope, _ -> true).toList();
    }

    /** As {@link #records(Scope)}, of the types that may die. Reads no other bodies. */
    public Stream<SignedRecord> mortals(Scope scope) {
        return read(scope, card -> !RecordGcRules.areImmortal(new RecordType(card.type())));
    }

    /** What is held of a slot: nothing, a record, or the two of a proof of equivocation. */
    public List<SignedRecord> records(Slot slot) {
        return records(slot.scope(), Sha256.of(slot));
    }

    /** As {@link #records}, of one writer. Reads no other's bodies. */
    public List<SignedRecord> recordsOf(RecordKey writer) {
        if (writers.of(writer).records() == 0) {
            return List.of();
        }
        return scopes().stream()
                .flatMap(scope -> read(scope, card -> card.writer().equals(writer)))
                .toList();
    }

    /** The highest version that is held of a writer, or null. Reads no bodies. */
    public @Nullable Version highestOf(RecordKey writer) {
        if (writers.of(writer).records() == 0) {
            return null;
        }
        return indexes.all().stream()
                .flatMap(index -> index.cards().stream())
                .filter(card -> card.writer().equals(writer))
                .map(IndexEntry::version)
                .max(Comparator.naturalOrder())
                .orElse(null);
    }

    /** How much is held of each writer of whom something is. A view. */
    public Collection<WriterUsage.Share> shares() {
        return writers.all();
    }

    public WriterUsage.Share share(RecordKey writer) {
        return writers.of(writer);
    }

    /** What may be believed, in the order of slots: no equivocation, no type unknown here. */
    public List<DecodedRecord> statements() {
        return scopes().stream().flatMap(scope -> statements(scope).stream()).toList();
    }

    /** As {@link #statements()}, of one scope. */
    public List<DecodedRecord> statements(Scope scope) {
        return entries(scope, null, null).stream()
                .filter(entry -> !entry.isEquivocation() || isRevocation(entry))
                .flatMap(entry -> entry.cards().stream())
                .flatMap(card -> body(scope, card).stream())
                .sorted(BY_SLOT)
                .flatMap(record -> Revocations.statement(record).stream())
                .toList();
    }

    /** Revoking one key and another at once revokes both. */
    private static boolean isRevocation(SlotRecords entry) {
        return entry.highest().type() == RecordType.REVOCATION.number();
    }

    /** The slots whose writers equivocate. */
    public SortedSet<Slot> equivocations() {
        var slots = new TreeSet<Slot>();
        for (var index : indexes.all()) {
            index.entries(null, null).stream()
                    .filter(SlotRecords::isEquivocation)
                    .flatMap(entry -> body(index.scope(), entry.highest()).stream())
                    .forEach(record -> slots.add(record.slot()));
        }
        return slots;
    }

    /** The scopes of which something is held. */
    public SortedSet<Scope> scopes() {
        return indexes.scopes();
    }

    /** A digest over all that is held of a scope: equal digests, equal records. */
    public Bytes digest(Scope scope) {
        var index = indexes.get(scope);
        return index == null ? EMPTY_DIGEST : index.digest();
    }

    /** The number of records held. */
    public int size() {
        return size;
    }

    /** The sizes of the records held, summed. */
    public long bytes() {
        return bytes;
    }

    /** Grows whenever other records are held than before. */
    public long revision() {
        return revision;
    }

    /** Forgets a record, and nothing that outweighs it; true if it was held. */
    public boolean remove(SignedRecord record) {
        var entry = entry(record.scope(), record.slotHash());
        if (entry == null || entry.cards().stream().noneMatch(card -> card.isOf(record))) {
            return false;
        }
        replace(entry, entry.without(IndexEntry.of(record)), record);
        return true;
    }

    /**
     * Forgets the slots of which something could not be read since the last call, as if never held,
     * but for what {@link #losses} tells: whoever holds them is asked for them again.
     *
     * @return the scopes of these slots
     */
    public Set<Scope> dropUnreadable() {
        if (unreadable.isEmpty()) {
            return Set.of();
        }
        var lost = Map.copyOf(unreadable);
        unreadable.clear();
        var scopes = new TreeSet<Scope>();
        lost.forEach((slotHash, scope) -> {
            var index = indexes.get(scope);
            var entry = index == null ? null : index.entry(slotHash);
            if (index != null && entry != null) {
                entry.cards().forEach(card -> forget(index, card));
                scopes.add(scope);
                closeIfEmpty(index);
                revision++;
            }
        });
        return scopes;
    }

    /** The versions of what rotted in a scope and was not made good since, by slot hash. */
    public Map<Bytes, Version> losses(Scope scope) {
        return losses.of(scope);
    }

    /** Forgets also what was lost in these scopes. */
    public void forgetLosses(Predicate<Scope> scopes) {
        losses.forget(scopes);
    }

    /** Equal when the same records are held. */
    @Override
    public boolean equals(Object other) {
        return other instanceof RecordSet that && indexes.equals(that.indexes);
    }

    @Override
    public int hashCode() {
        return indexes.hashCode();
    }

    @Override
    public String toString() {
        return records().toString();
    }

    /** What is held of each scope with a hash in the range, in the order of hashes. */
    public List<ScopeIndex> indexes(Buckets.Range range) {
        return indexes.within(range);
    }

    /** What is held of the scope with this hash. */
    public @Nullable ScopeIndex index(long hash) {
        return indexes.get(hash);
    }

    public @Nullable ScopeIndex index(Scope scope) {
        return indexes.get(scope);
    }

    /** The entries of a scope whose slot hashes lie in the range; null leaves a side open. */
    public List<SlotRecords> entries(Scope scope, @Nullable Bytes after, @Nullable Bytes upTo) {
        var index = indexes.get(scope);
        return index == null ? List.of() : index.entries(after, upTo);
    }

    public @Nullable SlotRecords entry(Scope scope, Bytes slotHash) {
        var index = indexes.get(scope);
        return index == null ? null : index.entry(slotHash);
    }

    public List<SignedRecord> records(Scope scope, Bytes slotHash) {
        var entry = entry(scope, slotHash);
        return entry == null
                ? List.of()
                : entry.cards().stream().flatMap(card -> body(scope, card).stream()).toList();
    }

    private Stream<SignedRecord> read(Scope scope, Predicate<IndexEntry> wanted) {
        var index = indexes.get(scope);
        return index == null
                ? Stream.of()
                : index.cards().stream()
                        .filter(wanted)
                        .flatMap(card -> body(scope, card).stream())
                        .sorted(BY_SLOT);
    }

    private List<SignedRecord> body(Scope scope, IndexEntry card) {
        var record = unsettled.get(card.hash());
        if (record == null && bodies != null) {
            record = bodies.read(card.hash());
        }
        if (record == null) {
            losses.add(scope, card);
            unreadable.put(card.slotHash(), scope);
            return List.of();
        }
        return List.of(record);
    }

    private void replace(
            @Nullable SlotRecords before, @Nullable SlotRecords after, SignedRecord record) {
        List<IndexEntry> gone = before == null ? List.of() : before.cards();
        List<IndexEntry> come = after == null ? List.of() : after.cards();
        var index = indexes.open(record.scope());
        gone.stream().filter(card -> !come.contains(card)).forEach(card -> forget(index, card));
        for (var card : come) {
            if (!gone.contains(card)) {
                index.add(card.sharing(writers.add(card)));
                unsettled.put(card.hash(), record);
                size++;
                bytes += card.size();
            }
        }
        losses.madeGood(record.scope(), record.slotHash());
        unreadable.remove(record.slotHash());
        closeIfEmpty(index);
        revision++;
    }

    private void closeIfEmpty(ScopeIndex index) {
        if (index.size() == 0) {
            indexes.close(index);
        }
    }

    private void forget(ScopeIndex index, IndexEntry card) {
        index.remove(card);
        unsettled.remove(card.hash());
        writers.remove(card);
        size--;
        bytes -= card.size();
    }
}
