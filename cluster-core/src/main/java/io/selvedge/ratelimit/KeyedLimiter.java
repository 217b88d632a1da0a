// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import java.time.Instant;

/**
 * Rate-limits each key with a separate {@link TokenBucket}, so that a flood from one sender does
 * not affect other senders. Memory is bounded: the least recently used key is evicted, and gets a
 * full bucket when it returns.
 *
 * @param <K> the type that identifies a sender
 */
public final class KeyedLimiter<K> {
  private final TokenBucketRate rate;
  private final BoundedCache<K, TokenBucket> buckets;

  /** Creates a limiter that tracks at most {@link FloodLimits#MAX_SENDERS} keys. */
  public KeyedLimiter(TokenBucketRate rate) {
    this(rate, FloodLimits.MAX_SENDERS);
  }

  public KeyedLimiter(TokenBucketRate rate, int maxKeys) {
    this.rate = rate;
    this.buckets = new BoundedCache<>(maxKeys);
  }

  /** Returns the bucket of a key, and creates a full bucket if the key is not tracked. */
  public TokenBucket bucket(K key) {
    return buckets.get(key, _ -> new TokenBucket(rate, Instant.EPOCH));
  }

  /** Takes tokens unless the key's bucket is empty, and returns whether they were taken. */
  public boolean tryTake(K key, long tokens, Instant now) {
    return bucket(key).tryTake(tokens, now);
  }

  /** Takes tokens from a tracked key, even if its bucket is empty. Ignores other keys. */
  public void penalize(K key, long tokens) {
    var bucket = buckets.get(key);
    if (bucket != null) {
      bucket.take(tokens);
    }
  }

  /** Adds tokens to the bucket of every tracked key, up to the bucket's capacity. */
  public void creditAll(long tokens) {
    buckets.forEach(bucket -> bucket.take(-tokens));
  }
}
