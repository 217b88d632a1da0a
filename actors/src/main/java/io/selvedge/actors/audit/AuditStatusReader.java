// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Provides the fabric's status to a reader that follows the audit log or moves through its past.
 * Unlike {@link AuditTrail}, it stores the current state in memory and reads only the differences.
 *
 * <p>Implementations are thread-safe. Methods may block on the database and throw {@link
 * AuditUnavailableException} if it fails.
 */
public interface AuditStatusReader {
  /** Returns the current status. The result is the same object while nothing has changed. */
  FabricStatus current(Instant now);

  /**
   * Returns the status at a past time, including all reports that have arrived late.
   *
   * @throws AuditExpiredException if events that describe that time have expired
   */
  FabricStatus statusAt(Instant moment);

  /** Counts the state changes in consecutive periods of equal length. Scans all changes. */
  List<ChangesPerPeriod> activity(Instant from, long periodMillis, int periods);

  /** Returns the time of the last state change before a time, or null. Scans all changes. */
  @Nullable Instant changeBefore(Instant moment);

  /** Returns the time of the first state change after a time, or null. Scans all changes. */
  @Nullable Instant changeAfter(Instant moment);

  /**
   * The number of state changes in one period.
   *
   * @param problems the number of changes to a failed or degraded state
   */
  record ChangesPerPeriod(int events, int problems) {}
}
