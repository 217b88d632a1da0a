// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.model.Bytes;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.replication.record.Sha256;
import java.time.Duration;
import java.time.Instant;

/**
 * Remembers recently accepted LAN announcements, so that replays can be dropped before they use up
 * the mailbox quota of new announcements. Not thread-safe.
 */
final class LanAnnouncementReplayCache {
  /**
   * The time for which an announcement is remembered, which is shorter than a node's announcement
   * interval.
   */
  static final Duration TTL = Duration.ofSeconds(5);

  private static final int CAPACITY = 4_096;

  private final BoundedCache<Bytes, Instant> accepted = new BoundedCache<>(CAPACITY);

  boolean contains(Bytes announcement, Instant now) {
    var at = accepted.get(Sha256.of(announcement));
    return at != null && Duration.between(at, now).compareTo(TTL) < 0;
  }

  void add(Bytes announcement, Instant now) {
    accepted.put(Sha256.of(announcement), now);
  }
}
