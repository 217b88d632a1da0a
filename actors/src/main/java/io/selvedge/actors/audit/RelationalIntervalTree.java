// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.util.ArrayList;
import java.util.List;

/**
 * Computes the nodes of a relational interval tree (Kriegel, Pötke and Seidl, 2000). The tree finds
 * all time intervals that contain a given time with about two dozen lookups in ordinary SQL
 * indexes, regardless of the number of intervals.
 *
 * <p>Every millisecond is a node of one virtual binary tree. An interval is stored under the
 * topmost node that it contains.
 */
final class RelationalIntervalTree {
  /**
   * The reserved interval tree node under which time intervals that have not ended yet are stored.
   * Unlike ordinary tree nodes, this value does not represent a time.
   */
  static final long OPEN = -1;

  /**
   * The placeholder tree node for periods in which a field of an entity had no value, such as after
   * a removal. Queries skip this node, so they never return those periods.
   */
  static final long NO_FACT = -2;

  /** The end time of an open interval, which is later than any real time. */
  static final long NEVER = Long.MAX_VALUE;

  private static final int LEVELS = 43;

  /** The latest time that the interval tree can represent, in the year 2248. */
  static final long LATEST = (1L << LEVELS) - 1;

  private RelationalIntervalTree() {}

  /**
   * Returns the tree node of the interval from {@code begins} (inclusive, at least 1) to {@code
   * ends} (exclusive), both in milliseconds.
   */
  static long of(long begins, long ends) {
    if (ends == NEVER) {
      return OPEN;
    }
    long last = ends - 1;
    if (begins < 1 || last < begins) {
      throw new IllegalArgumentException("invalid time interval: " + begins + " to " + ends);
    }
    return last & -Long.highestOneBit((begins - 1) ^ last);
  }

  /**
   * Returns the interval tree nodes that a query for the given time must search and that represent
   * earlier times. An interval under such a node contains {@code moment} if it ends after {@code
   * moment}.
   */
  static List<Long> before(long moment) {
    return ancestors(moment).stream().filter(node -> node < moment).toList();
  }

  /**
   * Returns the interval tree nodes that a query for the given time must search and that represent
   * the same or later times. An interval under such a node contains {@code moment} if it starts at
   * or before {@code moment}.
   */
  static List<Long> from(long moment) {
    return ancestors(moment).stream().filter(node -> node >= moment).toList();
  }

  private static List<Long> ancestors(long moment) {
    var nodes = new ArrayList<Long>();
    nodes.add(moment);
    for (int level = Long.numberOfTrailingZeros(moment) + 1; level < LEVELS; level++) {
      long bit = 1L << level;
      nodes.add((moment & -bit) | bit);
    }
    return nodes;
  }
}
