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
 * When the machine is brought to which plan: one pass at a time, and after it the latest plan; all
 * others between are never tried. What failed is tried again, later and later; what stands is
 * looked at every interval.
 */
final class ReconcileScheduler {
    private final Duration interval;
    private final Consumer<NodeEffect> effects;
    private Backoff backoff;
    private @Nullable Plan wanted;
    private @Nullable Plan held;

    /** The plan that the last pass reached; whatever differs from it was changed by others. */
    private @Nullable Plan whole;

    /** The one that is under way. */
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

    /** Now, or as soon as the pass that is under way has ended. */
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

    /** True when it held another plan before. */
    boolean holds(Plan plan) {
        boolean news = !plan.equals(held);
        held = plan;
        whole = plan;
        backoff = backoff.reset();
        ended(interval);
        return news;
    }

    /** The same for all but a part, which is tried again soon. */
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
        // One that looked at nothing puts off no look.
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
