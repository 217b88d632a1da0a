// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long changes take on this node: until the resulting plan is applied to the host and, if the node was healthy before, until it is healthy again. Changes that are applied together are measured from the first of them. Times are monotonic nanoseconds.
 * <p>One thread reports plan events, and another thread reports tunnel health.
 */
public final class ChangeTimes {
    private static final long NONE = Long.MIN_VALUE;

    private final BooleanSupplier carries;
    private final Histogram toKernel = new Histogram();
    private final Histogram toCarries = new Histogram();
    private final AtomicLong uncarried = new AtomicLong(NONE);
    private @Nullable News waiting;
    private @Nullable News underWay;

    /**
     * A change that produced a new plan.
     * @param at the time at which the change arrived
     * @param carried whether the node was healthy at that time
     */
    private record News(long at, boolean carried) {}

    /**
     * Creates a tracker with empty histograms.
     * @param carries returns whether the node is currently healthy
     */
    public ChangeTimes(BooleanSupplier carries) {
        this.carries = carries;
    }

    /**
     * Records that a change that arrived at the given time has produced a new plan.
     */
    public void planned(long at) {
        if (waiting == null) {
            waiting = new News(at, carries.getAsBoolean());
        }
    }

    /**
     * Records that a reconcile pass has started with the latest plan.
     */
    public void begun() {
        underWay = waiting;
        waiting = null;
    }

    /**
     * Records that the reconcile pass failed and will be retried.
     */
    public void failed() {
        if (underWay != null) {
            waiting = underWay;
            underWay = null;
        }
    }

    /**
     * Records that the reconcile pass succeeded. Nothing is measured if the pass had no new plan.
     */
    public void held(long at) {
        if (underWay != null) {
            toKernel.add(at - underWay.at());
            if (underWay.carried()) {
                uncarried.compareAndSet(NONE, underWay.at());
            }
            underWay = null;
        }
    }

    /**
     * Returns whether a change has been applied but the node has not been healthy since.
     */
    boolean isAwaited() {
        return uncarried.get() != NONE;
    }

    /**
     * Records that the tunnels of the latest plan were probed, and completes the measurement if the node is healthy.
     */
    void looked(long at) {
        if (isAwaited() && carries.getAsBoolean()) {
            toCarries.add(at - uncarried.getAndSet(NONE));
        }
    }

    /**
     * Returns the histogram of the time from a change until it is applied to the host.
     */
    public Histogram toKernel() {
        return toKernel;
    }

    /**
     * Returns the histogram of the time from a change until the node is healthy again.
     */
    public Histogram toCarries() {
        return toCarries;
    }
}
