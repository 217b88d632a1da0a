// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides which job starts next. The longest job comes first, and jobs with a common lock count as
 * one long job, because they cannot overlap. Jobs that need the whole host come last.
 *
 * <p>An ordinary job takes one slot of the pool. A multi-node job takes two, and at most two of
 * them run at once. Not thread-safe.
 */
final class TestScheduler {
  private static final int MAX_MULTI_NODE_JOBS = 2;

  /** The order of shorter jobs saves less time than a new JVM costs. */
  private static final int MIN_ORDERED_SECONDS = 10;

  private final int slots;
  private final List<TestJob> pending;
  private final List<TestJob> running = new ArrayList<>();

  TestScheduler(List<TestJob> jobs, int slots) {
    this.slots = slots;
    this.pending = new ArrayList<>(jobs);
    pending.sort(
        Comparator.comparing(TestJob::isAlone)
            .thenComparingInt(job -> -serialSeconds(job, jobs))
            .thenComparingInt(job -> -job.seconds()));
  }

  /**
   * Returns a job that may start now, which counts as running until {@link #finish}.
   *
   * @param hasIdleJvm whether a job can reuse a JVM
   */
  Optional<TestJob> start(Predicate<TestJob> hasIdleJvm) {
    int free = slots - running.stream().mapToInt(this::slotsOf).sum();
    // If the next job needs more slots, wait for them. Shorter jobs would take them forever.
    var ready = pending.stream().filter(job -> !isBlocked(job)).toList();
    var next =
        ready.stream()
            .filter(job ->
                !job.isAlone() && (job.seconds() >= MIN_ORDERED_SECONDS || hasIdleJvm.test(job)))
            .findFirst()
            .or(() -> ready.stream().findFirst())
            .filter(job -> slotsOf(job) <= free);
    next.ifPresent(pending::remove);
    next.ifPresent(running::add);
    return next;
  }

  void finish(TestJob job) {
    running.remove(job);
  }

  boolean isDone() {
    return pending.isEmpty() && running.isEmpty();
  }

  List<TestJob> pending() {
    return List.copyOf(pending);
  }

  private boolean isBlocked(TestJob job) {
    long multiNode = running.stream().filter(TestJob::isMultiNode).count();
    return (job.isMultiNode() && multiNode >= MAX_MULTI_NODE_JOBS)
        || running.stream().anyMatch(other -> shareLock(job, other));
  }

  private int slotsOf(TestJob job) {
    return job.isAlone() ? slots : Math.min(slots, job.isMultiNode() ? 2 : 1);
  }

  private static int serialSeconds(TestJob job, List<TestJob> jobs) {
    return job.locks().isEmpty()
        ? job.seconds()
        : jobs.stream().filter(other -> shareLock(job, other)).mapToInt(TestJob::seconds).sum();
  }

  private static boolean shareLock(TestJob one, TestJob other) {
    return !Collections.disjoint(one.locks(), other.locks());
  }
}
