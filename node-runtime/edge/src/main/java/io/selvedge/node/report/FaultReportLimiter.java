// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Rate-limits the reports about the faults of each component, so that a flapping fault cannot flood
 * the journal. The reports of the node's overall health still cover the omitted faults.
 * Thread-safe.
 */
public final class FaultReportLimiter {
  private static final TokenBucketRate RATE = new TokenBucketRate(1, 300, 10);

  private final Map<String, TokenBucket> buckets = new HashMap<>();
  private final Set<String> reported = new HashSet<>();

  /**
   * Returns whether to report that a component's fault was raised, changed or resolved. The
   * resolution of a reported fault is always reported.
   *
   * @param now the time on a monotonic clock
   */
  public synchronized boolean admit(String component, boolean resolved, Instant now) {
    if (resolved) {
      return reported.remove(component);
    }
    boolean admitted =
        buckets.computeIfAbsent(component, _ -> new TokenBucket(RATE, now)).tryTakeWhole(now);
    if (admitted) {
      reported.add(component);
    }
    return admitted;
  }
}
