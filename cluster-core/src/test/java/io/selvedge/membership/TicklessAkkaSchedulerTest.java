// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import akka.actor.Scheduler;
import akka.actor.SchedulerException;
import akka.event.NoLogging;
import com.typesafe.config.ConfigFactory;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

class TicklessAkkaSchedulerTest {
  private static final ExecutionContext DIRECT = ExecutionContext.fromExecutor(Runnable::run);
  private static final Duration SHORT = Duration.ofMillis(5);
  private static final Duration LONG = Duration.ofDays(200 * 365);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final AtomicInteger runs = new AtomicInteger();
  private final TicklessAkkaScheduler scheduler =
      new TicklessAkkaScheduler(
          ConfigFactory.parseString("akka.scheduler.tick-duration = 1ms"),
          NoLogging.getInstance(),
          Thread.ofPlatform().daemon().factory());

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void doesNotWakeForTicksWithoutTimer() {
    var waits = new CompletableFuture<Long>();
    Runnable count =
        () ->
            waits.complete(
                ManagementFactory.getThreadMXBean()
                    .getThreadInfo(Thread.currentThread().threadId())
                    .getWaitedCount());
    long start = System.nanoTime();

    var timer = scheduler.scheduleOnce(Duration.ofMillis(300), count, DIRECT);

    assertThat(waits.join()).isLessThan(5);
    assertThat(Duration.ofNanos(System.nanoTime() - start))
        .isGreaterThanOrEqualTo(Duration.ofMillis(300));
    assertThat(timer.cancel()).isFalse();
    assertThat(timer.isCancelled()).isFalse();
  }

  @Test
  void repeatsUntilCancelled() {
    var other = new AtomicInteger();
    var byDelay = scheduler.scheduleWithFixedDelay(SHORT, SHORT, runs::incrementAndGet, DIRECT);
    var byRate = scheduler.scheduleAtFixedRate(SHORT, SHORT, other::incrementAndGet, DIRECT);
    await().atMost(TIMEOUT).until(() -> runs.get() > 2 && other.get() > 2);

    assertThat(byDelay.cancel()).isTrue();
    assertThat(byRate.cancel()).isTrue();
    awaitTimerAfter(SHORT);
    int total = runs.get() + other.get();
    awaitTimerAfter(SHORT.multipliedBy(10));

    assertThat(runs.get() + other.get()).isEqualTo(total);
    assertThat(byRate.isCancelled()).isTrue();
  }

  @Test
  void stopsRepeatingWhenReceiverHasTerminated() {
    Runnable send =
        () -> {
          throw new SchedulerException("the receiver has terminated");
        };

    var timer = scheduler.scheduleAtFixedRate(SHORT, SHORT, send, DIRECT);

    await().atMost(TIMEOUT).until(timer::isCancelled);
  }

  @Test
  void runsOnlyMarkedTasksOnCloseAndRejectsLaterTimers() {
    Scheduler.TaskRunOnClose marked = runs::incrementAndGet;
    var _ = scheduler.scheduleOnce(LONG, marked, DIRECT);
    var _ = scheduler.scheduleOnce(LONG, () -> runs.addAndGet(10), DIRECT);
    assertThat(scheduler.scheduleOnce(LONG, marked, DIRECT).cancel()).isTrue();

    scheduler.close();

    assertThat(runs).hasValue(1);
    assertThatThrownBy(() -> scheduler.scheduleOnce(Duration.ZERO, marked, DIRECT))
        .isInstanceOf(IllegalStateException.class)
        .hasCauseInstanceOf(SchedulerException.class);
  }

  private void awaitTimerAfter(Duration delay) {
    var fired = new CompletableFuture<Boolean>();
    var _ = scheduler.scheduleOnce(delay, () -> fired.complete(true), DIRECT);
    assertThat(fired).succeedsWithin(TIMEOUT);
  }
}
