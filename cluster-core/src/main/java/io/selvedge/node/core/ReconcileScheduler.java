// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.Backoff;
import io.selvedge.node.core.NodeEffect.Pass;
import io.selvedge.plan.Plan;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to reconcile the host, and with which plan. Only one pass runs at a time, and the next pass uses the latest plan, skipping intermediate ones. Failed passes are retried with exponential backoff, and an applied plan is checked for drift at a fixed interval.
 */
final class ReconcileScheduler {
    private final Duration interval;
    private final Consumer<NodeEffect> effects;
    private Backoff backoff;
    private @Nullable Plan wanted;
    private @Nullable Plan held;

    /**
     * The plan that the last pass applied completely, or null after a failure. Any difference between the host and this plan was made by another program.
     */
    private @Nullable Plan whole;

    /**
     * The kind of the running pass, or null if no pass is running.
     */
    private @Nullable Pass pass;

    private boolean doubted;
    private boolean due;

    ReconcileScheduler(Duration interval, Backoff backoff, Consumer<NodeEffect> effects) {
        this.interval = interval;
        this.backoff = backoff;
        this.effects = effects;
    }

    @Nullable Plan wanted() {
        return wanted;
    }

    @Nullable Plan held() {
        return held;
    }

    void want(Plan plan) {
        if (!plan.equals(wanted)) {
            wanted = plan;
            begin();
        }
    }

    /**
     * Starts a drift check now, or as soon as the running pass has finished.
     */
    void look() {
        doubted = true;
        begin();
    }

    private void begin() {
        var plan = wanted;
        due = pass != null;
        if (due || plan == null) {
            return;
        }
        pass =
                whole == null || !plan.asksTheSameAs(whole)
                        ? Pass.CHANGE
                        : doubted ? Pass.DRIFT : Pass.REASONS;
        doubted = false;
        effects.accept(new NodeEffect.Reconcile(plan, pass));
    }

    /**
     * Records that a pass applied the plan completely. Returns true if a different plan was applied before.
     */
    boolean holds(Plan plan) {
        boolean news = !plan.equals(held);
        held = plan;
        whole = plan;
        backoff = backoff.reset();
        ended(interval);
        return news;
    }

    /**
     * Records that a pass applied the plan only in part, and schedules a retry with backoff. Returns true if a different plan was applied before.
     */
    boolean holdsPart(Plan plan) {
        boolean news = !plan.equals(held);
        held = plan;
        failed();
        return news;
    }

    void failed() {
        whole = null;
        var pause = backoff.pause();
        backoff = backoff.doubled();
        ended(pause);
    }

    private void ended(Duration pause) {
        // A pass that did not inspect the host must not postpone the next drift check.
        boolean counts = pass != Pass.REASONS || whole == null;
        pass = null;
        if (due) {
            begin();
        }
        if (counts && (pass == null || pass == Pass.REASONS)) {
            effects.accept(new NodeEffect.LookAfter(pause));
        }
    }
}
