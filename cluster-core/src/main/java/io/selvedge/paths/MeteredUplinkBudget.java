// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.time.LocalDate;

/**
 * The monthly data allowance of a metered network interface. All traffic that the host sends or
 * receives on the interface counts, not only Selvedge's.
 *
 * @param resetDay the day of the month on which the allowance resets, from 1 to 28, in UTC
 */
public record MeteredUplinkBudget(long bytes, int resetDay) {

  /**
   * A reading of the kernel's byte counter for a network interface.
   *
   * @param counterId an identifier that changes when the counter restarts, after a reboot or when
   *     the interface is recreated
   */
  public record CounterReading(String counterId, long bytes) {}

  /** The number of bytes used from the start of a billing period up to the last counter reading. */
  public record Usage(LocalDate since, long bytes, CounterReading last) {}

  /**
   * Returns the initial usage for an interface that is read for the first time. Earlier traffic is
   * unknown and is not counted.
   */
  public Usage first(CounterReading now, LocalDate today) {
    return new Usage(periodStart(today), 0, now);
  }

  /**
   * Adds a new counter reading to the usage, and starts a new billing period if the reset day has
   * passed.
   */
  public Usage after(Usage before, CounterReading now, LocalDate today) {
    boolean sameCounter =
        now.counterId().equals(before.last().counterId()) && now.bytes() >= before.last().bytes();
    long added = now.bytes() - (sameCounter ? before.last().bytes() : 0);
    var since = periodStart(today); // This date can be in a past period if the clock has not been
    // set since boot.
    return since.isAfter(before.since())
        ? new Usage(since, added, now)
        : new Usage(before.since(), before.bytes() + added, now);
  }

  public boolean isExhausted(Usage usage) {
    return usage.bytes() >= bytes;
  }

  private LocalDate periodStart(LocalDate today) {
    return today.minusMonths(today.getDayOfMonth() < resetDay ? 1 : 0).withDayOfMonth(resetDay);
  }
}
