// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects failing connectors by comparing their probe results. All connectors are probed at the
 * same rate, so a probe that one connector misses while another replies counts against that
 * connector. Losses that affect all connectors are attributed to the uplink or to a stalled host
 * and do not count. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class ConnectorFailureDetector {
  /**
   * A connector is unresponsive once another connector has replied this many times since its last
   * reply. Each probe that the other connector recently lost raises the threshold by two.
   */
  public static final int MISS_THRESHOLD = 6;

  /** The number of recent probe results stored per connector. */
  private static final int WINDOW_SIZE = 40;

  /**
   * A connector is lossy if it lost this many probes in the window while another connector lost
   * none.
   */
  private static final int LOSS_THRESHOLD = WINDOW_SIZE / 3;

  /**
   * The number of consecutive lost probes that indicates an outage. The loss history is reset when
   * an outage ends.
   */
  private static final int OUTAGE_THRESHOLD = WINDOW_SIZE / 2;

  /**
   * The difference in replies between two connectors that is tolerated, because replies can be
   * reordered and any path can lose a probe.
   */
  private static final int MISS_TOLERANCE = 2;

  /**
   * The minimum gap between two probe replies that are counted separately. Replies that arrive
   * closer together were probably queued during a stall, and are counted as one.
   */
  private static final long MIN_REPLY_GAP_MILLIS = 20;

  private static final long NEVER = Long.MIN_VALUE;

  private final Map<IpAddress, ProbeStats> statsByConnector = new HashMap<>();

  private static final class ProbeStats {
    /** For each other connector, the number of its replies since this connector last replied. */
    private final Map<IpAddress, Integer> missed = new HashMap<>();

    /**
     * The recent probe results as a bit mask. The lowest bit is the latest probe, and a set bit
     * means that the probe was lost.
     */
    private long losses;

    private long healthySince = NEVER;
    private long answeredAt = NEVER / 2;

    void addResult(boolean lost) {
      losses = (losses << 1 | (lost ? 1 : 0)) & ((1L << WINDOW_SIZE) - 1);
    }

    int lost() {
      return Long.bitCount(losses);
    }

    /**
     * Returns whether this connector loses clearly more probes than a reference connector. Each
     * loss of the reference connector raises the threshold by three, because it suggests that this
     * node's own uplink is losing packets.
     */
    boolean losesMore(int minLosses, ProbeStats reference) {
      return reference.healthySince != NEVER && lost() >= minLosses + 3 * reference.lost();
    }

    int lag() {
      return Math.max(0, missed.values().stream().reduce(0, Math::max) - MISS_TOLERANCE);
    }
  }

  /**
   * Sets the connectors to monitor, which are those with an established tunnel. A newly added
   * connector starts with an empty history.
   */
  public void setConnectors(Set<IpAddress> connectors) {
    if (!statsByConnector.keySet().equals(connectors)) {
      statsByConnector.keySet().retainAll(connectors);
      connectors.forEach(
          address -> statsByConnector.computeIfAbsent(address, _ -> new ProbeStats()));
      statsByConnector.values().forEach(entry -> entry.missed.keySet().retainAll(connectors));
    }
  }

  /** Records a probe reply and returns whether any connector is now considered faulty. */
  public boolean answered(IpAddress address, long now) {
    var stats = statsByConnector.get(address);
    if (stats == null) {
      return false;
    }
    stats.missed.clear();
    if (stats.healthySince == NEVER
        || Long.numberOfTrailingZeros(~stats.losses) >= OUTAGE_THRESHOLD) {
      statsByConnector
          .values()
          .forEach(entry -> entry.losses = 0); // Reset all loss histories, so that the
      // connectors are compared over the same
      // period.
    }
    stats.addResult(false);
    if (stats.healthySince == NEVER) {
      stats.healthySince = now;
    }
    if (now - stats.answeredAt >= MIN_REPLY_GAP_MILLIS) {
      others(stats).forEach(other -> other.missed.merge(address, 1, Integer::sum));
    }
    stats.answeredAt = now;
    return statsByConnector.keySet().stream().anyMatch(each -> fault(each) != null);
  }

  /**
   * Records a probe timeout. Timeouts before a connector's first reply are ignored, because its
   * tunnel may still be starting.
   */
  public void missed(IpAddress address, long now) {
    var stats = statsByConnector.get(address);
    if (stats != null && stats.healthySince != NEVER) {
      stats.addResult(true);
      if (others(stats).anyMatch(other -> stats.losesMore(MISS_TOLERANCE + 1, other))) {
        stats.healthySince = now;
      }
    }
  }

  private Stream<ProbeStats> others(ProbeStats stats) {
    return statsByConnector.values().stream().filter(other -> !other.equals(stats));
  }

  /** Returns the reason why the connector is considered faulty, or null if it is not faulty. */
  public @Nullable String fault(IpAddress address) {
    var stats = statsByConnector.get(address);
    if (stats == null) {
      return null;
    }
    for (var reference : stats.missed.entrySet()) {
      int lost = Objects.requireNonNull(statsByConnector.get(reference.getKey())).lost();
      // Until a probe times out, the connector may only be further away than the other.
      boolean inFlight = stats.healthySince != NEVER && (stats.losses & 1) == 0;
      if (reference.getValue() >= MISS_THRESHOLD + 2 * lost + (inFlight ? WINDOW_SIZE : 0)) {
        return "the connector does not respond to probes, but another connector does";
      }
    }
    boolean lossy =
        Long.numberOfTrailingZeros(stats.losses) < MISS_THRESHOLD
            && others(stats)
                .anyMatch(other -> other.lag() == 0 && stats.losesMore(LOSS_THRESHOLD, other));
    return lossy ? "the connector loses probes, but another connector loses almost none" : null;
  }

  /** Returns whether the connector has replied to at least one probe. */
  public boolean hasReplied(IpAddress address) {
    var stats = statsByConnector.get(address);
    return stats != null && stats.healthySince != NEVER;
  }

  /**
   * Returns whether the connector has replied as reliably as the other connectors for at least
   * {@code millis}.
   */
  public boolean isHealthy(IpAddress address, long millis, long now) {
    var stats = statsByConnector.get(address);
    return stats != null
        && stats.healthySince != NEVER
        && stats.lag() == 0
        && now - stats.healthySince >= millis;
  }
}
