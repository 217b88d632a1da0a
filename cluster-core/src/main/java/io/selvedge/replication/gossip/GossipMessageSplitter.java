// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.HashBuckets;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.GossipMessage.ListedRecord;
import io.selvedge.wire.GossipMessage.ScopeDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Splits gossip content into messages that each fit in a datagram of {@value #TARGET_SIZE} bytes,
 * to avoid IP fragmentation. A single larger item is sent in a datagram of its own.
 */
public final class GossipMessageSplitter {
  static final int TARGET_SIZE = 1_200;

  /** The framing overhead of a message in bytes, excluding its range bounds. */
  private static final int FRAME_BYTES = 16;

  private static final int SHORT_HASH_BYTES = GossipMessage.SHORT_SIZE + 2;
  private static final int HASH_BYTES = GossipMessage.HASH_SIZE + 2;
  private static final int VERSION_BYTES = 2 * 11;
  private static final int LISTED_RECORD_BYTES = 2 * HASH_BYTES + VERSION_BYTES + 2;

  private GossipMessageSplitter() {}

  /**
   * Builds the messages that announce the replicated scopes in a range of scope hashes. Together
   * they cover the whole range.
   */
  public static List<GossipMessage> interests(
      ReplicationScopeHashSet replicated, @Nullable Long after, @Nullable Long upTo) {
    var hashes = Arrays.stream(replicated.range(after, upTo)).boxed().toList();
    var groups = groups(hashes, _ -> Long.BYTES, 3 * SHORT_HASH_BYTES + 4);
    var messages = new ArrayList<GossipMessage>();
    @Nullable Long from = after;
    for (int i = 0; i < groups.size(); i++) {
      var group = groups.get(i);
      @Nullable Long to = i + 1 < groups.size() ? group.getLast() : upTo;
      var packed =
          group.size() == replicated.size()
              ? replicated.packed()
              : Bytes.ofLongs(group.stream().mapToLong(hash -> hash).toArray());
      messages.add(
          new GossipMessage.ReplicatedScopeList(
              false, replicated.digest(), bound(from), bound(to), packed));
      from = to;
    }
    return messages;
  }

  /**
   * Builds the messages that list the scope digests in a range. Together they cover the whole
   * range.
   */
  static List<GossipMessage> digests(HashBuckets.Range range, List<PerScopeRecordIndex> indexes) {
    var groups =
        groups(indexes, each -> length(each.scope()) + HASH_BYTES + 4, 2 * SHORT_HASH_BYTES);
    var messages = new ArrayList<GossipMessage>();
    @Nullable Long from = range.after();
    for (int i = 0; i < groups.size(); i++) {
      var group = groups.get(i);
      @Nullable Long to = i + 1 < groups.size() ? (Long) group.getLast().hash() : range.upTo();
      var scopes =
          group.stream().map(each -> new ScopeDigest(each.scope(), each.digest())).toList();
      messages.add(new GossipMessage.ScopeDigests(bound(from), bound(to), scopes));
      from = to;
    }
    return messages;
  }

  /**
   * Builds the messages that contain all bucket digests, each with a run of consecutive buckets.
   */
  static List<GossipMessage> buckets(@Nullable ReplicationScope scope, int bits, long[] digests) {
    var numbers = Arrays.stream(digests).boxed().toList();
    int fixed = (scope == null ? 0 : length(scope)) + 10;
    var messages = new ArrayList<GossipMessage>();
    int first = 0;
    for (var group : groups(numbers, _ -> Long.BYTES, fixed)) {
      var packed = Bytes.ofLongs(group.stream().mapToLong(digest -> digest).toArray());
      messages.add(new GossipMessage.BucketDigests(scope, bits, first, packed));
      first += group.size();
    }
    return messages;
  }

  /**
   * Builds the messages that list a scope's records within a range of record identifiers (slot
   * hashes). Together the messages cover the whole range.
   */
  static List<GossipMessage> listing(
      ReplicationScope scope,
      @Nullable Bytes after,
      @Nullable Bytes upTo,
      List<RecordIndexEntriesForKey> entries) {
    var groups =
        groups(
            entries,
            entry -> entry.entries().size() * LISTED_RECORD_BYTES,
            length(scope) + 2 * HASH_BYTES);
    var messages = new ArrayList<GossipMessage>();
    @Nullable Bytes from = after;
    for (int i = 0; i < groups.size(); i++) {
      var group = groups.get(i);
      @Nullable Bytes to = i + 1 < groups.size() ? group.getLast().slotHash() : upTo;
      var listed = group.stream().flatMap(entry -> listed(entry).stream()).toList();
      messages.add(new GossipMessage.VersionListing(scope, from, to, listed));
      from = to;
    }
    return messages;
  }

  static List<GossipMessage> pulls(ReplicationScope scope, List<Bytes> slots) {
    var messages = new ArrayList<GossipMessage>();
    for (var group : groups(slots, _ -> HASH_BYTES, length(scope))) {
      messages.add(new GossipMessage.Pull(scope, group));
    }
    return messages;
  }

  /** Returns the number of bytes available for records in one push message. */
  static int pushCapacity() {
    return TARGET_SIZE - GossipDatagram.OVERHEAD - FRAME_BYTES;
  }

  static int space(Bytes record) {
    return record.size() + 4;
  }

  static Bytes shortHash(RecordIndexEntry indexed) {
    return Bytes.ofLongs(indexed.hash().longAt(0), indexed.hash().longAt(Long.BYTES));
  }

  private static List<ListedRecord> listed(RecordIndexEntriesForKey entry) {
    return entry.entries().stream()
        .map(indexed -> new ListedRecord(indexed.slotHash(), indexed.version(), shortHash(indexed)))
        .toList();
  }

  private static @Nullable Bytes bound(@Nullable Long hash) {
    return hash == null ? null : Bytes.ofLongs(hash);
  }

  private static int length(ReplicationScope scope) {
    return scope.toString().getBytes(java.nio.charset.StandardCharsets.UTF_8).length + 3;
  }

  /**
   * Splits items into consecutive groups that each fit in a datagram. Always returns at least one
   * group, which may be empty.
   */
  private static <T> List<List<T>> groups(List<T> items, ToIntFunction<T> size, int fixed) {
    int space = TARGET_SIZE - GossipDatagram.OVERHEAD - FRAME_BYTES - fixed;
    var groups = new ArrayList<List<T>>();
    var group = new ArrayList<T>();
    int used = 0;
    for (var item : items) {
      int needs = size.applyAsInt(item);
      if (!group.isEmpty() && used + needs > space) {
        groups.add(List.copyOf(group));
        group.clear();
        used = 0;
      }
      group.add(item);
      used += needs;
    }
    groups.add(List.copyOf(group));
    return groups;
  }
}
