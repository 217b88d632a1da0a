// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.wire.GossipMessage;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A timer wheel that schedules simulated events in a ring of one-millisecond buckets. Events in a
 * bucket run in insertion order. An event must be in the future and less than {@value #SIZE_MILLIS}
 * milliseconds ahead.
 */
final class TimerWheel {
  /**
   * The number of buckets in the timer wheel. It must be a power of two and exceed both the tick
   * interval and the longest network delay.
   */
  static final int SIZE_MILLIS = 2_048;

  private final Bucket[] ring = new Bucket[SIZE_MILLIS];
  private long now;

  /**
   * The events of one millisecond. An entry with a message is the arrival of that message, and an
   * entry without one is a gossip tick.
   */
  static final class Bucket {
    private int[] from = new int[16];
    private int[] to = new int[16];
    private int[] sizes = new int[16];
    private @Nullable GossipMessage[] messages = new GossipMessage[16];
    private int count;

    int count() {
      return count;
    }

    int from(int index) {
      return from[index];
    }

    int to(int index) {
      return to[index];
    }

    int size(int index) {
      return sizes[index];
    }

    @Nullable GossipMessage message(int index) {
      return messages[index];
    }

    private void add(int sender, int receiver, int size, @Nullable GossipMessage message) {
      if (count == from.length) {
        from = Arrays.copyOf(from, 2 * count);
        to = Arrays.copyOf(to, 2 * count);
        sizes = Arrays.copyOf(sizes, 2 * count);
        messages = Arrays.copyOf(messages, 2 * count);
      }
      from[count] = sender;
      to[count] = receiver;
      sizes[count] = size;
      messages[count++] = message;
    }

    private void clear() {
      Arrays.fill(messages, 0, count, null);
      count = 0;
    }
  }

  TimerWheel() {
    Arrays.setAll(ring, _ -> new Bucket());
  }

  long now() {
    return now;
  }

  void arrival(long at, int from, int to, int size, GossipMessage message) {
    bucket(at).add(from, to, size, message);
  }

  void tick(long at, int node) {
    bucket(at).add(node, node, 0, null);
  }

  /**
   * Advances the timer wheel by one millisecond and returns the bucket that is due. The bucket is
   * valid until the next call.
   */
  Bucket next() {
    ring[(int) (now & (SIZE_MILLIS - 1))].clear();
    now++;
    return ring[(int) (now & (SIZE_MILLIS - 1))];
  }

  private Bucket bucket(long at) {
    if (at <= now || at - now >= SIZE_MILLIS) {
      throw new IllegalArgumentException(
          ("cannot schedule an event at %d ms: it is outside the timer wheel's"
                  + " range at the current time of %d ms")
              .formatted(at, now));
    }
    return ring[(int) (at & (SIZE_MILLIS - 1))];
  }
}
