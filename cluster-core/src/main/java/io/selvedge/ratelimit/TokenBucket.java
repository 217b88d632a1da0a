// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import java.time.Instant;

/**
 * A token bucket that starts full and refills continuously. The balance can become negative, so a
 * caller can admit work first and charge its cost afterwards. A clock that jumps back adds no
 * tokens, and a clock that jumps ahead adds at most one burst.
 */
public final class TokenBucket {
  private final TokenBucketRate rate;

  /** The capacity, in the units of {@link #balance}. */
  private long capacity;

  /**
   * The current number of tokens, multiplied by the rate's period in milliseconds. This scaling
   * makes each millisecond add a whole number, so refilling has no rounding errors.
   */
  private long balance;

  private long refilledAt;

  public TokenBucket(TokenBucketRate rate, Instant now) {
    this.rate = rate;
    this.capacity = units(rate.burst());
    this.balance = capacity;
    this.refilledAt = now.toEpochMilli();
  }

  /** Returns whether the balance is zero or negative. */
  public boolean isEmpty(Instant now) {
    return refill(now) <= 0;
  }

  /** Returns the number of single tokens that can be taken before the bucket is empty. */
  public long available(Instant now) {
    return Math.max(0, Math.ceilDiv(refill(now), units(1)));
  }

  /**
   * Returns the milliseconds until the bucket contains the given number of tokens, or 0 if it
   * already does.
   */
  public long millisUntil(long tokens, Instant now) {
    return Math.max(0, Math.ceilDiv(units(tokens) - refill(now), rate.tokens()));
  }

  /** Takes tokens, even if the balance becomes negative. A negative number is a refund. */
  public void take(long tokens) {
    balance -= units(tokens);
  }

  /** Takes tokens unless the bucket is empty, and returns whether they were taken. */
  public boolean tryTake(long tokens, Instant now) {
    if (isEmpty(now)) {
      return false;
    }
    take(tokens);
    return true;
  }

  /** Takes one token if a whole token is available, so the balance never becomes negative. */
  public boolean tryTakeWhole(Instant now) {
    return millisUntil(1, now) == 0 && tryTake(1, now);
  }

  /** Takes tokens, but stops at a balance of zero. */
  public void drain(long tokens, Instant now) {
    balance = Math.max(0, refill(now) - units(tokens));
  }

  /**
   * Sets the capacity to the rate's burst plus a reserve, and returns this bucket. An increase is
   * available immediately.
   */
  public TokenBucket withReserve(long tokens) {
    long next = units(rate.burst() + tokens);
    balance += Math.max(0, next - capacity);
    capacity = next;
    return this;
  }

  private long refill(Instant now) {
    long elapsed = Math.max(0, now.toEpochMilli() - refilledAt);
    // Compares by division, because the product can overflow after a long idle time.
    boolean full = elapsed > (capacity - balance) / rate.tokens();
    balance = full ? capacity : Math.min(capacity, balance + elapsed * rate.tokens());
    refilledAt = now.toEpochMilli();
    return balance;
  }

  private long units(long tokens) {
    return tokens * rate.seconds() * 1_000;
  }
}
