// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.sim.scale.Quantiles;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a range of seeds on two threads, until one scenario violates an invariant or all scenarios have passed.
 */
public final class Sweep {
    private static final int THREADS = 2;
    private static final long PROGRESS_NANOS = 5_000_000_000L;

    private final long to;
    private final long first;
    private final AtomicLong next;
    private final AtomicLong held = new AtomicLong();
    private final AtomicLong events = new AtomicLong();
    private final AtomicLong answers = new AtomicLong();
    private final List<Long> equalAfter = new ArrayList<>();
    private volatile Outcome.@Nullable Failed failed;
    private final Consumer<String> progress;
    private final BooleanSupplier enough;
    private final AtomicLong toldAt = new AtomicLong(System.nanoTime());

    public Sweep(long from, long to, Consumer<String> progress) {
        this(from, to, progress, () -> false);
    }

    /**
     * Creates a sweep over an inclusive range of seeds that can be stopped early.
     * @param enough checked before each seed; the sweep stops when it returns true
     */
    public Sweep(long from, long to, Consumer<String> progress, BooleanSupplier enough) {
        this.first = from;
        this.to = to;
        this.next = new AtomicLong(from);
        this.progress = progress;
        this.enough = enough;
    }

    /**
     * Runs the sweep and returns the first failure, or null if all scenarios passed. Blocks until both threads have finished.
     */
    public Outcome.@Nullable Failed run() {
        var threads = new ArrayList<Thread>();
        for (int i = 0; i < THREADS; i++) {
            threads.add(Thread.ofPlatform().name("world-" + i).start(this::work));
        }
        for (var thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException stop) {
                Thread.currentThread().interrupt();
                next.set(to + 1);
            }
        }
        return failed;
    }

    /**
     * Returns the number of scenarios that have passed so far.
     */
    public long held() {
        return held.get();
    }

    /**
     * Returns the quantiles of the time that records took to converge after faults stopped, over all passed scenarios.
     */
    public synchronized Quantiles equalAfter() {
        return Quantiles.ofMillis(equalAfter);
    }

    /**
     * Returns a one-line summary of the scenarios that have passed so far, including record convergence times.
     */
    public synchronized String summary() {
        var worlds =
                ("%d scenarios passed, starting at seed %d; %d events; %d DNS" + " answers checked, all correct")
                        .formatted(held.get(), first, events.get(), answers.get());
        if (equalAfter.isEmpty()) {
            return worlds;
        }
        var after = equalAfter();
        return "%s; record convergence after faults stopped: p50 %.1f s, p99 %.1f s, max %.1f s"
                .formatted(worlds, after.p50Seconds(), after.p99Seconds(), after.maxSeconds());
    }

    private synchronized void noteHeld(Outcome.Held world) {
        held.incrementAndGet();
        events.addAndGet(world.events());
        answers.addAndGet(world.answers());
        equalAfter.add(world.equalMillis());
    }

    private synchronized void noteBroken(Outcome.Failed broken) {
        if (failed == null) {
            failed = broken;
        }
    }

    private void work() {
        while (failed == null && !enough.getAsBoolean()) {
            long seed = next.getAndIncrement();
            if (seed > to) {
                return;
            }
            switch (Simulation.of(seed)) {
                case Outcome.Held world -> noteHeld(world);
                case Outcome.Failed broken -> noteBroken(broken);
            }
            long now = System.nanoTime();
            long told = toldAt.get();
            if (now - told > PROGRESS_NANOS && toldAt.compareAndSet(told, now)) {
                progress.accept("%s (at seed %d)".formatted(summary(), seed));
            }
        }
    }
}
