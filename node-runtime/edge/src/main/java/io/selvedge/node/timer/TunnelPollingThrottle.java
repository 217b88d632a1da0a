// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.timer;

/**
 * Limits the share of time that a node with many tunnels spends on examining all of them. Not
 * thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class TunnelPollingThrottle {
  /**
   * The number of tunnels at which throttling starts. With fewer tunnels, a poll takes only tens of
   * milliseconds.
   */
  private static final int MIN_TUNNELS = 256;

  /** The pause after a poll, as a multiple of the poll's duration. */
  private static final int PAUSE_FACTOR = 9;

  /** The same while nothing is known to have changed. */
  private static final int ROUTINE_PAUSE_FACTOR = 49;

  private static final long PAUSE_MAX_MILLIS = 10_000;

  /** The pause between the polls of a large fleet in which no event has occurred. */
  private static final long QUIET_PAUSE_MILLIS = 60_000;

  private long quietDue = Long.MIN_VALUE;
  private long due = Long.MIN_VALUE;

  private long routineDue = Long.MIN_VALUE;

  /** Returns whether a poll that a change has requested may start. */
  public boolean isDue(long now) {
    return now >= due;
  }

  /** Returns whether a periodic poll may start. */
  public boolean isRoutineDue(long now) {
    return now >= routineDue;
  }

  /** Returns whether a poll is due that only guards against lost events. */
  public boolean isSafetyCheckDue(long now) {
    return now >= quietDue;
  }

  /**
   * Records a completed poll and schedules the next poll.
   *
   * @param established the number of established tunnels that the poll found
   */
  public void recordPoll(long established, long from, long until) {
    long duration = established < MIN_TUNNELS ? 0 : until - from;
    quietDue = until + (established < MIN_TUNNELS ? 0 : QUIET_PAUSE_MILLIS);
    due = until + Math.min(PAUSE_FACTOR * duration, PAUSE_MAX_MILLIS);
    routineDue = until + Math.min(ROUTINE_PAUSE_FACTOR * duration, PAUSE_MAX_MILLIS);
  }
}
