// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Limits how many Kubernetes objects may be deleted at once without confirmation by a user. One
 * deletion is always allowed; more are allowed up to a fraction of all objects.
 */
public final class BulkDeletionLimit {
  private final double fraction;
  private final Duration window;
  private final Deque<Instant> removals = new ArrayDeque<>();

  /**
   * Creates the limit.
   *
   * @param fraction the fraction of all objects that may be deleted, from 0 to 1
   * @param window the time window within which deletions are added up
   */
  BulkDeletionLimit(double fraction, Duration window) {
    this.fraction = fraction;
    this.window = window;
  }

  public static BulkDeletionLimit none() {
    return new BulkDeletionLimit(1, Duration.ZERO);
  }

  /** Returns whether the limit is disabled, so that deletions need not be batched. */
  boolean isUnlimited() {
    return fraction >= 1;
  }

  /**
   * Returns whether the given number of objects may be deleted now, and records the deletions if
   * so.
   *
   * @param present the number of existing objects, including those being deleted
   */
  boolean tryRemove(int count, int present, Instant now) {
    while (!removals.isEmpty() && removals.getFirst().isBefore(now.minus(window))) {
      removals.removeFirst();
    }
    int total = removals.size() + count;
    if (total > Math.max(1, (int) (fraction * (present + removals.size())))) {
      return false;
    }
    for (int i = 0; i < count; i++) {
      removals.addLast(now);
    }
    return true;
  }
}
