// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.ReplicationScope;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The indexes of all non-empty scopes, accessible by scope and by scope hash. */
final class RecordIndexesByScope {
  private final Map<ReplicationScope, PerScopeRecordIndex> byScope = new HashMap<>();
  private final List<PerScopeRecordIndex> byHash = new ArrayList<>();
  private long revision;

  long revision() {
    return revision;
  }

  /** Returns a read-only view of all indexes, ordered by scope hash. */
  List<PerScopeRecordIndex> all() {
    return Collections.unmodifiableList(byHash);
  }

  /** Returns the indexes whose scope hashes are in the range, ordered by hash. */
  List<PerScopeRecordIndex> within(HashBuckets.Range range) {
    int from = range.after() == null ? 0 : indexAfter(range.after());
    int to = range.upTo() == null ? byHash.size() : indexAfter(range.upTo());
    return all().subList(from, Math.max(from, to));
  }

  SortedSet<ReplicationScope> scopes() {
    return new TreeSet<>(byScope.keySet());
  }

  @Nullable PerScopeRecordIndex get(ReplicationScope scope) {
    return byScope.get(scope);
  }

  /** Returns the index of the scope with this hash, or null if there is none. */
  @Nullable PerScopeRecordIndex get(long hash) {
    int last = indexAfter(hash) - 1;
    return last >= 0 && byHash.get(last).hash() == hash ? byHash.get(last) : null;
  }

  private int indexAfter(long hash) {
    int low = 0;
    int high = byHash.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Long.compareUnsigned(byHash.get(middle).hash(), hash) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  PerScopeRecordIndex getOrCreate(ReplicationScope scope) {
    var known = byScope.get(scope);
    if (known != null) {
      return known;
    }
    var index = new PerScopeRecordIndex(scope);
    add(index);
    return index;
  }

  void remove(PerScopeRecordIndex empty) {
    revision++;
    byScope.remove(empty.scope());
    byHash.remove(Collections.binarySearch(byHash, empty, PerScopeRecordIndex.BY_HASH));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RecordIndexesByScope that && byScope.equals(that.byScope);
  }

  @Override
  public int hashCode() {
    return byScope.hashCode();
  }

  private void add(PerScopeRecordIndex index) {
    revision++;
    byScope.put(index.scope(), index);
    int at = Collections.binarySearch(byHash, index, PerScopeRecordIndex.BY_HASH);
    byHash.add(at < 0 ? -at - 1 : at, index);
  }
}
