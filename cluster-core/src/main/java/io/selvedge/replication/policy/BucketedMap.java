// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.PolicySnapshotBucket;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map whose versions share their unchanged hash buckets. Changing one entry, and
 * finding that change with {@link #changedKeys}, visits only one bucket.
 */
public final class BucketedMap<K, V> extends AbstractMap<K, V> {
  private final List<Map<K, V>> buckets;
  private final int size;

  private BucketedMap(List<Map<K, V>> buckets, int size) {
    this.buckets = buckets;
    this.size = size;
  }

  static <K, V> BucketedMap<K, V> empty() {
    return new BucketedMap<>(Collections.nCopies(PolicySnapshotBucket.COUNT, Map.of()), 0);
  }

  /** Returns the keys that were added, removed or given another value. Accepts any two maps. */
  @SuppressWarnings("ReferenceEquality") // unchanged maps and buckets are shared
  public static <K, V> Set<K> changedKeys(Map<K, V> before, Map<K, V> after) {
    var keys = new LinkedHashSet<K>();
    if (before == after) {
      return keys;
    }
    if (before instanceof BucketedMap<K, V> one && after instanceof BucketedMap<K, V> other) {
      for (int i = 0; i < PolicySnapshotBucket.COUNT; i++) {
        if (one.buckets.get(i) != other.buckets.get(i)) {
          addChangedKeys(one.buckets.get(i), other.buckets.get(i), keys);
        }
      }
    } else {
      addChangedKeys(before, after, keys);
    }
    return keys;
  }

  private static <K, V> void addChangedKeys(Map<K, V> before, Map<K, V> after, Set<K> keys) {
    after.forEach((key, value) -> {
      if (!Objects.equals(value, before.get(key))) {
        keys.add(key);
      }
    });
    before.keySet().stream().filter(key -> !after.containsKey(key)).forEach(keys::add);
  }

  /** Returns the map with one key set, or removed if the value is null. */
  BucketedMap<K, V> with(K key, @Nullable V value) {
    var bucket = new HashMap<>(buckets.get(bucketOf(key)));
    if (value == null) {
      bucket.remove(key);
    } else {
      bucket.put(key, value);
    }
    return withBucket(bucketOf(key), bucket);
  }

  /**
   * Returns the map with one bucket replaced. Values that are equal to their predecessors retain
   * their identity, and so does this map if nothing changes.
   */
  BucketedMap<K, V> withBucket(int number, Map<K, V> entries) {
    var before = buckets.get(number);
    if (before.equals(entries)) {
      return this;
    }
    var bucket = new HashMap<>(entries);
    bucket.replaceAll((key, value) -> {
      var old = before.get(key);
      return old != null && old.equals(value) ? old : value;
    });
    var after = new ArrayList<>(buckets);
    after.set(number, Collections.unmodifiableMap(bucket));
    return new BucketedMap<>(after, size - before.size() + bucket.size());
  }

  Map<K, V> bucket(int number) {
    return buckets.get(number);
  }

  private static int bucketOf(Object key) {
    return PolicySnapshotBucket.bucketOf(key.toString());
  }

  @Override
  public @Nullable V get(Object key) {
    return buckets.get(bucketOf(key)).get(key);
  }

  @Override
  public boolean containsKey(Object key) {
    return get(key) != null;
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<K, V>> iterator() {
        return buckets.stream().flatMap(bucket -> bucket.entrySet().stream()).iterator();
      }

      @Override
      public int size() {
        return size;
      }
    };
  }
}
