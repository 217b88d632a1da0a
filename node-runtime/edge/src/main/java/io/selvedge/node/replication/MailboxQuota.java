// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.node.status.QueueStats;
import io.selvedge.ratelimit.FloodLimits;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Limits the bytes that wait in an actor's mailbox, in total and per sender, so that no sender can
 * crowd out the others. Thread-safe: socket threads call {@link #tryAcquire}, and the actor calls
 * {@link #release}.
 *
 * @param <S> the type that identifies a sender
 */
final class MailboxQuota<S> {
  /** The approximate heap overhead of a message in addition to its payload, in bytes. */
  private static final int OVERHEAD = 256;

  private static final Duration LATE_AFTER = Duration.ofMillis(500);
  private static final Duration STALE_AFTER = Duration.ofSeconds(10);

  private final Map<S, Integer> waiting = new HashMap<>();
  private int bytes;
  private int messages;
  private int overrun;
  private long shed;

  /**
   * Reserves space for a message of the given size in bytes. Returns false if the message exceeds a
   * quota and must be dropped.
   */
  synchronized boolean tryAcquire(S from, int size) {
    int cost = size + OVERHEAD;
    int known = waiting.getOrDefault(from, 0);
    if (known + cost > FloodLimits.MAX_SENDER_MAILBOX_BYTES
        || bytes + cost > FloodLimits.MAX_MAILBOX_BYTES) {
      shed();
      return false;
    }
    waiting.put(from, known + cost);
    bytes += cost;
    messages++;
    return true;
  }

  /** Counts a dropped message. */
  synchronized void shed() {
    overrun++;
    shed++;
  }

  /** Releases the space of a message that the actor has taken from the mailbox. */
  synchronized void release(S from, int size) {
    int cost = size + OVERHEAD;
    waiting.computeIfPresent(from, (_, known) -> known > cost ? known - cost : null);
    bytes = Math.max(0, bytes - cost);
    messages = Math.max(0, messages - 1);
  }

  /**
   * Returns whether a dequeued message has waited too long and should be dropped, and counts it if
   * so.
   *
   * <p>Under a long backlog, late messages that would start a new exchange are dropped, so that
   * running exchanges can finish. Very old responses are dropped too, because they would only cause
   * more requests.
   *
   * @param startsExchange returns whether the message starts a new exchange
   */
  synchronized boolean isTooLate(Duration waited, BooleanSupplier startsExchange) {
    boolean late =
        backlog().isLong()
            && waited.compareTo(LATE_AFTER) > 0
            && (waited.compareTo(STALE_AFTER) > 0 || startsExchange.getAsBoolean());
    if (late) {
      shed();
    }
    return late;
  }

  synchronized QueueStats backlog() {
    return new QueueStats(messages, shed);
  }

  /** Returns the number of messages dropped since the last call. */
  synchronized int takeOverrun() {
    int taken = overrun;
    overrun = 0;
    return taken;
  }
}
