// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Backoff;
import io.selvedge.model.RecordVersion;
import org.jspecify.annotations.Nullable;

/**
 * Detects another node that uses this node's record signing key.
 *
 * <p>A record with this node's key that this process did not write may come from an earlier run of
 * the same node. The node therefore republishes its records with higher versions. If the conflict
 * recurs after {@value #MAX_ATTEMPTS} attempts with backoff, another running node must have the
 * key. This node then reports the problem, and pauses its publishing after each conflict, until the
 * conflicts end. Time is measured in ticks, so clock jumps have no effect.
 */
final class SigningKeyCloneDetector {
  static final int MAX_ATTEMPTS = 3;

  /** The number of ticks without a conflict after which the attempt counter is reset. */
  static final int RESET_TICKS = 1_200;

  static final int PAUSE_TICKS = 30;

  private @Nullable RecordVersion seen;
  private int attempts;
  private long tick;
  private long due;
  private long resetAt;

  /** The action that the node must take after a tick. */
  sealed interface Action {}

  record Wait() implements Action {}

  record Republish(RecordVersion seen) implements Action {}

  record Report(boolean duplicate) implements Action {}

  void seen(RecordVersion version) {
    if (seen == null) {
      due = tick + (isReported() ? PAUSE_TICKS : Backoff.delayAfter(2, attempts, Long.MAX_VALUE));
    }
    if (seen == null || version.compareTo(seen) > 0) {
      seen = version;
    }
    resetAt = tick + (isReported() ? 3 * PAUSE_TICKS : RESET_TICKS);
  }

  private boolean isReported() {
    return attempts > MAX_ATTEMPTS;
  }

  /** Returns whether this node must not publish now, because another node uses its key. */
  boolean isDuplicateDetected() {
    return isReported() && seen != null;
  }

  Action tick() {
    tick++;
    var conflict = seen;
    if (conflict == null && tick >= resetAt) {
      var action = isReported() ? new Report(false) : new Wait();
      attempts = 0;
      return action;
    }
    if (conflict == null || tick < due) {
      return new Wait();
    }
    seen = null;
    if (!isReported() && ++attempts > MAX_ATTEMPTS) {
      seen(conflict);
      return new Report(true);
    }
    return new Republish(conflict);
  }
}
