// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import java.util.Comparator;

/**
 * Identifies a report among all reports of one node. Ids increase and are never reused.
 *
 * @param epoch the number of the numbering sequence, which increases each time the node restarts
 *     its report numbers at 1
 * @param number the report's sequence number within the epoch, or the first number if the report
 *     covers a range
 */
public record ReportId(long epoch, long number) implements Comparable<ReportId> {
  private static final Comparator<ReportId> ORDER =
      Comparator.comparingLong(ReportId::epoch).thenComparingLong(ReportId::number);

  /** Parses the {@code epoch.number} format that {@link #toString} produces. */
  public static ReportId parse(String text) {
    int dot = text.indexOf('.');
    if (dot < 0) {
      throw new IllegalArgumentException(
          "invalid report id '" + text + "': expected the format epoch.number");
    }
    return new ReportId(
        Long.parseLong(text.substring(0, dot)), Long.parseLong(text.substring(dot + 1)));
  }

  @Override
  public int compareTo(ReportId other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return epoch + "." + number;
  }
}
