// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.Scope;
import io.selvedge.replication.index.Buckets;
import io.selvedge.replication.index.IndexEntry;
import io.selvedge.replication.index.ScopeHashes;
import io.selvedge.replication.index.ScopeIndex;
import io.selvedge.replication.index.SlotRecords;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.GossipMessage.Held;
import io.selvedge.wire.GossipMessage.ScopeDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Splits gossip content into messages that each fit in a datagram of {@value #TARGET_SIZE} bytes, to avoid IP fragmentation. A single larger item is sent in a datagram of its own.
 */
public final class Datagrams {
    static final int SIZE = 1_200;

    /**
     * The framing overhead of a message in bytes, excluding its range bounds.
     */
    private static final int FRAME = 16;

    private static final int SHORT = GossipMessage.SHORT_SIZE + 2;
    private static final int HASH = GossipMessage.HASH_SIZE + 2;
    private static final int VERSION = 2 * 11;
    private static final int HELD = 2 * HASH + VERSION + 2;

    private Datagrams() {}

    /**
     * Builds the messages that announce the replicated scopes in a range of scope hashes. Together they cover the whole range.
     */
    public static List<GossipMessage> interests(
            ScopeHashes kept, @Nullable Long after, @Nullable Long upTo) {
        var hashes = Arrays.stream(kept.range(after, upTo)).boxed().toList();
        var groups = groups(hashes, _ -> Long.BYTES, 3 * SHORT + 4);
        var messages = new ArrayList<GossipMessage>();
        @Nullable Long from = after;
        for (int i = 0; i < groups.size(); i++) {
            var group = groups.get(i);
            @Nullable Long to = i + 1 < groups.size() ? group.getLast() : upTo;
            var packed =
                    group.size() == kept.size()
                            ? kept.packed()
                            : Bytes.ofLongs(group.stream().mapToLong(hash -> hash).toArray());
            messages.add(
                    new GossipMessage.Interests(
                            false, kept.digest(), bound(from), bound(to), packed));
            from = to;
        }
        return messages;
    }

    /**
     * Builds the messages that list the scope digests in a range. Together they cover the whole range.
     */
    static List<GossipMessage> digests(Buckets.Range range, List<ScopeIndex> indexes) {
        var groups = groups(indexes, each -> length(each.scope()) + HASH + 4, 2 * SHORT);
        var messages = new ArrayList<GossipMessage>();
        @Nullable Long from = range.after();
        for (int i = 0; i < groups.size(); i++) {
            var group = groups.get(i);
            @Nullable Long to =
                    i + 1 < groups.size() ? (Long) group.getLast().hash() : range.upTo();
            var scopes =
                    group.stream()
                            .map(each -> new ScopeDigest(each.scope(), each.digest()))
                            .toList();
            messages.add(new GossipMessage.Digests(bound(from), bound(to), scopes));
            from = to;
        }
        return messages;
    }

    /**
     * Builds the messages that contain all bucket digests, each with a run of consecutive buckets.
     */
    static List<GossipMessage> buckets(@Nullable Scope scope, int bits, long[] digests) {
        var numbers = Arrays.stream(digests).boxed().toList();
        int fixed = (scope == null ? 0 : length(scope)) + 10;
        var messages = new ArrayList<GossipMessage>();
        int first = 0;
        for (var group : groups(numbers, _ -> Long.BYTES, fixed)) {
            var packed = Bytes.ofLongs(group.stream().mapToLong(digest -> digest).toArray());
            messages.add(new GossipMessage.Buckets(scope, bits, first, packed));
            first += group.size();
        }
        return messages;
    }

    /**
     * Builds the messages that list a range of slots in a scope. Together they cover the whole range.
     */
    static List<GossipMessage> listing(
            Scope scope, @Nullable Bytes after, @Nullable Bytes upTo, List<SlotRecords> entries) {
        var groups =
                groups(entries, entry -> entry.cards().size() * HELD, length(scope) + 2 * HASH);
        var messages = new ArrayList<GossipMessage>();
        @Nullable Bytes from = after;
        for (int i = 0; i < groups.size(); i++) {
            var group = groups.get(i);
            @Nullable Bytes to = i + 1 < groups.size() ? group.getLast().slotHash() : upTo;
            var held = group.stream().flatMap(entry -> held(entry).stream()).toList();
            messages.add(new GossipMessage.Listing(scope, from, to, held));
            from = to;
        }
        return messages;
    }

    static List<GossipMessage> pulls(Scope scope, List<Bytes> slots) {
        var messages = new ArrayList<GossipMessage>();
        for (var group : groups(slots, _ -> HASH, length(scope))) {
            messages.add(new GossipMessage.Pull(scope, group));
        }
        return messages;
    }

    /**
     * Returns the number of bytes available for records in one push message.
     */
    static int roomForRecords() {
        return SIZE - SignedDatagram.OVERHEAD - FRAME;
    }

    static int room(SignedRecord record) {
        return record.size() + 4;
    }

    static Bytes shortHash(IndexEntry card) {
        return Bytes.ofLongs(card.hash().longAt(0), card.hash().longAt(Long.BYTES));
    }

    private static List<Held> held(SlotRecords entry) {
        return entry.cards().stream()
                .map(card -> new Held(card.slotHash(), card.version(), shortHash(card)))
                .toList();
    }

    private static @Nullable Bytes bound(@Nullable Long hash) {
        return hash == null ? null : Bytes.ofLongs(hash);
    }

    private static int length(Scope scope) {
        return scope.toString().getBytes(java.nio.charset.StandardCharsets.UTF_8).length + 3;
    }

    /**
     * Splits items into consecutive groups that each fit in a datagram. Always returns at least one group, which may be empty.
     */
    private static <T> List<List<T>> groups(List<T> items, ToIntFunction<T> size, int fixed) {
        int room = SIZE - SignedDatagram.OVERHEAD - FRAME - fixed;
        var groups = new ArrayList<List<T>>();
        var group = new ArrayList<T>();
        int taken = 0;
        for (var item : items) {
            int needs = size.applyAsInt(item);
            if (!group.isEmpty() && taken + needs > room) {
                groups.add(List.copyOf(group));
                group.clear();
                taken = 0;
            }
            group.add(item);
            taken += needs;
        }
        groups.add(List.copyOf(group));
        return groups;
    }
}
