// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/**
 * Tests the detection of replayed LAN announcements, which must not use up a legitimate sender's
 * quota.
 */
class LanAnnouncementReplayCacheTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final Bytes ANNOUNCEMENT = Bytes.ofHex("01");

  @Test
  void acceptsDuplicateOnlyAfterExpiry() {
    var cache = new LanAnnouncementReplayCache();
    assertThat(cache.contains(ANNOUNCEMENT, NOW)).isFalse();
    cache.add(ANNOUNCEMENT, NOW);

    assertThat(cache.contains(ANNOUNCEMENT, NOW.plusSeconds(1))).isTrue();
    assertThat(cache.contains(Bytes.ofHex("02"), NOW)).as("a different announcement").isFalse();
    assertThat(cache.contains(ANNOUNCEMENT, NOW.plus(LanAnnouncementReplayCache.TTL))).isFalse();
  }
}
