// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.sim.scale.Quantiles;
import io.selvedge.sim.scenario.ScenarioGenerator;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.sim.world.BugInjectionHooks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a range of seeds on two threads, until one scenario violates an invariant or all
 * scenarios have passed.
 */
public final class MultiSeedSimulation {
  private static final int THREADS = 2;
  private static final long PROGRESS_NANOS = 5_000_000_000L;

  private final LongFunction<SimulationScenario> scenarios;
  private final long to;
  private final long first;
  private final AtomicLong next;
  private final AtomicLong passed = new AtomicLong();
  private final AtomicLong events = new AtomicLong();
  private final AtomicLong dnsAnswers = new AtomicLong();
  private final List<Long> convergenceTimes = new ArrayList<>();
  private volatile SimulationResult.@Nullable Failed failed;
  private final Consumer<String> progress;
  private final BooleanSupplier shouldStop;
  private final AtomicLong lastProgressAt = new AtomicLong(System.nanoTime());

  public MultiSeedSimulation(long from, long to, Consumer<String> progress) {
    this(from, to, progress, () -> false);
  }

  /**
   * Creates a sweep over an inclusive range of seeds that can be stopped early.
   *
   * @param shouldStop checked before each seed; the sweep stops when it returns true
   */
  public MultiSeedSimulation(
      long from, long to, Consumer<String> progress, BooleanSupplier shouldStop) {
    this(ScenarioGenerator::scenario, from, to, progress, shouldStop);
  }

  /** Creates a sweep that generates its scenarios with the given function. */
  public MultiSeedSimulation(
      LongFunction<SimulationScenario> scenarios,
      long from,
      long to,
      Consumer<String> progress,
      BooleanSupplier shouldStop) {
    this.scenarios = scenarios;
    this.first = from;
    this.to = to;
    this.next = new AtomicLong(from);
    this.progress = progress;
    this.shouldStop = shouldStop;
  }

  /**
   * Runs the sweep and returns the first failure, or null if all scenarios passed. Blocks until
   * both threads have finished.
   */
  public SimulationResult.@Nullable Failed run() {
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

  /** Returns the number of scenarios that have passed so far. */
  public long passed() {
    return passed.get();
  }

  /**
   * Returns the quantiles of the time that records took to converge after faults stopped, over all
   * passed scenarios.
   */
  public synchronized Quantiles convergenceTimes() {
    return Quantiles.ofMillis(convergenceTimes);
  }

  /**
   * Returns a one-line summary of the scenarios that have passed so far, including record
   * convergence times.
   */
  public synchronized String summary() {
    var totals =
        "%d scenarios passed, starting at seed %d; %d events"
            .formatted(passed.get(), first, events.get());
    if (dnsAnswers.get() > 0) {
      totals += "; %d DNS answers checked, all correct".formatted(dnsAnswers.get());
    }
    if (convergenceTimes.isEmpty()) {
      return totals;
    }
    var times = convergenceTimes();
    return "%s; record convergence after faults stopped: p50 %.1f s, p99 %.1f s, max %.1f s"
        .formatted(totals, times.p50Seconds(), times.p99Seconds(), times.maxSeconds());
  }

  private synchronized void recordPassed(SimulationResult.Passed result) {
    passed.incrementAndGet();
    events.addAndGet(result.events());
    dnsAnswers.addAndGet(result.dnsAnswers());
    convergenceTimes.add(result.convergedMillis());
  }

  private synchronized void recordFailure(SimulationResult.Failed failure) {
    if (failed == null) {
      failed = failure;
    }
  }

  private void work() {
    while (failed == null && !shouldStop.getAsBoolean()) {
      long seed = next.getAndIncrement();
      if (seed > to) {
        return;
      }
      switch (Simulation.run(scenarios.apply(seed), BugInjectionHooks.PRODUCTION, 0)) {
        case SimulationResult.Passed result -> recordPassed(result);
        case SimulationResult.Failed failure -> recordFailure(failure);
      }
      long now = System.nanoTime();
      long lastProgress = lastProgressAt.get();
      if (now - lastProgress > PROGRESS_NANOS && lastProgressAt.compareAndSet(lastProgress, now)) {
        progress.accept("%s (at seed %d)".formatted(summary(), seed));
      }
    }
  }
}
