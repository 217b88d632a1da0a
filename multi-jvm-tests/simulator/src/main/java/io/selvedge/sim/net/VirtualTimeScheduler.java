// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

import java.util.PriorityQueue;

/**
 * The simulator's virtual clock and event queue. Events run one at a time on a single thread,
 * ordered by their time and then by the order in which they were scheduled. Not thread-safe.
 */
public final class VirtualTimeScheduler {
  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private long now;
  private long scheduled;

  private record Event(long at, long number, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(at, other.at);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }

  /** Returns the virtual time in milliseconds since the simulation started. */
  public long now() {
    return now;
  }

  /** Returns the number of events that have run so far. */
  public long eventCount() {
    return scheduled - queue.size();
  }

  /** Schedules an action at a virtual time in milliseconds. A time in the past means now. */
  public void at(long millis, Runnable action) {
    queue.add(new Event(Math.max(millis, now), scheduled++, action));
  }

  /** Schedules an action after a delay in virtual milliseconds. */
  public void after(long millis, Runnable action) {
    at(now + millis, action);
  }

  /**
   * Runs the next event if it is due at or before {@code limit}. Otherwise advances the clock to
   * {@code limit} and returns false.
   */
  public boolean step(long limit) {
    var next = queue.peek();
    if (next == null || next.at() > limit) {
      now = Math.max(now, limit);
      return false;
    }
    queue.remove();
    now = next.at();
    next.action().run();
    return true;
  }
}
