// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.PersistentSortedSet;

/**
 * Maintains {@link Cidr#merged} of a set of disjoint prefixes, one prefix at a time. Not
 * thread-safe.
 */
final class IncrementalCidrMerger {
  private PersistentSortedSet<Cidr> merged = PersistentSortedSet.empty();

  PersistentSortedSet<Cidr> merged() {
    return merged;
  }

  /** Adds a prefix that overlaps none of the others. */
  void add(Cidr prefix) {
    var block = prefix;
    while (block.length() > 0 && merged.contains(block.otherHalf())) {
      merged = merged.with(block.otherHalf(), false);
      block = block.parent();
    }
    merged = merged.with(block, true);
  }

  /** Removes a prefix that was added before. */
  void remove(Cidr prefix) {
    var block = prefix;
    while (!merged.contains(block)) {
      merged = merged.with(block.otherHalf(), true);
      block = block.parent();
    }
    merged = merged.with(block, false);
  }
}
