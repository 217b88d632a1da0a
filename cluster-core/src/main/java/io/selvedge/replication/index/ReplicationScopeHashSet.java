// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of 64-bit scope hashes in unsigned order. It is stored in the packed form in
 * which nodes announce their scopes.
 */
public final class ReplicationScopeHashSet {
  public static final ReplicationScopeHashSet NONE = new ReplicationScopeHashSet(Bytes.EMPTY);

  private final Bytes packed;
  private @Nullable Bytes digest;

  private ReplicationScopeHashSet(Bytes packed) {
    this.packed = packed;
  }

  /** Returns the first eight bytes of the SHA-256 hash of the scope's name. */
  public static long hash(ReplicationScope scope) {
    var sum = Digests.sha256();
    sum.update(scope.toString().getBytes(StandardCharsets.UTF_8));
    return Sha256.truncated(sum).longAt(0);
  }

  public static ReplicationScopeHashSet of(Collection<? extends ReplicationScope> scopes) {
    return sorted(scopes.stream().mapToLong(ReplicationScopeHashSet::hash).toArray());
  }

  /**
   * Parses the packed hashes from an announcement, eight bytes per scope, and sorts them if
   * necessary.
   */
  public static ReplicationScopeHashSet read(Bytes packed) {
    var read = new ReplicationScopeHashSet(packed);
    for (int i = 1; i < read.size(); i++) {
      if (Long.compareUnsigned(read.get(i - 1), read.get(i)) >= 0) {
        return sorted(read.toArray());
      }
    }
    return read;
  }

  /** Returns the hashes in the packed form used in announcements, eight bytes per scope. */
  public Bytes packed() {
    return packed;
  }

  public int size() {
    return packed.size() / Long.BYTES;
  }

  public long get(int index) {
    return packed.longAt(index * Long.BYTES);
  }

  public boolean contains(long hash) {
    int next = indexAfter(hash);
    return next > 0 && get(next - 1) == hash;
  }

  /**
   * Returns a set in which the hashes within a range are replaced by those of {@code replacement}.
   * A null bound is unbounded.
   */
  public ReplicationScopeHashSet with(
      @Nullable Long after, @Nullable Long upTo, ReplicationScopeHashSet replacement) {
    if (after == null && upTo == null) {
      return replacement;
    }
    var all = toArray();
    int head = after == null ? 0 : indexAfter(after);
    int tail = upTo == null ? all.length : Math.max(head, indexAfter(upTo));
    var middle = replacement.range(after, upTo);
    var with = Arrays.copyOf(all, head + middle.length + all.length - tail);
    System.arraycopy(middle, 0, with, head, middle.length);
    System.arraycopy(all, tail, with, head + middle.length, all.length - tail);
    return new ReplicationScopeHashSet(Bytes.ofLongs(with));
  }

  public long[] range(HashBuckets.Range range) {
    return range(range.after(), range.upTo());
  }

  /**
   * Returns the hashes greater than {@code after} and at most {@code upTo}. A null bound is
   * unbounded.
   */
  public long[] range(@Nullable Long after, @Nullable Long upTo) {
    int from = after == null ? 0 : indexAfter(after);
    int to = upTo == null ? size() : Math.max(from, indexAfter(upTo));
    return IntStream.range(from, to).mapToLong(this::get).toArray();
  }

  /** Returns a range that contains every hash that is in only one of the two sets. */
  public HashBuckets.Range changedSince(ReplicationScopeHashSet before) {
    var now = toArray();
    var then = before.toArray();
    int head = Math.max(0, Arrays.mismatch(now, then));
    int tail = 0;
    int shorter = Math.min(now.length, then.length) - head;
    while (tail < shorter && now[now.length - 1 - tail] == then[then.length - 1 - tail]) {
      tail++;
    }
    @Nullable Long after = head == 0 ? null : now[head - 1];
    @Nullable Long upTo = tail == 0 ? null : now[now.length - tail] - 1;
    return new HashBuckets.Range(after, upTo);
  }

  /** Returns an 8-byte digest of the set. Equal digests imply equal sets. */
  public Bytes digest() {
    if (digest == null) {
      var sum = Digests.sha256();
      sum.update(packed.toArray());
      digest = Bytes.ofLongs(Sha256.truncated(sum).longAt(0));
    }
    return digest;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ReplicationScopeHashSet that && packed.equals(that.packed);
  }

  @Override
  public int hashCode() {
    return packed.hashCode();
  }

  private int indexAfter(long hash) {
    int low = 0;
    int high = size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Long.compareUnsigned(get(middle), hash) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private long[] toArray() {
    return range(null, null);
  }

  private static ReplicationScopeHashSet sorted(long[] hashes) {
    var sorted = Arrays.stream(hashes).map(hash -> hash ^ Long.MIN_VALUE).sorted().distinct();
    return new ReplicationScopeHashSet(
        Bytes.ofLongs(sorted.map(hash -> hash ^ Long.MIN_VALUE).toArray()));
  }
}
