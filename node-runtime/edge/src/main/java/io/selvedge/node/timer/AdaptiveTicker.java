// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.timer;

import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.TimerScheduler;
import java.time.Duration;

/**
 * Sends an actor a periodic tick, at a longer interval while the actor is idle. Waking a thread
 * costs more CPU time than the work of an idle tick.
 *
 * <p>The actor calls {@link #endTick} after each tick. Whatever may end its idle state must call
 * {@link #wake}, which is the only method that other threads may call.
 */
public final class AdaptiveTicker<T> {
  /**
   * The usual interval of an idle actor. It is less than half of the time after which the watchdog
   * reports a missing heartbeat.
   */
  public static final Duration IDLE_INTERVAL = Duration.ofMillis(3_600);

  /** The number of consecutive idle ticks after which the longer interval applies. */
  static final int IDLE_AFTER_TICKS = 4;

  /** The delay of the first tick after {@link #wake}, which lets a burst of events finish. */
  static final Duration WAKE_DELAY = Duration.ofMillis(100);

  private final ActorContext<T> context;
  private final TimerScheduler<T> timers;
  private final T tick;
  private final Duration interval;
  private final Duration idleInterval;
  private int idleTicks;
  private boolean woken;

  /**
   * Starts the ticks at the normal interval.
   *
   * @param tick the message, which is also the key of the timer
   */
  public AdaptiveTicker(
      ActorContext<T> context,
      TimerScheduler<T> timers,
      T tick,
      Duration interval,
      Duration idleInterval) {
    this.context = context;
    this.timers = timers;
    this.tick = tick;
    this.interval = interval;
    this.idleInterval = idleInterval;
    timers.startTimerWithFixedDelay(tick, interval);
  }

  /** Restores the normal interval, and sends a tick soon if the longer interval applies. */
  public synchronized void wake() {
    if (isSlow()) {
      try {
        var _ = context.scheduleOnce(WAKE_DELAY, context.getSelf(), tick);
      } catch (IllegalStateException terminated) {
        // The caller's thread can outlive the actor system, and must not fail with it.
      }
    }
    woken = true;
  }

  /** Returns whether a tick that arrives now ends one of the longer intervals. */
  public synchronized boolean isSlow() {
    return idleTicks >= IDLE_AFTER_TICKS && !woken;
  }

  /**
   * Selects the interval until the next tick.
   *
   * @param idle whether the actor has nothing to do before the longer interval has passed
   */
  public synchronized void endTick(boolean idle) {
    int before = idleTicks;
    idleTicks = idle && !woken ? Math.min(before + 1, IDLE_AFTER_TICKS) : 0;
    woken = false;
    if (before < IDLE_AFTER_TICKS && idleTicks == IDLE_AFTER_TICKS) {
      // Actors with the same interval get their ticks together, so the scheduler wakes once.
      long period = idleInterval.toNanos();
      var first = Duration.ofNanos(period - Math.floorMod(System.nanoTime(), period));
      timers.startTimerAtFixedRate(tick, first, idleInterval);
    } else if (before == IDLE_AFTER_TICKS && idleTicks == 0) {
      timers.startTimerWithFixedDelay(tick, interval);
    }
  }
}
