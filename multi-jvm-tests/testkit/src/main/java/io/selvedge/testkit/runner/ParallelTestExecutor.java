// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import io.selvedge.testkit.runner.TestProgressEvent.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs jobs in parallel, in the order that a {@link TestScheduler} chooses. A JVM is reused for the
 * ordinary jobs of its module until one of them fails.
 */
final class ParallelTestExecutor {
  private static final int MAX_IDLE_JVMS = 8;

  private final TestScheduler scheduler;
  private final Function<TestJob, List<String>> jvmOptions;
  private final Path logs;
  private final Function<TestJob, Duration> timeout;
  private final Consumer<TestProgressEvent> listener;
  private final List<TestJvm> idle = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /**
   * Creates a pool for one run.
   *
   * @param timeout how long a job may run without finishing a test
   * @param listener receives the events of all jobs, on several threads
   */
  ParallelTestExecutor(
      TestScheduler scheduler,
      Function<TestJob, List<String>> jvmOptions,
      Path logs,
      Function<TestJob, Duration> timeout,
      Consumer<TestProgressEvent> listener) {
    this.scheduler = scheduler;
    this.jvmOptions = jvmOptions;
    this.logs = logs;
    this.timeout = timeout;
    this.listener = listener;
  }

  /** Runs all jobs, and returns when their JVMs have exited. */
  void run() throws InterruptedException {
    try (threads) {
      synchronized (this) {
        while (!scheduler.isDone()) {
          var job = scheduler.start(next -> idle.stream().anyMatch(jvm -> canRun(jvm, next)));
          if (job.isPresent()) {
            var jvm = takeIdleJvm(job.get());
            threads.execute(() -> run(job.get(), jvm));
          } else {
            wait();
          }
        }
      }
    }
  }

  private @Nullable TestJvm takeIdleJvm(TestJob job) {
    var jvm = idle.stream().filter(each -> canRun(each, job)).findFirst();
    jvm.ifPresent(idle::remove);
    return jvm.orElse(null);
  }

  private void run(TestJob job, @Nullable TestJvm reused) {
    var jvm = reused;
    boolean passed = false;
    try {
      jvm = jvm != null ? jvm : new TestJvm(job, jvmOptions.apply(job), logs);
      passed = jvm.run(job, timeout.apply(job), listener);
    } catch (IOException | InterruptedException | RuntimeException | Error failed) {
      listener.accept(
          new TestProgressEvent(Kind.FAILED, job.name(), "", "failed to run: " + failed));
    }
    if (jvm != null && !(passed && canRun(jvm, job))) {
      jvm.close();
      jvm = null;
    }
    for (var selector : job.selectors()) {
      listener.accept(
          new TestProgressEvent(Kind.JOB_FINISHED, TestJob.simpleName(selector), "", ""));
    }
    finish(job, jvm);
  }

  private synchronized void finish(TestJob job, @Nullable TestJvm reusable) {
    scheduler.finish(job);
    if (reusable != null) {
      idle.add(reusable);
    }
    var pending = scheduler.pending();
    for (var jvm : List.copyOf(idle)) {
      if (idle.size() > MAX_IDLE_JVMS || pending.stream().noneMatch(next -> canRun(jvm, next))) {
        idle.remove(jvm);
        threads.execute(jvm::close);
      }
    }
    notifyAll();
  }

  private static boolean canRun(TestJvm jvm, TestJob job) {
    return jvm.module().equals(job.module()) && !job.isMultiNode();
  }
}
