// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PeerLatencies;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Classifies addresses into the latency classes of {@link PeerLatencies}, based on probe round-trip
 * times. The class of an address changes only after {@value #REQUIRED_SAMPLES} consecutive samples
 * differ from it by a margin, and it decreases only after a hold-down period. Not thread-safe.
 * Times are milliseconds on a monotonic clock.
 */
public final class LatencyClassifier {
  static final int REQUIRED_SAMPLES = 5;
  static final long HOLD_DOWN_MILLIS = 30_000;

  private static final double MARGIN = 1.25;

  private final Map<IpAddress, Estimate> estimates = new HashMap<>();

  /**
   * The latency estimate for one address.
   *
   * @param streak the number of consecutive samples outside the current class: positive if slower,
   *     negative if faster
   * @param candidate the class that all samples of the streak support
   */
  private record Estimate(int distance, long holdUntil, int streak, int candidate) {}

  /**
   * Records a round-trip time in milliseconds. Returns true if this is the first sample that falls
   * outside the address's current latency class. The caller should then send more probes
   * immediately to confirm the change.
   */
  public boolean answered(IpAddress address, double millis, long now) {
    var previous = estimates.getOrDefault(address, new Estimate(0, now, 0, 0));
    int atLeast = distance(millis / MARGIN);
    int atMost = distance(millis * MARGIN);
    var estimate = new Estimate(previous.distance(), previous.holdUntil(), 0, 0);
    if (atLeast > previous.distance()) {
      estimate =
          new Estimate(
              previous.distance(),
              previous.holdUntil(),
              Math.max(previous.streak(), 0) + 1,
              previous.streak() > 0
                  ? Math.min(previous.candidate(), distance(millis))
                  : distance(millis));
    } else if (atMost < previous.distance() && now >= previous.holdUntil()) {
      estimate =
          new Estimate(
              previous.distance(),
              previous.holdUntil(),
              Math.min(previous.streak(), 0) - 1,
              previous.streak() < 0
                  ? Math.max(previous.candidate(), distance(millis))
                  : distance(millis));
    }
    estimates.put(
        address,
        Math.abs(estimate.streak()) < REQUIRED_SAMPLES
            ? estimate
            : new Estimate(estimate.candidate(), now + HOLD_DOWN_MILLIS, 0, 0));
    return Math.abs(estimate.streak()) == 1;
  }

  /** Returns the latency class of an address, or 0 if there are no samples for the address. */
  public int of(IpAddress address) {
    var estimate = estimates.get(address);
    return estimate == null ? 0 : estimate.distance();
  }

  /** Discards the estimates for all addresses except the given ones. */
  public void retain(Set<IpAddress> addresses) {
    estimates.keySet().retainAll(addresses);
  }

  private static int distance(double millis) {
    int distance = 0;
    while (distance < PeerLatencies.DISTANCE_MAX
        && millis > PeerLatencies.BASE_RTT_MILLIS << distance) {
      distance++;
    }
    return distance;
  }
}
