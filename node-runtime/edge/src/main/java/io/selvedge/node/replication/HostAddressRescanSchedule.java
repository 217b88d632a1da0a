// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Decides when to rescan the host's addresses and routes: after a change notification, and
 * periodically in case a notification was missed. Not thread-safe.
 */
public final class HostAddressRescanSchedule {
  /** The interval between two scans without a notification. */
  public static final Duration INTERVAL = Duration.ofSeconds(30);

  /** The time by which a call may precede the end of the interval, because timers are inexact. */
  private static final long TOLERANCE_MILLIS = 1_000;

  private final LongSupplier changes;
  private long lastCount = Long.MIN_VALUE;
  private long scannedAt;

  /**
   * Creates a schedule whose first scan is due immediately.
   *
   * @param changes a counter that increases whenever the host's interfaces, addresses or routes may
   *     have changed
   */
  public HostAddressRescanSchedule(LongSupplier changes) {
    this.changes = changes;
  }

  /**
   * Returns whether a scan is due, in which case the caller must scan.
   *
   * @param millis the time in milliseconds on a monotonic clock
   */
  public boolean isDue(long millis) {
    long count = changes.getAsLong();
    if (count == lastCount && millis - scannedAt < INTERVAL.toMillis() - TOLERANCE_MILLIS) {
      return false;
    }
    lastCount = count;
    scannedAt = millis;
    return true;
  }

  /** Returns whether the last scan succeeded and no change has been reported since. */
  public boolean isUpToDate() {
    return lastCount == changes.getAsLong();
  }

  /** Records that the last scan failed, so that the next scan is due immediately. */
  public void failed() {
    lastCount = Long.MIN_VALUE;
  }
}
