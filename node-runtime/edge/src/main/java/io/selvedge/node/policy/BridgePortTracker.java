// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.policy;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.BridgePortPodResolver.BridgePorts;
import io.selvedge.plan.CniConflist;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the ports of the bridge. It reads them after a link has changed, and polls only while a
 * port is unidentified, or is new and lacks the name of its pod. Times are monotonic milliseconds.
 * Not thread-safe.
 */
final class BridgePortTracker {
  /** The time within which a container runtime normally reports the pod on a new port. */
  private static final long REPORT_MILLIS = 1_000;

  /**
   * The time for which a new port is polled if only its addresses are known. On a busy host, the
   * CNI plugin reports the pod after the addresses were found, and its report causes no event.
   */
  private static final long NAME_MILLIS = 30_000;

  private static final long MIN_POLL_MILLIS = 10;
  private static final long MAX_POLL_MILLIS = 60_000;

  private final BridgePortPodResolver source;
  private final Map<String, Long> unidentifiedSince = new HashMap<>();
  private final Map<String, Long> anonymousSince = new HashMap<>();
  private BridgePorts ports = BridgePorts.NONE;
  private boolean known;
  private boolean changed = true;
  private long pollAt = Long.MAX_VALUE;
  private long searchAt = Long.MIN_VALUE;

  BridgePortTracker(BridgePortPodResolver source) {
    this.source = source;
  }

  void markChanged() {
    changed = true;
  }

  BridgePorts ports() {
    return ports;
  }

  /** Returns the time at which {@link #refresh} is due. */
  long due() {
    return pollAt;
  }

  /** Returns the ports that have been unidentified for at least the given time. */
  Set<String> unidentifiedFor(long millis, long now) {
    var overdue = new HashSet<>(unidentifiedSince.keySet());
    overdue.removeIf(port -> now - unidentifiedSince.getOrDefault(port, now) < millis);
    return overdue;
  }

  void refresh(CniConflist network, long now) throws IOException {
    if (!changed && now < pollAt) {
      return;
    }
    pollAt = now + REPORT_MILLIS;
    var overdue = now >= searchAt ? unidentifiedFor(REPORT_MILLIS, now) : Set.<String>of();
    if (!overdue.isEmpty()) {
      searchAt = now + REPORT_MILLIS / 4;
    }
    ports = source.read(network, changed || !overdue.isEmpty(), overdue);
    if (!known && !ports.unidentified().isEmpty()) {
      ports = source.read(network, false, ports.unidentified());
    }
    known = true;
    changed = false;
    var anonymous = new HashSet<String>();
    ports.attachments().stream()
        .filter(pod -> pod.name().isEmpty())
        .forEach(pod -> anonymous.add(pod.hostInterface()));
    anonymousSince.putAll(unidentifiedSince);
    anonymousSince.keySet().retainAll(anonymous);
    anonymousSince.values().removeIf(since -> now - since >= NAME_MILLIS);
    unidentifiedSince.keySet().retainAll(ports.unidentified());
    ports.unidentified().forEach(port -> unidentifiedSince.putIfAbsent(port, now));
    pollAt = Long.MAX_VALUE;
    unidentifiedSince.values().forEach(since -> schedulePoll(since, now));
    anonymousSince.values().forEach(since -> schedulePoll(since, now));
  }

  private void schedulePoll(long since, long now) {
    long pause = Math.clamp((now - since) / 8, MIN_POLL_MILLIS, MAX_POLL_MILLIS);
    pollAt = Math.min(pollAt, now + pause);
  }
}
