// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;

/**
 * A hybrid logical clock timestamp: wall-clock milliseconds that never decrease, plus a counter for
 * events within one millisecond. An effect always has a later timestamp than its cause, even across
 * nodes.
 */
public record HybridTimestamp(long millis, int count) implements Comparable<HybridTimestamp> {
  /** The earliest possible timestamp. */
  public static final HybridTimestamp ZERO = new HybridTimestamp(0, 0);

  private static final Comparator<HybridTimestamp> ORDER =
      Comparator.comparingLong(HybridTimestamp::millis).thenComparingInt(HybridTimestamp::count);

  public HybridTimestamp {
    if (millis < 0 || count < 0) {
      throw new IllegalArgumentException("a hybrid logical clock timestamp must not be negative");
    }
  }

  /** Parses the {@code millis.count} format of {@link #toString}. */
  public static HybridTimestamp parse(String text) {
    int dot = text.indexOf('.');
    if (dot < 0) {
      throw new IllegalArgumentException("invalid timestamp '" + text + "': expected millis.count");
    }
    return new HybridTimestamp(
        Long.parseLong(text.substring(0, dot)), Integer.parseInt(text.substring(dot + 1)));
  }

  public HybridTimestamp max(HybridTimestamp other) {
    return compareTo(other) >= 0 ? this : other;
  }

  @Override
  public int compareTo(HybridTimestamp other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return millis + "." + count;
  }
}
