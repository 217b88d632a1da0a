// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.FlapDampingPolicy;
import io.selvedge.paths.PathRttLossEstimator;
import io.selvedge.paths.RemoteClusterProbeKind;
import org.jspecify.annotations.Nullable;

/**
 * Derives the health of one path to a remote connector from its probe results. A path fails when
 * replies stop and probes also time out. Elapsed time alone is weak evidence, because this host may
 * have stalled. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class RemoteClusterProbeHistory {
  private static final int REQUIRED_REPLIES = 2;
  private static final int REQUIRED_TIMEOUTS = 2;

  /**
   * The additional time after which a path fails even without timeouts. A probe that cannot be
   * sent, or whose prober is restarted, reports no timeout.
   */
  private static final long NO_TIMEOUT_MILLIS = 3_000;

  /** The gap between two updates above which this host is assumed to have stalled. */
  private static final long STALL_MILLIS = 2_500;

  private static final FlapDampingPolicy HOLD_DOWN = new FlapDampingPolicy(4_000, 300_000, 30_000);

  /** Estimates only the loss. The prober has already adapted its timeouts to the path. */
  private final PathRttLossEstimator path = new PathRttLossEstimator();

  private @Nullable RemoteClusterProbeKind probe;
  private boolean healthy;
  private long healthySince;
  private long holdDownMillis;
  private int replies;

  private long repliedAt;
  private long updatedAt;
  private long runningSince;

  /**
   * Creates the history of a path.
   *
   * @param healthy whether the path was in use before the node agent started, and thus counts as
   *     healthy until probes fail
   */
  public RemoteClusterProbeHistory(boolean healthy, long now) {
    this.healthy = healthy;
    this.healthySince = now;
    this.repliedAt = now;
    this.updatedAt = now;
    this.runningSince = now;
  }

  /**
   * Sets how the path is probed. Must be called about once per second.
   *
   * @param kind null if the path does not exist, which makes it unhealthy
   */
  public void update(@Nullable RemoteClusterProbeKind kind, long now) {
    probe = kind;
    if (now - updatedAt > STALL_MILLIS) {
      runningSince = now;
    }
    updatedAt = now;
    long waited = now - Math.max(repliedAt, runningSince);
    if (healthy && (kind == null || waited >= failureMillis(kind) + NO_TIMEOUT_MILLIS)) {
      fail(now);
    }
  }

  /** Records a reply, and returns whether the path has become healthy. */
  public boolean answered(long now) {
    if (probe == null) {
      return false;
    }
    replies = now - repliedAt > failureMillis(probe) ? 1 : Math.min(replies + 1, REQUIRED_REPLIES);
    repliedAt = now;
    path.addSample(0);
    if (healthy || replies < REQUIRED_REPLIES) {
      return false;
    }
    healthy = true;
    healthySince = now;
    return true;
  }

  /** Records a timeout, and returns whether the path has just failed. */
  public boolean timedOut(long now) {
    path.addTimeout();
    if (probe == null
        || !healthy
        || !path.quality().hasFailed(REQUIRED_TIMEOUTS)
        || now - repliedAt < failureMillis(probe)) {
      return false;
    }
    fail(now);
    return true;
  }

  private long failureMillis(RemoteClusterProbeKind kind) {
    return kind.failureMillis() + (path.quality().attempts() - 1L) * kind.periodMillis();
  }

  private void fail(long now) {
    healthy = false;
    replies = 0;
    holdDownMillis = HOLD_DOWN.afterFailure(holdDownMillis, now - healthySince - holdDownMillis);
  }

  public boolean isHealthy() {
    return healthy;
  }

  /** Returns whether the path is healthy and the hold-down time of its last failure is over. */
  public boolean isStable(long now) {
    return healthy && now - healthySince >= holdDownMillis;
  }
}
