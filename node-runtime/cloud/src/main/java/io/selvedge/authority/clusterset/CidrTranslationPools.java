// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The ranges from which a host assigns exposed prefixes and aliases. Immutable. */
public final class CidrTranslationPools {
  /** The field of the Fabric that sets the ranges. */
  static final String FIELD = "spec.translationPool";

  /**
   * Private ranges, which members allow by default. They avoid 100.64.0.0/10, from which clusters
   * choose their fabric CIDRs.
   */
  public static final List<Cidr> DEFAULT =
      List.of(Cidr.parse("10.192.0.0/10"), Cidr.parse("fd5e:1fed::/32"));

  private final SortedSet<Cidr> ranges;

  /** Creates a pool. An IP family without a declared range has the default range. */
  CidrTranslationPools(Collection<Cidr> declared) {
    var all = new TreeSet<>(declared);
    DEFAULT.stream()
        .filter(range -> declared.stream().noneMatch(range::hasFamilyOf))
        .forEach(all::add);
    ranges = Cidr.merged(all);
  }

  boolean contains(Cidr prefix) {
    return prefix.isWithin(ranges);
  }

  /** Returns the ranges with the IP family of a prefix. */
  List<Cidr> rangesFor(Cidr prefix) {
    return ranges.stream().filter(prefix::hasFamilyOf).toList();
  }

  /**
   * Returns the lowest prefix with the IP family and length of {@code like} that the limits permit
   * and that overlaps no used prefix, or null if there is none.
   */
  @Nullable Cidr lowestFree(Cidr like, AllowedRemoteClusterCidrs limits, Collection<Cidr> used) {
    var taken = new TreeSet<>(Cidr.merged(ImmutableCopies.union(used, limits.local())));
    for (var range : Cidr.intersection(new TreeSet<>(rangesFor(like)), limits.allowed())) {
      var free = lowestFree(range, like.length(), taken);
      if (free != null) {
        return free;
      }
    }
    return null;
  }

  private static @Nullable Cidr lowestFree(Cidr range, int length, NavigableSet<Cidr> taken) {
    if (range.length() > length) {
      return null;
    }
    var overlap = range.overlapIn(taken);
    if (overlap == null) {
      return range.block(length, 0);
    }
    if (overlap.contains(range)) {
      return null;
    }
    var lower = lowestFree(range.block(range.length() + 1, 0), length, taken);
    return lower != null ? lower : lowestFree(range.block(range.length() + 1, 1), length, taken);
  }
}
