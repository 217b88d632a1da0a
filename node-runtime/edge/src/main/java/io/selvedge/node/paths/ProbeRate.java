// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Backoff;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Controls the probe rate of a node's probers. Probers normally run at a slow rate, and switch to fast mode for a short time after a probe is lost or when a new path must be verified. Thread-safe.
 */
public final class ProbeRate {
    /**
     * The interval between two probes of an address in fast mode. An overloaded host uses at least {@link #PERIOD_MILLIS_BUSY}.
     */
    private static final int PERIOD_MILLIS = 80;

    private static final int PERIOD_MILLIS_BUSY = 400;

    /**
     * The minimum interval between any two fast probes on an overloaded host. The resulting interval per address is capped at {@link #PERIOD_MILLIS_MAX}.
     */
    private static final int GAP_MILLIS_BUSY = 40;

    private static final int PERIOD_MILLIS_MAX = 1_500;

    /**
     * The number of probes per address in one fast burst, which is enough to distinguish a failed path from a single lost probe.
     */
    static final int PROBES = 25;

    static final long ALERT_MILLIS = PROBES * PERIOD_MILLIS;

    /**
     * The maximum duration of fast mode. The duration doubles when fast mode is triggered repeatedly, as on a path whose latency exceeds the normal probe timeout.
     */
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
     * Creates a rate controller that starts at the slow rate.
     * @param millis a monotonic clock in milliseconds
     * @param busy reports whether the host is overloaded, in which case fast probes are slowed down because they would further delay the replies
     */
    public ProbeRate(LongSupplier millis, BooleanSupplier busy) {
        this.millis = millis;
        this.busy = busy;
    }

    /**
     * Returns the interval in milliseconds between two probes of an address in the current fast mode. All probers use the same interval, because their replies are compared.
     */
    public synchronized int periodMillis() {
        return period;
    }

    /**
     * Returns whether the current fast mode uses a longer interval because the host was overloaded when it started.
     */
    synchronized boolean isSlowed() {
        return period > PERIOD_MILLIS;
    }

    /**
     * Adjusts the total number of probed addresses by {@code delta}, which may be negative.
     */
    synchronized void count(int more) {
        addresses += more;
    }

    /**
     * Registers a callback that runs when fast mode starts. There is no callback for the end of fast mode; probers poll {@link #isFast}.
     */
    public void onAlert(Runnable prober) {
        probers.add(prober);
    }

    /**
     * Removes a callback that was registered with {@link #addListener}.
     */
    public void forget(Runnable prober) {
        probers.remove(prober);
    }

    public synchronized boolean isAlert() {
        return ever && millis.getAsLong() < until;
    }

    /**
     * Switches all probers to fast mode for a short time, unless fast mode is already active.
     */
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
