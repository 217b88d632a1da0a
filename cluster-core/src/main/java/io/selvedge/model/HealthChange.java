// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * A change in the health of a node or of one of its tunnels, as recorded in the audit log.
 *
 * @param ageMillis the time from the change to its report, up to {@value #MAX_AGE_MILLIS}; 0 if the
 *     report only repeats the current health
 * @param cause the reason for the health, shortened to fit into a report
 */
public record HealthChange(Level level, long ageMillis, String cause) {
  /** The cause of a healthy state that follows no recorded outage. */
  public static final String FIRST_RESULT = "first result after the agent started";

  public static final long MAX_AGE_MILLIS = 3_600_000;

  public static final int MAX_CAUSE_LENGTH = 230;

  /** The health values that {@code selvedge doctor} shows. */
  public enum Level {
    DOWN,
    DEGRADED,
    UNKNOWN,
    HEALTHY;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  public HealthChange {
    ageMillis = Math.clamp(ageMillis, 0, MAX_AGE_MILLIS);
    cause = TextTruncator.toLine(cause, MAX_CAUSE_LENGTH);
  }

  /** Returns the change as a repetition of the current health. */
  public HealthChange repeated() {
    return new HealthChange(level, 0, level == Level.HEALTHY ? "no problem is known" : cause);
  }
}
