// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.DirectoryLock;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores an authority's invitations in a directory, with one file for the latest invitation of each
 * node.
 */
public record InvitationStore(Path directory) {
  private static final String SUFFIX = ".invitation";

  public Optional<InvitationState> of(String node) throws IOException {
    var file = file(node);
    try {
      return Optional.of(
          InvitationState.parse(node, SecretFile.text(file, SecretFile.MAX_KEY_BYTES)));
    } catch (NoSuchFileException none) {
      return Optional.empty(); // Another process may delete the invitation at any time.
    } catch (IllegalArgumentException damaged) {
      throw new IOException(
          "%s is corrupt (%s); remove the file and invite %s again"
              .formatted(file, damaged.getMessage(), node),
          damaged);
    }
  }

  /** Returns all invitations, by node name. */
  public SortedMap<String, InvitationState> all() throws IOException {
    var all = new TreeMap<String, InvitationState>();
    if (Files.isDirectory(directory)) {
      try (var files = Files.list(directory)) {
        for (var file : files.map(path -> path.getFileName().toString()).toList()) {
          if (file.endsWith(SUFFIX) && !file.startsWith(".")) {
            var node = file.substring(0, file.length() - SUFFIX.length());
            of(node).ifPresent(invitation -> all.put(node, invitation));
          }
        }
      }
    }
    return all;
  }

  /** Stores an invitation, replacing the node's previous invitation. */
  void put(InvitationState invitation) throws IOException {
    AtomicFile.writeSecret(file(invitation.node()), invitation.text());
  }

  void delete(String node) throws IOException {
    AtomicFile.delete(file(node));
  }

  /** Deletes the invitations that no host has used. */
  void deleteUnused() throws IOException {
    for (var invitation : all().values()) {
      if (invitation.usedBy() == null) {
        delete(invitation.node());
      }
    }
  }

  /** Returns the time at which the last open invitation expires, which may be in the past. */
  public Instant pendingUntil() throws IOException {
    return all().values().stream()
        .filter(each -> !each.hasJoined())
        .map(InvitationState::until)
        .max(Comparator.naturalOrder())
        .orElse(Instant.MIN);
  }

  /** Returns whether the node has opened the join port. */
  public boolean isServed() throws IOException {
    try (var lock = tryLock()) {
      return lock == null;
    }
  }

  /** Acquires the lock that shows that the join port is open, or returns null if it is held. */
  @Nullable DirectoryLock tryLock() throws IOException {
    Files.createDirectories(directory);
    return DirectoryLock.tryAcquire(directory);
  }

  private Path file(String node) {
    return directory.resolve(node + SUFFIX);
  }
}
