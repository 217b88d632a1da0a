// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.EncodedDnsAnswer;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches encoded answers from the node's own DNS zones until the zones change. It is an
 * open-addressing hash table whose lookups normally do not allocate. Regardless of the queries, it
 * uses at most a few megabytes and a lookup probes at most eight slots.
 */
final class ZoneAnswerCache {
  private static final int SLOTS_MIN = 1 << 6;
  private static final int SLOTS_MAX = 1 << 16;
  private static final int MAX_PROBES = 8;
  private static final int WEIGHT_MAX = 4 << 20;

  private @Nullable CacheEntry[] slots = new CacheEntry[SLOTS_MIN];
  private int count;
  private int weight;

  private static final class CacheEntry {
    final int hash;
    final byte[] key;
    final EncodedDnsAnswer answer;

    CacheEntry(DnsQuery query, EncodedDnsAnswer answer) {
      this.hash = query.hash();
      this.key = query.key();
      this.answer = answer;
    }
  }

  @Nullable EncodedDnsAnswer get(DnsQuery query) {
    int hash = query.hash();
    for (int step = 0; step < MAX_PROBES; step++) {
      var slot = slots[index(hash, step)];
      if (slot == null) {
        return null;
      }
      if (slot.hash == hash && query.hasKey(slot.key)) {
        return slot.answer;
      }
    }
    return null;
  }

  void put(DnsQuery query, EncodedDnsAnswer answer) {
    if (weight > WEIGHT_MAX) {
      clear();
    }
    if (++count > slots.length / 3 && slots.length < SLOTS_MAX) {
      var previous = slots;
      slots = new CacheEntry[2 * previous.length];
      Stream.of(previous).filter(Objects::nonNull).forEach(this::put);
    }
    var slot = new CacheEntry(query, answer);
    weight += slot.key.length + answer.weight();
    put(slot);
  }

  /**
   * Inserts an entry. If all slots in its probe sequence are occupied, the last one is overwritten.
   */
  private void put(CacheEntry slot) {
    int step = 0;
    while (step < MAX_PROBES - 1 && slots[index(slot.hash, step)] != null) {
      step++;
    }
    slots[index(slot.hash, step)] = slot;
  }

  void clear() {
    slots = new CacheEntry[SLOTS_MIN];
    count = 0;
    weight = 0;
  }

  private int index(int hash, int step) {
    return (((hash * 0x9e3779b9) >>> 16) + step) & (slots.length - 1);
  }
}
