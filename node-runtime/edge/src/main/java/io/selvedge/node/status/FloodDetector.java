// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Detects nodes that send more datagrams to a connector or cloud node than a well-behaved node of
 * their {@link GossipRateLimitTier} would, either in a burst or over a long period. Thread-safe.
 */
public final class FloodDetector {
  private static final Duration BLOCK_DURATION = Duration.ofSeconds(1);
  private static final int MAX_BLOCKED = 1_024;

  private final RateLimiters gossip = new RateLimiters(FloodLimits.FLOOD_GOSSIP);
  private final RateLimiters reports = new RateLimiters(FloodLimits.FLOOD_REPORTS);
  private final Set<IpAddress> offenders = new HashSet<>();

  private final Function<IpAddress, @Nullable GossipRateLimitTier> rateClasses;

  private record RateLimiters(
      KeyedLimiter<IpAddress> sustained,
      KeyedLimiter<IpAddress> peak,
      KeyedLimiter<IpAddress> connectors,
      BoundedCache<IpAddress, Instant> blockedUntil) {
    RateLimiters(TokenBucketRate sustained) {
      this(
          new KeyedLimiter<>(sustained),
          new KeyedLimiter<>(FloodLimits.FLOOD_PEAK),
          new KeyedLimiter<>(FloodLimits.FLOOD_CONNECTOR),
          new BoundedCache<>(MAX_BLOCKED));
    }
  }

  /**
   * Creates a detector that classifies senders with the given function.
   *
   * @param rateClasses returns a sender's rate class; returns null for unknown senders, and for all
   *     senders if this node is not a connector and does not run the authority
   */
  FloodDetector(Function<IpAddress, @Nullable GossipRateLimitTier> rateClasses) {
    this.rateClasses = rateClasses;
  }

  /**
   * Counts a gossip datagram and returns whether it should be processed. After a sender exceeds the
   * peak rate, its datagrams are rejected until it has stayed within that rate for one second.
   */
  public boolean admitGossip(IpAddress from, Instant now) {
    return count(gossip, from, now);
  }

  /**
   * Counts a report datagram and returns whether it should be processed. Works like {@link
   * #admitGossip}, with separate counters.
   */
  public boolean admitReport(IpAddress from, Instant now) {
    return count(reports, from, now);
  }

  private synchronized boolean count(RateLimiters limiters, IpAddress from, Instant now) {
    var rateClass = rateClasses.apply(from);
    if (rateClass == null || !rateClass.isRateLimited()) {
      return true;
    }
    boolean withinPeak = limiters.peak().tryTake(from, 1, now);
    boolean withinLimit =
        rateClass.isConnectorOrAuthority()
            ? limiters.connectors().tryTake(from, 1, now)
            : limiters.sustained().tryTake(from, 1, now) && withinPeak;
    if (!withinLimit) {
      offenders.add(from);
    }
    if (!withinPeak) {
      limiters.blockedUntil().put(from, now.plus(BLOCK_DURATION));
    }
    var until = limiters.blockedUntil().get(from);
    return until == null || now.isAfter(until);
  }

  /**
   * Returns the senders that have exceeded their limit since the last call, whose tunnels should be
   * throttled.
   */
  public synchronized Set<IpAddress> takeOffenders() {
    var taken = Set.copyOf(offenders);
    offenders.clear();
    return taken;
  }

  public synchronized boolean hasOffenders() {
    return !offenders.isEmpty();
  }
}
