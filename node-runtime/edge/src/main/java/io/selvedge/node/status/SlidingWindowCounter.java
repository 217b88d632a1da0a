// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Duration;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Sums up the growth of a counter during a recent period, to the minute. Not thread-safe. */
public final class SlidingWindowCounter {
  private final Duration period;
  private final TreeMap<Long, Long> byMinute = new TreeMap<>();
  private long last = -1;
  private long total;

  public SlidingWindowCounter(Duration period) {
    this.period = period;
  }

  /** Records a reading of the counter, which may have been reset. The first one adds nothing. */
  public void add(long counter, long nowMillis) {
    if (last >= 0 && counter != last) {
      long growth = counter > last ? counter - last : counter;
      byMinute.merge(nowMillis / 60_000, growth, Long::sum);
      total += growth;
    }
    last = counter;
    byMinute.headMap(nowMillis / 60_000 - period.toMinutes()).clear();
  }

  /** Returns the state for {@link #restore}. */
  public String save() {
    var text = new StringBuilder().append(last).append(' ').append(total);
    byMinute.forEach(
        (minute, growth) -> text.append(' ').append(minute).append(' ').append(growth));
    return text.toString();
  }

  /** Continues a saved sum. The next reading adds the growth since it was saved. */
  public void restore(String saved) {
    var numbers = Stream.of(saved.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    last = numbers[0];
    total = numbers.length > 1 ? numbers[1] : 0;
    for (int i = 3; i < numbers.length; i += 2) {
      byMinute.put(numbers[i - 1], numbers[i]);
    }
  }

  /** Returns the growth since the first reading, including that before {@link #restore}. */
  public long total() {
    return total;
  }

  public long sum() {
    return byMinute.values().stream().mapToLong(Long::longValue).sum();
  }
}
