// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Problem;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the host's clock differs significantly from the time reported by the cloud. Until
 * the cloud has reported a time, it only detects a clock that is earlier than the last timestamp on
 * the node's disk. Not thread-safe.
 */
final class ClockSkewCheck {
  /** The maximum tolerated clock skew. A drift of a few minutes is harmless. */
  static final Duration MAX_SKEW = Duration.ofMinutes(5);

  /** The offset from the monotonic clock to the fabric's time, in milliseconds. */
  private long offsetMillis;

  private boolean hasCloudTime;
  private Duration reportedSkew = Duration.ZERO;
  private @Nullable Problem fault;

  /**
   * Creates a check that starts from the last known timestamp.
   *
   * @param last a timestamp that is known to be in the past
   * @param millis the current time of the monotonic clock in milliseconds, as in the other methods
   */
  ClockSkewCheck(HybridTimestamp last, long millis) {
    this.offsetMillis = last.millis() - millis;
  }

  void onCloudTime(HybridTimestamp now, long millis) {
    offsetMillis = now.millis() - millis;
    hasCloudTime = true;
  }

  /**
   * Returns a fault message if the host's clock is wrong, or null otherwise. The message stays the
   * same until the clock is changed again.
   */
  @Nullable Problem fault(Instant clock, long millis) {
    var time = Instant.ofEpochMilli(offsetMillis + millis);
    var skew = Duration.between(time, clock);
    if (skew.abs().compareTo(MAX_SKEW) <= 0 || (!hasCloudTime && skew.isPositive())) {
      fault = null;
    } else if (fault == null || skew.minus(reportedSkew).abs().compareTo(MAX_SKEW) > 0) {
      reportedSkew = skew;
      fault =
          Problem.error(
                  "this host's clock showed %s when the fabric's time was about %s"
                      .formatted(
                          clock.truncatedTo(ChronoUnit.SECONDS),
                          time.truncatedTo(ChronoUnit.SECONDS)),
                  "synchronize the clock")
              .withDetails("tunnels do not depend on it, but the timestamps of events do");
    }
    return fault;
  }
}
