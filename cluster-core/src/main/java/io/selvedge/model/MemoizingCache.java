// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Caches the latest result for each name and recomputes it only when its input changes. Suits many
 * items of which few change between rounds. Not thread-safe.
 *
 * @param <I> everything that a result depends on; must be immutable and cheaper to compare than to
 *     process
 */
public final class MemoizingCache<I, O> {
  private final Map<String, Entry<I, O>> entries = new HashMap<>();

  private record Entry<I, O>(I of, O result) {}

  /**
   * Returns the cached result for the name if its input is unchanged, and otherwise computes and
   * caches a new result.
   */
  public O get(String name, I input, Supplier<O> compute) {
    var cached = entries.get(name);
    var result = cached != null && cached.of().equals(input) ? cached.result() : compute.get();
    entries.put(
        name, new Entry<>(input, result)); // Store the input even if it equals the cached input,
    // so that the old object can be freed.
    return result;
  }

  /** Evicts the entry with the given name, if there is one. */
  public void remove(String name) {
    entries.remove(name);
  }

  /** Evicts all entries except those with the given names. */
  public void retain(Set<String> names) {
    entries.keySet().retainAll(names);
  }
}
