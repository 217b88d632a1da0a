// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A value from a manifest, together with its source location for error messages. */
public record ValueWithLocation<T>(T value, SourceLocation location) {
  /** Returns the values in their natural order, without locations and duplicates. */
  public static <T extends Comparable<T>> SortedSet<T> values(
      Collection<ValueWithLocation<T>> located) {
    return located.stream()
        .map(ValueWithLocation::value)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
