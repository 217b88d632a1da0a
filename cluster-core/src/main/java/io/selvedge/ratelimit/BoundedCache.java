// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import java.util.LinkedHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A cache with a maximum number of entries that evicts the least recently used entry. Not
 * thread-safe.
 */
public final class BoundedCache<K, V> {
  private final int max;
  private final LinkedHashMap<K, V> values = new LinkedHashMap<>(16, 0.75f, true);

  public BoundedCache(int max) {
    this.max = max;
  }

  public @Nullable V get(K key) {
    return values.get(key);
  }

  public void put(K key, V value) {
    values.put(key, value);
    if (values.size() > max) {
      values.pollFirstEntry();
    }
  }

  public V get(K key, Function<K, V> compute) {
    var cached = values.get(key);
    if (cached != null) {
      return cached;
    }
    var computed = compute.apply(key);
    put(key, computed);
    return computed;
  }

  void forEach(Consumer<V> action) {
    values.values().forEach(action);
  }
}
