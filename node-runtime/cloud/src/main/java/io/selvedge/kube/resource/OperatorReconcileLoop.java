// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.resource;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.KubeWriteRequest;
import io.selvedge.kube.model.LiveKubeObjects;
import io.selvedge.kube.model.OperatorInputs;
import io.selvedge.kube.model.OperatorPlan;
import io.selvedge.model.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the operator's reconcile loop until interrupted: lists the objects, applies the writes that
 * the model computes, and waits for a change.
 *
 * <p>No object state is retained between rounds, so the process can be killed at any point and
 * simply starts a new round.
 */
public final class OperatorReconcileLoop implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(OperatorReconcileLoop.class);

    /**
     * The interval for checking whether the model's inputs have changed. The check does not contact
     * the API server.
     */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** The maximum time between two rounds, because a watch can fail without any notification. */
    private static final Duration RESYNC_INTERVAL = Duration.ofMinutes(5);

    private static final Duration MIN_ROUND_INTERVAL = Duration.ofMillis(500);

    /** The number of consecutive failures that are tolerated before an error is reported. */
    private static final int TOLERATED_FAILURES = 2;

    /**
     * Computes the desired state for the reconcile loop. All methods are called on the loop's
     * thread.
     */
    public interface DesiredStateSource {
        /**
         * Returns the current inputs, or null while the operator must not act. Must be cheap,
         * because it is polled.
         */
        @Nullable OperatorInputs facts();

        boolean isLeader();

        OperatorPlan reconcile(OperatorInputs facts, LiveKubeObjects live) throws IOException;

        /** Reports why the objects cannot be reconciled. Null clears the error. */
        void reportError(@Nullable String error);
    }

    private final KubeApiConnectionConfig access;
    private final DesiredStateSource model;
    private final Semaphore changes;
    private Backoff backoff = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(1));
    private int failures;

    /**
     * Creates the loop.
     *
     * @param changes a semaphore that other components release to trigger a new round
     */
    public OperatorReconcileLoop(
            KubeApiConnectionConfig access, DesiredStateSource model, Semaphore changes) {
        this.access = access;
        this.model = model;
        this.changes = changes;
    }

    @Override
    public void run() {
        try {
            while (true) {
                changes.drainPermits();
                var facts = model.facts();
                if (facts == null) {
                    model.reportError(null);
                    await(null, RESYNC_INTERVAL);
                } else {
                    runRound(facts);
                }
                Thread.sleep(MIN_ROUND_INTERVAL);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void runRound(OperatorInputs facts) throws InterruptedException {
        try (var api = new KubeResourceClient(access)) {
            long start = System.nanoTime();
            var live = api.list(facts.kinds());
            var listing = Duration.ofNanos(System.nanoTime() - start);
            var plan = model.reconcile(facts, live);
            write(api, plan.writes());
            failures = 0;
            model.reportError(null);
            // Pause for four times as long as the listing took. In a large cluster some pod is
            // always changing, so rounds would otherwise run continuously and overload the API
            // server.
            Thread.sleep(listing.multipliedBy(4));
            api.onChange(changes::release);
            backoff =
                    await(facts, plan.requeue() ? backoff.pause() : RESYNC_INTERVAL)
                                    || !plan.requeue()
                            ? backoff.reset()
                            : backoff.doubled();
        } catch (IOException | RuntimeException failed) {
            if (++failures > TOLERATED_FAILURES) {
                model.reportError(describe(failed));
            }
            await(facts, backoff.pause());
            backoff = backoff.doubled();
        }
    }

    /**
     * Applies the writes. A rejected write does not block the others; the last rejection is thrown
     * at the end.
     */
    private void write(KubeResourceClient api, List<KubeWriteRequest> writes) {
        KubernetesClientException rejected = null;
        for (var write : writes) {
            if (!model.isLeader()) {
                return;
            }
            try {
                api.write(write);
                if (write instanceof KubeWriteRequest.Delete(var kind, var name, _)) {
                    LOG.info("deleted {} {}", kind.kindName(), name);
                }
            } catch (KubernetesClientException failed) {
                if (!KubeApiConnectionConfig.isObjectError(failed)) {
                    throw failed;
                }
                rejected = failed;
            }
        }
        if (rejected != null) {
            throw rejected;
        }
    }

    /** Waits for a change or until the timeout expires, and returns whether anything changed. */
    private boolean await(@Nullable OperatorInputs known, Duration timeout)
            throws InterruptedException {
        for (long left = timeout.toMillis(); left > 0; left -= POLL_INTERVAL.toMillis()) {
            if (changes.tryAcquire(Math.min(left, POLL_INTERVAL.toMillis()), TimeUnit.MILLISECONDS)
                    || !Objects.equals(known, model.facts())) {
                return true;
            }
        }
        return false;
    }

    private static String describe(Exception failed) {
        return KubeApiConnectionConfig.describe(
                failed, "run 'selvedge upgrade', or apply operator/rbac.yaml of the Helm chart");
    }
}
