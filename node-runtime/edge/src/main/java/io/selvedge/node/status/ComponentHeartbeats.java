// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Tracks the time of the last heartbeat of each component of the node agent, to detect hung
 * threads. Thread-safe.
 */
public final class ComponentHeartbeats {
  private final LongSupplier nanos;
  private final Map<String, Long> last = new ConcurrentHashMap<>();

  /** Creates a tracker that uses the given monotonic clock, in nanoseconds. */
  public ComponentHeartbeats(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * Records a heartbeat. From now on, the component is expected to send a heartbeat at least every
   * four seconds.
   */
  public void beat(String component) {
    last.put(component, nanos.getAsLong());
  }

  /**
   * Marks a component as failed by setting its last heartbeat to one day ago. The watchdog then
   * treats the component as hung and restarts the process.
   */
  public void markFailed(String component) {
    last.put(component, nanos.getAsLong() - Duration.ofDays(1).toNanos());
  }

  /** Marks a component as idle, so that no heartbeats are expected until its next {@link #beat}. */
  public void markIdle(String component) {
    last.remove(component);
  }

  /**
   * Returns the components whose last heartbeat is older than the timeout, each with the age of
   * that heartbeat.
   */
  public SortedMap<String, Duration> overdue(Duration timeout) {
    long now = nanos.getAsLong();
    var result = new TreeMap<String, Duration>();
    last.forEach((component, at) -> {
      var age = Duration.ofNanos(now - at);
      if (age.compareTo(timeout) > 0) {
        result.put(component, age);
      }
    });
    return result;
  }
}
