// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;

/**
 * The result of continuously pinging one destination from one source.
 *
 * @param lostAt the sequence numbers of the echo requests that received no reply
 * @param longestGapMillis the longest time between two consecutive replies
 * @param ttlChanges a description of each change in the reply TTL, which indicates a path change
 */
public record PingReport(
    String flow, int sent, List<Integer> lostAt, long longestGapMillis, List<String> ttlChanges) {
  public PingReport {
    lostAt = List.copyOf(lostAt);
    ttlChanges = List.copyOf(ttlChanges);
  }

  public int lost() {
    return lostAt.size();
  }

  @Override
  public String toString() {
    return "%s: %d of %d lost%s, longest gap %d ms%s"
        .formatted(
            flow,
            lost(),
            sent,
            lostAt.isEmpty() ? "" : " " + abbreviatedLosses(),
            longestGapMillis,
            ttlChanges.isEmpty() ? "" : ", " + String.join(", ", ttlChanges));
  }

  private String abbreviatedLosses() {
    return lostAt.size() <= 8 ? lostAt.toString() : lostAt.subList(0, 8) + "...";
  }
}
