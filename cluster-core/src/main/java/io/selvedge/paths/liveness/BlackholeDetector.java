// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Detects a connector that responds to probes but forwards no traffic, for example because of a
 * host firewall. Probes to the pod network behind such a connector are lost, while probes through
 * another connector succeed. Connectors are identified by fabric address. Not thread-safe.
 */
public final class BlackholeDetector {
  /**
   * The number of consecutive lost forwarding probes after which a connector is considered faulty.
   * It is twice the number of probes that can be lost normally while a tunnel is being established.
   */
  static final int FAILURE_THRESHOLD = 12;

  /**
   * The number of consecutive replies that a faulty connector needs to recover, so that
   * intermittent forwarding is not enough.
   */
  private static final int RECOVERY_THRESHOLD = 5;

  /** The number of lost probes attributed to each connector. */
  private final Map<IpAddress, Integer> missed = new HashMap<>();

  /**
   * The current streak of each connector: positive for consecutive replies, negative for
   * consecutive lost probes.
   */
  private final Map<IpAddress, Integer> streaks = new HashMap<>();

  /**
   * The connectors that have lost a probe since the last reply through any connector. Their further
   * losses are not counted until the next reply, because a failure of all connectors at once points
   * to a problem on this host.
   */
  private final Set<IpAddress> lostSinceAnyReply = new HashSet<>();

  /**
   * Records the result of a probe to the pod network behind a connector.
   *
   * @param responsive whether the connector itself responds to probes
   */
  public void recordProbe(IpAddress connector, boolean answered, boolean responsive) {
    int before = streaks.getOrDefault(connector, 0);
    int streak =
        answered
            ? Math.clamp(before + 1L, 1, RECOVERY_THRESHOLD)
            : Math.clamp(before - 1L, -FAILURE_THRESHOLD, -1);
    streaks.put(connector, streak);
    if (answered) {
      if (streak == RECOVERY_THRESHOLD || !isFaulty(connector)) {
        missed.put(connector, 0);
      }
      lostSinceAnyReply.clear();
    } else if (lostSinceAnyReply.add(connector) && responsive) {
      missed.merge(connector, 1, Integer::sum);
    }
  }

  /**
   * Returns whether the connector forwards nothing while one of the other connectors does forward.
   * The result does not depend on the state of the connector's tunnel.
   */
  public boolean isBlocked(IpAddress connector, Collection<IpAddress> others) {
    return isFaulty(connector) && others.stream().anyMatch(this::forwards);
  }

  private boolean isFaulty(IpAddress connector) {
    return missed.getOrDefault(connector, 0) >= FAILURE_THRESHOLD;
  }

  private boolean forwards(IpAddress connector) {
    return missed.getOrDefault(connector, FAILURE_THRESHOLD) < FAILURE_THRESHOLD
        && streaks.getOrDefault(connector, 0) > -FAILURE_THRESHOLD;
  }

  public void retain(Collection<IpAddress> connectors) {
    missed.keySet().retainAll(connectors);
    streaks.keySet().retainAll(connectors);
    lostSinceAnyReply.retainAll(connectors);
  }
}
