// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import io.selvedge.node.status.Faults;
import io.selvedge.node.status.Heartbeats;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.plan.Diff;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Resource;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the machine to a plan, part by part, in the order that fails closed: routes and filter
 * stand before a pod can be made and before a tunnel can come up. While one of those fails, nothing
 * is opened; any other fault is that part's alone, and said. Blocks; used by one thread.
 */
public final class Reconciler {
    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    /** Keys that a line of the log names. */
    private static final int LOGGED_MAX = 100;

    private final List<ReconcileStage<?>> parts;
    private final OperationLedger ledger;
    private final Faults faults;
    private final Heartbeats heartbeats;
    private final InstantSource clock;

    /** Works on {@code parts} in their order. */
    public Reconciler(
            List<ReconcileStage<?>> parts,
            OperationLedger ledger,
            Faults faults,
            Heartbeats heartbeats,
            InstantSource clock) {
        this.heartbeats = heartbeats;
        this.parts = List.copyOf(parts);
        this.ledger = ledger;
        this.faults = faults;
        this.clock = clock;
        this.parts.forEach(part -> ledger.open(part.driver().name()));
    }

    /**
     * One pass; when it returns, the machine is closed as planned.
     *
     * @param drift whether this plan had been reached before, so that any difference is tampering
     * @return whether it holds all of the plan: else a part that opens failed, and the others serve
     * @throws IOException when a part that closes failed, so that nothing was opened
     */
    public boolean reconcile(Plan plan, boolean drift) throws IOException {
        var open = new ArrayList<String>();
        boolean whole = true;
        for (var part : parts) {
            if (open.isEmpty() || part.closes()) {
                var failure = attempt(part, plan, drift);
                whole &= failure == null;
                if (failure != null && part.closes()) {
                    open.add(part.name() + ": " + failure);
                }
            }
        }
        if (!open.isEmpty()) {
            throw new IOException(String.join("; ", open));
        }
        return whole;
    }

    /** Why it failed, or null. */
    private @Nullable String attempt(ReconcileStage<?> part, Plan plan, boolean drift) {
        heartbeats.beat("machine");
        try {
            bring(part, plan, drift);
            var hindrance = part.driver().hindrance();
            if (hindrance == null) {
                faults.clear(part.name());
            } else {
                faults.say(part.name(), hindrance);
            }
            return null;
        } catch (IOException refused) {
            var why = String.valueOf(refused.getMessage());
            faults.say(part.name(), why);
            return why;
        } catch (RuntimeException bug) {
            LOG.atError().setCause(bug).log("part {} of the machine", part.name());
            var why = "a bug, which the log shows: " + bug;
            faults.say(part.name(), why);
            return why;
        } finally {
            heartbeats.rest("machine");
        }
    }

    private <R extends Resource> void bring(ReconcileStage<R> part, Plan plan, boolean drift)
            throws IOException {
        var driver = part.driver();
        var diff = Diff.between(driver.observe(), part.wanted().apply(plan));
        if (diff.isEmpty()) {
            return;
        }
        var cause = (drift ? OperationLedger.DRIFT : "") + cause(diff);
        LOG.atInfo()
                .addKeyValue("driver", driver.name())
                .addKeyValue("cause", cause)
                .addKeyValue("add", keys(diff))
                .addKeyValue("remove", diff.remove().stream().limit(LOGGED_MAX).toList())
                .addKeyValue("operations", diff.size())
                .log("reconcile");
        ledger.note(driver.name(), diff.size(), cause, clock.instant());
        driver.apply(diff);
    }

    private static <R extends Resource> String cause(Diff<R> diff) {
        return diff.add().isEmpty()
                ? "no longer planned: " + diff.remove().first()
                : diff.add().getFirst().reason().toString();
    }

    private static <R extends Resource> String keys(Diff<R> diff) {
        return diff.add().stream()
                .limit(LOGGED_MAX)
                .map(planned -> planned.resource().key())
                .collect(Collectors.joining(", ", "[", "]"));
    }
}
