// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.model.Backoff;
import io.selvedge.model.Problem;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the records of network policies, and retries with a backoff. A failure does not fail
 * the reconciliation, so that it does not delay the other records. Not thread-safe.
 */
final class PolicyPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(PolicyPublisher.class);

  private final IntentReconciler reconciler;
  private final JournalLossCheck lossCheck;
  private final LongSupplier uptimeMillis;
  private Backoff backoff = Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(30));
  private long due = Long.MAX_VALUE;
  private long suspendedUntil;
  private int failures;
  private Set<Problem> problems = Set.of();

  /** Whether the source has delivered objects whose policy records are not all published. */
  private boolean unpublished;

  PolicyPublisher(
      IntentReconciler reconciler, JournalLossCheck lossCheck, LongSupplier uptimeMillis) {
    this.reconciler = reconciler;
    this.lossCheck = lossCheck;
    this.uptimeMillis = uptimeMillis;
  }

  /** Signals that the desired state was loaded from the source, and is therefore current. */
  void onLoaded() {
    unpublished = true;
  }

  /**
   * Publishes the records, and returns whether the policies are published.
   *
   * @param unconfirmed the keys of the objects whose change awaits confirmation
   */
  boolean publish(
      IntentReconciler.DesiredState state, boolean sourceUnreadable, Set<String> unconfirmed)
      throws InterruptedException {
    if (uptimeMillis.getAsLong() < suspendedUntil) {
      due = suspendedUntil;
      return false;
    }
    if (failures > 1 && reconciler.hasBacklog()) {
      return false; // Each failure restarts the loss check, which would otherwise never end.
    }
    try {
      boolean outdated = !unpublished && sourceUnreadable;
      var result = reconciler.reconcilePolicies(state, outdated, unconfirmed, Instant.now());
      var retryAfter = result.retryAfter();
      if (retryAfter == null) {
        unpublished = false;
      } else {
        due = uptimeMillis.getAsLong() + retryAfter.toMillis();
      }
      backoff = backoff.reset();
      failures = 0;
      problems = result.problems();
      return result.delivered();
    } catch (IntentReconciler.NoReplyException failure) {
      LOG.info("failed to publish the network policies, retrying: {}", failure.getMessage());
      problems =
          Set.of(
              Problem.error(
                  "network policies are not published because the authority does not respond",
                  "check its journal"));
      lossCheck.invalidate();
      failures++;
      suspendedUntil = uptimeMillis.getAsLong() + backoff.pause().toMillis();
      due = suspendedUntil;
      backoff = backoff.doubled();
      return false;
    }
  }

  Set<Problem> problems() {
    return problems;
  }

  /** Returns and clears the uptime of the next retry, which is {@link Long#MAX_VALUE} if none. */
  long takeDue() {
    long result = due;
    due = Long.MAX_VALUE;
    return result;
  }
}
