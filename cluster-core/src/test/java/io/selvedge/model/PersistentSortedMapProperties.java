// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/** Compares {@link PersistentSortedMap} with {@link TreeMap}. */
class PersistentSortedMapProperties {
  @Property(tries = 30)
  void behavesLikeATreeMapAndFindsTheChangesBetweenAnyVersions(@ForAll long seed) {
    var random = new Random(seed);
    var expected = new TreeMap<String, Integer>();
    var map = PersistentSortedMap.<String, Integer>empty();
    var versions = new ArrayList<>(List.of(map));
    for (int step = 0; step < 150; step++) {
      var key = Integer.toString(random.nextInt(60));
      var value = random.nextInt(3) == 0 ? null : Integer.valueOf(random.nextInt(3));
      if (step % 5 == 4) {
        var batch = new HashMap<String, @Nullable Integer>();
        random.ints(random.nextInt(40), 0, 60).forEach(each -> batch.put("" + each, value));
        batch.keySet().forEach(each -> expected.compute(each, (_, _) -> value));
        map = map.withAll(batch);
      }
      expected.compute(key, (_, _) -> value);
      map = step % 70 == 69 ? PersistentSortedMap.copyOf(expected) : map.with(key, value);

      assertThat(List.copyOf(map.entrySet())).isEqualTo(List.copyOf(expected.entrySet()));
      assertThat(IntStream.range(0, map.size()).mapToObj(map::valueAt).toList())
          .isEqualTo(List.copyOf(expected.values()));
      assertThat(map.get(key)).isEqualTo(value);
      assertThat(PersistentSortedMap.withPrefix(map, "2")).isEqualTo(expected.subMap("2", "3"));
      assertThat(map.headMap(key)).isEqualTo(expected.headMap(key));
      assertThat(map.tailMap(key)).isEqualTo(expected.tailMap(key));
      assertThat(map.floorEntry(key)).isEqualTo(expected.floorEntry(key));
      assertThat(map.ceilingEntry(key)).isEqualTo(expected.ceilingEntry(key));
      assertThat(map.with(key, map.get(key))).isSameAs(map);
      assertThat(map.height()).isLessThanOrEqualTo(8);
      var earlier = versions.get(random.nextInt(versions.size()));
      var changed = new TreeSet<>(expected.keySet());
      changed.addAll(earlier.keySet());
      changed.removeIf(each -> Objects.equals(expected.get(each), earlier.get(each)));
      assertThat(map.changedKeys(earlier)).isEqualTo(List.copyOf(changed));
      assertThat(map.equals(earlier)).isEqualTo(changed.isEmpty());
      assertThat(map.hasSameKeys(earlier)).isEqualTo(expected.keySet().equals(earlier.keySet()));
      versions.add(map);
    }
  }

  @Example
  void staysBalanced() {
    var map = PersistentSortedMap.<String, Integer>empty();
    for (int i = 0; i < 4_096; i++) {
      map = map.with("a" + (10_000 + i), i).with("b" + (20_000 - i), i);
    }
    assertThat(map.height()).isLessThanOrEqualTo(18);
    var block = new TreeMap<String, Integer>();
    IntStream.range(0, 8_192).forEach(i -> block.put("a12000-" + i, i));
    assertThat(map.withAll(block).height()).isLessThanOrEqualTo(19);
    assertThat(map.subMap("a11000", "a11100").height()).isLessThanOrEqualTo(9);
  }

  @Example
  void setFindsItsChanges() {
    var set = PersistentSortedSet.copyOf(List.of(3, 1, 2));
    var next = set.with(2, false).with(4, true);
    assertThat(next).containsExactly(1, 3, 4).isEqualTo(new TreeSet<>(List.of(1, 3, 4)));
    assertThat(next.changedElements(set)).containsExactly(2, 4);
    assertThat(next.with(4, true)).isSameAs(next);
  }
}
