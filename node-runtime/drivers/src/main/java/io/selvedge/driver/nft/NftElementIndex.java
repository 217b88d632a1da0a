// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A collection of filter set elements that finds overlapping elements without scanning all of them.
 * Planned elements may overlap, but those of an nftables interval set must not. Not thread-safe.
 */
final class NftElementIndex {
  /**
   * The number of elements above which adjacent pairs are joined. The kernel's time for each packet
   * and for each change grows with the number of pairs, but single pairs are easier to read.
   */
  private static final int MAX_UNJOINED = 128;

  /** The elements by the name of their set, their first prefix and their last prefix. */
  private final Map<String, SortedMap<Cidr, SortedMap<Cidr, NftFilterElement>>> bySource =
      new TreeMap<>();

  private final SortedSet<Integer> lengths = new TreeSet<>();
  private int size;

  void add(NftFilterElement element) {
    element.tuple().sides().forEach(side -> lengths.add(side.length()));
    size += targets(element).put(element.tuple().sides().getLast(), element) == null ? 1 : 0;
  }

  /** Removes an element, and returns whether it was present. */
  boolean remove(NftFilterElement element) {
    var sides = element.tuple().sides();
    var targets = targets(element);
    boolean present = targets.remove(sides.getLast()) != null;
    if (targets.isEmpty()) {
      sources(element).remove(sides.getFirst());
    }
    size -= present ? 1 : 0;
    return present;
  }

  /**
   * Extends non-overlapping elements so that they also match the packets of the given elements, and
   * still do not overlap.
   *
   * @param changes receives true for each element that is added, and false for each that is removed
   */
  void merge(Stream<NftFilterElement> added, BiConsumer<NftFilterElement, Boolean> changes) {
    added
        .sorted(Comparator.comparingInt(each -> each.tuple().length()))
        .forEachOrdered(element -> {
          if (covers(element)) {
            return;
          }
          for (var other : overlapping(element)) {
            if (element.tuple().contains(other.tuple()) && remove(other)) {
              changes.accept(other, false);
            }
          }
          for (var tuple : uncovered(element)) {
            var piece = joined(new NftFilterElement(element.set(), tuple), changes);
            add(piece);
            changes.accept(piece, true);
          }
        });
  }

  /**
   * Removes the adjacent pairs that form a wider pair with the given one, and returns that pair.
   */
  private NftFilterElement joined(
      NftFilterElement pair, BiConsumer<NftFilterElement, Boolean> changes) {
    if (pair.set() == PacketFilterPrefixSet.ALLOWED_PAIRS && size > MAX_UNJOINED) {
      for (int side = 0; side < 2; side++) {
        var prefix = pair.tuple().sides().get(side);
        if (prefix.length() > 0) {
          var adjacent = pair.with(side, prefix.otherHalf());
          if (remove(adjacent)) {
            changes.accept(adjacent, false);
            return joined(pair.with(side, prefix.parent()), changes);
          }
        }
      }
    }
    return pair;
  }

  Stream<NftFilterElement> elements() {
    return bySource.values().stream()
        .flatMap(sources -> sources.values().stream())
        .flatMap(targets -> targets.values().stream());
  }

  /** Returns whether the elements together match every packet that the given element matches. */
  boolean covers(NftFilterElement element) {
    var sides = element.tuple().sides();
    var targets = sources(element).get(sides.getFirst());
    return (targets != null && targets.containsKey(sides.getLast()))
        || uncovered(element).isEmpty();
  }

  private List<NftSetElementCidrs> uncovered(NftFilterElement element) {
    var remaining = List.of(element.tuple());
    for (var other : overlapping(element)) {
      remaining =
          remaining.stream().flatMap(tuple -> tuple.without(other.tuple()).stream()).toList();
    }
    return remaining;
  }

  private List<NftFilterElement> overlapping(NftFilterElement element) {
    var sides = element.tuple().sides();
    var found = new ArrayList<NftFilterElement>();
    overlapping(
        sources(element),
        sides.getFirst(),
        targets -> overlapping(targets, sides.getLast(), found::add));
    return found;
  }

  private <T> void overlapping(SortedMap<Cidr, T> all, Cidr prefix, Consumer<T> each) {
    for (int length : lengths.headSet(prefix.length())) {
      var wider = all.get(Cidr.of(prefix.base(), length));
      if (wider != null) {
        each.accept(wider);
      }
    }
    for (var entry : all.tailMap(prefix).entrySet()) {
      if (!prefix.contains(entry.getKey())) {
        return;
      }
      each.accept(entry.getValue());
    }
  }

  private SortedMap<Cidr, SortedMap<Cidr, NftFilterElement>> sources(NftFilterElement element) {
    return bySource.computeIfAbsent(element.setName(), _ -> new TreeMap<>());
  }

  private SortedMap<Cidr, NftFilterElement> targets(NftFilterElement element) {
    return sources(element)
        .computeIfAbsent(element.tuple().sides().getFirst(), _ -> new TreeMap<>());
  }
}
