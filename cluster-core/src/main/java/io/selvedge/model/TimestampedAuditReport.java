// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * A report together with the timestamps that its node assigned.
 *
 * @param at the node's wall-clock time, which may be wrong, truncated to milliseconds
 * @param hlc the hybrid logical clock timestamp, which is higher than that of all earlier reports
 *     from the node
 */
public record TimestampedAuditReport(Instant at, HybridTimestamp hlc, Report report) {
  public TimestampedAuditReport {
    at = at.truncatedTo(ChronoUnit.MILLIS);
  }
}
