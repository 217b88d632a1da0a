// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.Backoff;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to reconcile the host, and with which plan. Only one pass runs at a time, and the
 * next pass uses the latest plan, skipping intermediate ones. Failed passes are retried with
 * exponential backoff, and an applied plan is checked for drift periodically.
 */
final class ReconcileScheduler {
  /** A drift check examines every peer, so its interval grows with their number. */
  private static final int PEERS_PER_INTERVAL = 1_000;

  private final Duration interval;
  private final Consumer<NodeAgentEffect> effects;
  private Backoff backoff;
  private @Nullable NodeNetworkPlan desired;
  private @Nullable NodeNetworkPlan applied;

  /**
   * The plan that the last pass applied completely, or null after a failure. Any difference between
   * the host and this plan was made by another program.
   */
  private @Nullable NodeNetworkPlan fullyApplied;

  /** The kind of the running pass, or null if no pass is running. */
  private @Nullable ReconcileKind pass;

  private boolean driftSuspected;
  private boolean checkAgainSoon;
  private boolean passQueued;

  ReconcileScheduler(Duration interval, Backoff backoff, Consumer<NodeAgentEffect> effects) {
    this.interval = interval;
    this.backoff = backoff;
    this.effects = effects;
  }

  @Nullable NodeNetworkPlan desired() {
    return desired;
  }

  @Nullable NodeNetworkPlan applied() {
    return applied;
  }

  void setDesired(NodeNetworkPlan plan) {
    if (!plan.equals(desired)) {
      desired = plan;
      startPass();
    }
  }

  /**
   * Starts a drift check now, or as soon as the running pass has finished.
   *
   * @param reported whether a change was reported, which a driver's cache may still hide
   */
  void resync(boolean reported) {
    checkAgainSoon = reported;
    driftSuspected = true;
    startPass();
  }

  private void startPass() {
    var plan = desired;
    passQueued = pass != null;
    if (passQueued || plan == null) {
      return;
    }
    pass =
        fullyApplied == null || !plan.hasSameResources(fullyApplied)
            ? ReconcileKind.CHANGE
            : driftSuspected ? ReconcileKind.DRIFT : ReconcileKind.REASONS_ONLY;
    driftSuspected = false;
    effects.accept(new NodeAgentEffect.Reconcile(plan, pass));
  }

  /**
   * Records that a reconcile pass applied the plan completely. Returns true if the plan differs
   * from the previously applied plan.
   */
  boolean onApplied(NodeNetworkPlan plan) {
    boolean changed = !plan.equals(applied);
    applied = plan;
    fullyApplied = plan;
    backoff = backoff.reset();
    finishPass(
        interval.multipliedBy(checkAgainSoon ? 1 : 1 + plan.peers().size() / PEERS_PER_INTERVAL));
    return changed;
  }

  /**
   * Records that a reconcile pass applied the plan only in part, and schedules a retry with
   * backoff. Returns true if the plan differs from the previously applied plan.
   */
  boolean onPartlyApplied(NodeNetworkPlan plan) {
    boolean changed = !plan.equals(applied);
    applied = plan;
    onFailed();
    return changed;
  }

  void onFailed() {
    fullyApplied = null;
    var delay = backoff.pause();
    backoff = backoff.doubled();
    finishPass(delay);
  }

  private void finishPass(Duration delay) {
    // A pass that did not inspect the host must not postpone the next drift check.
    boolean inspected = pass != ReconcileKind.REASONS_ONLY || fullyApplied == null;
    pass = null;
    if (passQueued) {
      startPass();
    }
    if (inspected && (pass == null || pass == ReconcileKind.REASONS_ONLY)) {
      effects.accept(new NodeAgentEffect.ScheduleResync(delay));
    }
  }
}
