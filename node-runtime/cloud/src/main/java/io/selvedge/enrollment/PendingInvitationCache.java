// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;

/**
 * Finds out whether an invitation is pending, and reads the files only after their directory has
 * changed. The directory has a file for every node that has ever joined. Not thread-safe.
 */
public final class PendingInvitationCache {
  private final InvitationStore store;
  private Instant readChange = Instant.MIN;
  private Instant pendingUntil = Instant.MIN;

  public PendingInvitationCache(InvitationStore store) {
    this.store = store;
  }

  public boolean isAnyPending(Instant now) throws IOException {
    if (!Files.isDirectory(store.directory())) {
      return false;
    }
    var changed = Files.getLastModifiedTime(store.directory()).toInstant();
    if (!changed.equals(readChange)) {
      pendingUntil = store.pendingUntil();
      // Another change in the same second can have the same timestamp.
      readChange = now.isAfter(changed.plusSeconds(1)) ? changed : Instant.MIN;
    }
    return now.isBefore(pendingUntil);
  }
}
