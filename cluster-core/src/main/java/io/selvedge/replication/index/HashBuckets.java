// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.replication.record.Sha256;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Groups items into buckets by the leading bits of their hashes. Comparing one 8-byte digest per
 * bucket locates the differences between two large sets.
 */
public final class HashBuckets {
  private static final int ITEMS_PER_BUCKET = 8;

  private HashBuckets() {}

  /**
   * A range of 64-bit hash prefixes that covers consecutive buckets. {@code after} is exclusive,
   * {@code upTo} is inclusive, and null means unbounded.
   */
  public record Range(@Nullable Long after, @Nullable Long upTo) {
    public static final Range ALL = new Range(null, null);

    /**
     * Returns the exclusive lower bound, extended to the 16 bytes of a record identifier (slot
     * hash), or null if unbounded.
     */
    public @Nullable Bytes slotAfter() {
      return bound(after);
    }

    public @Nullable Bytes slotUpTo() {
      return bound(upTo);
    }

    private static @Nullable Bytes bound(@Nullable Long prefix) {
      return prefix == null ? null : Bytes.ofLongs(prefix, -1);
    }
  }

  /** Returns the number of hash bits that yields about eight items per bucket. */
  public static int bits(int items) {
    int bits = 0;
    while (bits < GossipMessage.BucketDigests.BITS_MAX && items > ITEMS_PER_BUCKET << bits) {
      bits++;
    }
    return bits;
  }

  public static int bucketOf(long hash, int bits) {
    return bits == 0 ? 0 : (int) (hash >>> (Long.SIZE - bits));
  }

  /**
   * Returns the digest of each bucket, or 0 for an empty bucket. The items must be sorted by hash.
   */
  public static <T> long[] digests(
      int bits, Iterable<T> items, ToLongFunction<T> hash, Function<T, byte[]> digestInput) {
    var digests = new long[1 << bits];
    var sum = Digests.sha256();
    int current = -1;
    for (var item : items) {
      int bucket = bucketOf(hash.applyAsLong(item), bits);
      if (bucket != current && current >= 0) {
        digests[current] = Sha256.truncated(sum).longAt(0);
      }
      current = bucket;
      sum.update(digestInput.apply(item));
    }
    if (current >= 0) {
      digests[current] = Sha256.truncated(sum).longAt(0);
    }
    return digests;
  }

  /**
   * Returns the hash ranges in which the local bucket digests differ from {@code remote}, whose
   * first digest belongs to bucket {@code first}.
   */
  public static List<Range> differing(int bits, long[] local, int first, Bytes remote) {
    var ranges = new ArrayList<Range>();
    int count = remote.size() / Long.BYTES;
    int start = -1;
    for (int i = 0; i <= count; i++) {
      boolean differs = i < count && local[first + i] != remote.longAt(i * Long.BYTES);
      if (differs && start < 0) {
        start = first + i;
      } else if (!differs && start >= 0) {
        ranges.add(range(bits, start, first + i));
        start = -1;
      }
    }
    return ranges;
  }

  /**
   * Returns the hash range of the buckets from {@code from} (inclusive) to {@code to} (exclusive).
   */
  public static Range range(int bits, int from, int to) {
    @Nullable Long after = from == 0 ? null : ((long) from << (Long.SIZE - bits)) - 1;
    @Nullable Long upTo = to == 1 << bits ? null : ((long) to << (Long.SIZE - bits)) - 1;
    return new Range(after, upTo);
  }
}
