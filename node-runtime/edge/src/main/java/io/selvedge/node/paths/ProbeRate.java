// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Backoff;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * How fast a node's probers probe: calmly while all that answered goes on answering, and fast for a
 * moment after a probe was missed or there is a new path to prove. Thread-safe.
 */
public final class ProbeRate {
    /** Between two probes of an address: fast, and where nobody has the time for that. */
    private static final int PERIOD_MILLIS = 80;

    private static final int PERIOD_MILLIS_BUSY = 400;

    /**
     * Between any two probes of a busy node, however many peers it has; each is asked at least so
     * often.
     */
    private static final int GAP_MILLIS_BUSY = 40;

    private static final int PERIOD_MILLIS_MAX = 1_500;

    /** Enough probes to tell a path that fell from a probe that was lost. */
    static final int PROBES = 25;

    static final long ALERT_MILLIS = PROBES * PERIOD_MILLIS;

    /** The same where alerts follow each other, as on a path slower than a calm probe waits. */
    static final long ALERT_MILLIS_MAX = 60_000;

    private final LongSupplier millis;
    private final BooleanSupplier busy;
    private final List<Runnable> probers = new CopyOnWriteArrayList<>();
    private long since;
    private long until;
    private int period = PERIOD_MILLIS;
    private boolean ever;
    private int addresses;

    /**
     * With a clock that never jumps.
     *
     * @param busy whether this machine has more to do than it can: probes would only add to what
     *     delays their answers
     */
    public ProbeRate(LongSupplier millis, BooleanSupplier busy) {
        this.millis = millis;
        this.busy = busy;
    }

    /**
     * Between two probes of an address in this alert, for all probers: their answers are compared.
     */
    public synchronized int periodMillis() {
        return period;
    }

    /** Whether this alert began on a busy machine. */
    synchronized boolean isSlowed() {
        return period > PERIOD_MILLIS;
    }

    /** Notes that a prober watches so many addresses more, or fewer. */
    synchronized void count(int more) {
        addresses += more;
    }

    /** Has it run when probing gets fast; that it may be calm again, a prober asks. */
    public void onAlert(Runnable prober) {
        probers.add(prober);
    }

    /** No longer has it run. */
    public void forget(Runnable prober) {
        probers.remove(prober);
    }

    public synchronized boolean isAlert() {
        return ever && millis.getAsLong() < until;
    }

    /** Has all of them probe fast for a moment. */
    public void raise() {
        if (begin()) {
            probers.forEach(Runnable::run);
        }
    }

    private synchronized boolean begin() {
        long now = millis.getAsLong();
        if (ever && now < until) {
            return false;
        }
        period =
                busy.getAsBoolean()
                        ? Math.clamp(
                                (long) addresses * GAP_MILLIS_BUSY,
                                PERIOD_MILLIS_BUSY,
                                PERIOD_MILLIS_MAX)
                        : PERIOD_MILLIS;
        long shortest = (long) PROBES * period;
        boolean again = ever && now - until < ALERT_MILLIS;
        long longer = Backoff.delayAfter(until - since, 1, ALERT_MILLIS_MAX);
        long length = again ? Math.max(longer, shortest) : shortest;
        ever = true;
        since = now;
        until = now + length;
        return true;
    }
}
