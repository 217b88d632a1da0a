// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PendingInvitationCacheTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void followsInvitationsUntilTheyExpireOrAreUsed(@TempDir Path temp) throws IOException {
    var store = new InvitationStore(temp.resolve("invitations"));
    var cache = new PendingInvitationCache(store);
    assertThat(cache.isAnyPending(NOW)).isFalse();

    var invitation = InvitationState.of("edge1", Bytes.of(new byte[16]), NOW.plusSeconds(60));
    put(store, invitation, NOW);
    assertThat(cache.isAnyPending(NOW)).isTrue();
    put(store, invitation.joined(), NOW);
    assertThat(cache.isAnyPending(NOW.plusSeconds(2)))
        .as("a change with the same timestamp")
        .isFalse();

    put(store, invitation, NOW.plusSeconds(3));
    assertThat(cache.isAnyPending(NOW.plusSeconds(5))).isTrue();
    assertThat(cache.isAnyPending(NOW.plusSeconds(60))).isFalse();
  }

  private static void put(InvitationStore store, InvitationState invitation, Instant at)
      throws IOException {
    store.put(invitation);
    Files.setLastModifiedTime(store.directory(), FileTime.from(at));
  }
}
