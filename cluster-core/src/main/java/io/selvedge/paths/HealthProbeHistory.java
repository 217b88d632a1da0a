// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Stores the recent results of health probes, which follow the same route as pod traffic, and
 * derives the state of each path. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class HealthProbeHistory {
  /** The number of consecutive lost probes after which a path without loss is down. */
  public static final int DOWN_THRESHOLD = 4;

  /** The number of lost probes among the last {@value #WINDOW_SIZE} at which a path is degraded. */
  static final int DEGRADED_THRESHOLD = 3;

  static final int WINDOW_SIZE = 10;

  /**
   * The time without any probe result after which the health is unknown, because the prober is
   * evidently not running.
   */
  static final long STALE_AFTER_MILLIS = 50_000;

  private final Map<IpAddress, ProbeWindow> windows = new HashMap<>();

  /**
   * A summary of the recent probe results for one address.
   *
   * @param health the immediate state, by which traffic is steered; the reported health tolerates
   *     stalls and loss
   * @param lastReplyAt the time of the last reply, or {@link #NEVER} before the first reply
   * @param outage whether the path has been down for longer than a stall
   */
  public record ProbeSummary(
      PathHealth health, long lastReplyAt, boolean outage, PathQuality quality) {
    /** The value of {@code lastReplyAt} before the first reply. */
    public static final long NEVER = -1;

    /** The summary for an address that has not been probed yet. */
    public static final ProbeSummary NONE =
        new ProbeSummary(PathHealth.UNKNOWN, NEVER, false, PathQuality.UNKNOWN);
  }

  private static final class ProbeWindow {
    final PathRttLossEstimator path = new PathRttLossEstimator();

    /** The recent results. The lowest bit is the latest probe, and is set if it was lost. */
    int missed;

    long lastReplyAt = ProbeSummary.NEVER;
    long firstMissAt;
    long updatedAt;

    void add(int result, long now) {
      missed = (missed << 1 | result) & ((1 << WINDOW_SIZE) - 1);
      updatedAt = now;
    }

    PathHealth health(PathQuality quality, long now) {
      if (now - updatedAt > STALE_AFTER_MILLIS) {
        return PathHealth.UNKNOWN;
      }
      if (quality.hasFailed(DOWN_THRESHOLD)) {
        return PathHealth.DOWN;
      }
      if (lastReplyAt == ProbeSummary.NEVER) {
        return PathHealth.UNKNOWN;
      }
      return Integer.bitCount(missed) >= DEGRADED_THRESHOLD
          ? PathHealth.DEGRADED
          : PathHealth.HEALTHY;
    }
  }

  /** Records a reply. On a new path, or on a path that was down, it clears the earlier losses. */
  public void answered(IpAddress address, double roundTripMillis, long now) {
    var window = windows.computeIfAbsent(address, _ -> new ProbeWindow());
    if (window.lastReplyAt == ProbeSummary.NEVER
        || window.path.quality().hasFailed(DOWN_THRESHOLD)) {
      window.missed = 0;
    }
    window.add(0, now);
    window.lastReplyAt = now;
    window.path.addSample(roundTripMillis);
  }

  public void missed(IpAddress address, long now) {
    var window = windows.computeIfAbsent(address, _ -> new ProbeWindow());
    if ((window.missed & 1) == 0) {
      window.firstMissAt = now;
    }
    window.add(1, now);
    window.path.addTimeout();
  }

  /** Discards the history of all addresses except the given ones. */
  public void retain(Set<IpAddress> addresses) {
    windows.keySet().retainAll(addresses);
  }

  /** Returns the summary of recent probe results for an address. */
  public ProbeSummary of(IpAddress address, long now) {
    var window = windows.get(address);
    if (window == null) {
      return ProbeSummary.NONE;
    }
    var quality = window.path.quality();
    var health = window.health(quality, now);
    boolean lasting = window.updatedAt - window.firstMissAt >= PathQuality.STALL_MILLIS;
    return new ProbeSummary(
        health, window.lastReplyAt, health == PathHealth.DOWN && lasting, quality);
  }
}
