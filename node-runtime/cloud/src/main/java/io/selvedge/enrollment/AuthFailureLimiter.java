// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;

/**
 * Counts failed join requests per source address, so that an address can be blocked after 20
 * failures within a minute. Thread-safe.
 */
final class AuthFailureLimiter {
  private static final Duration WINDOW = Duration.ofMinutes(1);

  private record FailureCount(Instant since, int failures) {
    /**
     * Returns whether the counting window is still open. Returns false if the clock was set back to
     * before its start.
     */
    boolean isRecent(Instant now) {
      return !now.isBefore(since) && now.isBefore(since.plus(WINDOW));
    }
  }

  private final BoundedCache<InetAddress, FailureCount> counts =
      new BoundedCache<>(FloodLimits.MAX_JOIN_SENDERS);

  synchronized boolean isBlocked(InetAddress from, Instant now) {
    var count = counts.get(from);
    return count != null
        && count.isRecent(now)
        && count.failures() >= FloodLimits.MAX_ENROLL_FAILURES;
  }

  synchronized void recordFailure(InetAddress from, Instant now) {
    var count = counts.get(from);
    var open = count != null && count.isRecent(now) ? count : new FailureCount(now, 0);
    counts.put(from, new FailureCount(open.since(), open.failures() + 1));
  }
}
