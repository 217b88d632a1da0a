// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.AbstractScheduler;
import akka.actor.Cancellable;
import akka.actor.Scheduler;
import akka.actor.SchedulerException;
import akka.event.LoggingAdapter;
import com.typesafe.config.Config;
import java.io.Closeable;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * An Akka scheduler whose thread sleeps until the next timer is due. Akka's own scheduler wakes its
 * thread on every tick of {@code akka.scheduler.tick-duration}.
 *
 * <p>Timers fire at the same times as with Akka's scheduler: the delay is rounded up to whole
 * ticks, and the timer fires on the first tick after it. Timers that are due at about the same time
 * therefore share one wake-up. Thread-safe.
 */
public final class TicklessAkkaScheduler extends AbstractScheduler implements Closeable {
  /** The limit for delays, which keeps the calculations from overflowing. */
  private static final long MAX_DELAY_NANOS = Long.MAX_VALUE / 4;

  private final long tickNanos;
  private final LoggingAdapter log;
  private final ScheduledThreadPoolExecutor thread;

  /** The pending timers that must fire when the actor system terminates. */
  private final Set<Timer> firedOnClose = ConcurrentHashMap.newKeySet();

  /** Creates the scheduler of an actor system. Akka calls this constructor by reflection. */
  public TicklessAkkaScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
    this.tickNanos = config.getDuration("akka.scheduler.tick-duration").toNanos();
    this.log = log;
    this.thread = new ScheduledThreadPoolExecutor(1, threads);
    thread.setRemoveOnCancelPolicy(true);
  }

  @Override
  public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
    var timer = new Timer(task, executor, false);
    if (delay.toNanos() <= 0 && !thread.isShutdown()) {
      timer.run();
      return timer;
    }
    if (task instanceof Scheduler.TaskRunOnClose) {
      firedOnClose.add(timer);
    }
    long wait = untilTick(Math.ceilDiv(nanos(delay), tickNanos) * tickNanos);
    return timer.start(() -> thread.schedule(timer, wait, TimeUnit.NANOSECONDS));
  }

  /** Runs a task at a fixed rate. Only its first run is rounded to a tick. */
  @Override
  @SuppressWarnings("deprecation") // scheduleAtFixedRate calls this abstract method
  public Cancellable schedule(
      FiniteDuration delay, FiniteDuration interval, Runnable task, ExecutionContext executor) {
    var timer = new Timer(task, executor, true);
    long wait = untilTick(nanos(delay));
    return timer.start(
        () -> thread.scheduleAtFixedRate(timer, wait, nanos(interval), TimeUnit.NANOSECONDS));
  }

  private static long nanos(FiniteDuration duration) {
    return Math.clamp(duration.toNanos(), 0, MAX_DELAY_NANOS);
  }

  /** Returns the time until the first tick after a delay. */
  private long untilTick(long delay) {
    return delay + Math.floorMod(-(System.nanoTime() + delay), tickNanos);
  }

  @Override
  public double maxFrequency() {
    return 1e9 / tickNanos;
  }

  /** Stops the thread, and fires the timers with which Akka shuts down its dispatchers. */
  @Override
  public void close() {
    var _ = thread.shutdownNow();
    firedOnClose.forEach(Timer::run);
  }

  /** A scheduled task, which runs on the executor of the code that scheduled it. */
  private final class Timer implements Runnable, Cancellable {
    private final Runnable task;
    private final ExecutionContext executor;
    private final boolean repeats;
    private final AtomicBoolean pending = new AtomicBoolean(true);
    private volatile boolean cancelled;
    private volatile @Nullable Future<?> scheduled;

    Timer(Runnable task, ExecutionContext executor, boolean repeats) {
      this.task = task;
      this.executor = executor;
      this.repeats = repeats;
    }

    Timer start(Supplier<Future<?>> schedule) {
      try {
        scheduled = schedule.get();
        return this;
      } catch (RejectedExecutionException closed) {
        firedOnClose.remove(this);
        // Akka recognizes a terminated scheduler by exactly this pair of exceptions.
        var message = "the scheduler has terminated";
        var cause = new SchedulerException(message);
        cause.addSuppressed(closed);
        throw new IllegalStateException(message, cause);
      }
    }

    @Override
    public void run() {
      if (repeats ? pending.get() : finish()) {
        try {
          executor.execute(this::runTask);
        } catch (RuntimeException failed) {
          log.error(failed, "failed to run a scheduled task");
        }
      }
    }

    /** Runs the task. Akka's repeating tasks throw when their receiver has terminated. */
    private void runTask() {
      try {
        task.run();
      } catch (SchedulerException receiverTerminated) {
        var _ = cancel();
      }
    }

    private boolean finish() {
      firedOnClose.remove(this);
      return pending.getAndSet(false);
    }

    @Override
    public boolean cancel() {
      if (!finish()) {
        return false;
      }
      cancelled = true;
      var future = scheduled;
      if (future != null) {
        future.cancel(false);
      }
      return true;
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }
  }
}
