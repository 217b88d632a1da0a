// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.RoleApprovals;
import io.selvedge.intent.directory.DirectoryWatcher;
import io.selvedge.model.Intent;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;

/**
 * Stores the registered keys of nodes in a directory, as one {@link RegisteredNode} per {@code
 * NAME.properties} file. A {@code NAME.role} file contains the node's approved {@link
 * PrivilegeLevel}.
 *
 * <p>A missing or invalid file does not affect a node that already has a grant. A file that marks
 * the node's keys as revoked removes the node from the fabric.
 */
public record NodeKeyRegistrationStore(Path directory) {
  private static final String SUFFIX = ".properties";
  static final String ROLE_SUFFIX = ".role";

  /**
   * A snapshot of all registrations.
   *
   * @param byNode the valid keys, by node name
   * @param revoked the nodes that have revoked keys and no valid keys
   */
  public record Snapshot(
      SortedMap<String, NodeKeys> byNode,
      SortedSet<String> revoked,
      Map<String, PrivilegeLevel> approved,
      List<Problem> problems) {
    public Snapshot {
      byNode = PersistentSortedMap.copyOf(byNode);
      revoked = PersistentSortedSet.copyOf(revoked);
      problems = List.copyOf(problems);
    }

    /**
     * Returns the intent without the revoked nodes. The authority treats these nodes as deleted: it
     * revokes their keys, and reserves their addresses until they register again.
     */
    public Intent withoutRevoked(Intent intent) {
      return intent.withoutNodes(revoked);
    }

    public RoleApprovals approvals() {
      return new RoleApprovals(
          approved, node -> byNode.containsKey(node) || revoked.contains(node));
    }

    /**
     * Returns the keys for which the authority may issue grants. This omits the keys of a host
     * whose Node was replaced with a more privileged one while the host was joining.
     */
    public SortedMap<String, NodeKeys> approvedKeys(Intent intent) {
      var keys = PersistentSortedMap.copyOf(byNode);
      var approvals = approvals();
      for (var node : intent.nodes().values()) {
        if (!approvals.allows(node)) {
          keys = keys.with(node.name(), null);
        }
      }
      return keys;
    }
  }

  public Snapshot read() {
    return new NodeRegistrationReader(directory).read();
  }

  /** Returns whether the node has a registration file, even one that lists only revoked keys. */
  public boolean has(String node) {
    return Files.exists(file(node));
  }

  /** Returns the registration of a node, which is empty if the node was never registered. */
  public RegisteredNode of(String node) throws IOException {
    var file = file(node);
    if (!Files.exists(file)) {
      return RegisteredNode.NONE;
    }
    try {
      return RegisteredNode.parse(BoundedFileReader.text(file, SecretFile.MAX_KEY_BYTES));
    } catch (IllegalArgumentException invalid) {
      throw new IOException(
          "invalid registration file %s: %s; remove the file and register the node again"
              .formatted(file, invalid.getMessage()),
          invalid);
    }
  }

  /**
   * Atomically registers keys for a node, replacing its previous keys. Fails if the keys were
   * revoked or a revocation is still pending.
   */
  public void register(String node, NodeKeys keys) throws IOException {
    var before = of(node);
    if (before.isRevocationPending()) {
      throw new IOException(
          ("the revocation of the previous key of %s is still pending; make sure that the authority"
                  + " is running, then run 'selvedge revoke %s' again")
              .formatted(node, node));
    }
    if (before.revoked().contains(keys.recordKey())) {
      throw new IOException(
          ("key %.8s of %s was revoked; remove the directory that contains"
                  + " it, and retry to generate new keys")
              .formatted(keys.recordKey(), node));
    }
    put(node, new RegisteredNode(keys, before.revoked()));
  }

  /** Sets the most privileged role that a node's labels may give it. Needs no lock. */
  public void approve(String node, PrivilegeLevel level) throws IOException {
    if (level == PrivilegeLevel.EDGE) {
      AtomicFile.delete(directory.resolve(node + ROLE_SUFFIX));
    } else {
      AtomicFile.write(directory.resolve(node + ROLE_SUFFIX), level.name());
    }
  }

  /** Atomically replaces the registration file of a node. */
  public void put(String node, RegisteredNode registration) throws IOException {
    AtomicFile.write(file(node), registration.text());
  }

  /**
   * Watches the directory, and passes a snapshot to the listener initially and after every change.
   * The listener runs on the watcher's thread.
   */
  public DirectoryWatcher watch(Consumer<Snapshot> listener) {
    var reader = new NodeRegistrationReader(directory);
    return DirectoryWatcher.start(
        directory, NodeKeyRegistrationStore::isRegistration, () -> listener.accept(reader.read()));
  }

  private Path file(String node) {
    return directory.resolve(node + SUFFIX);
  }

  static boolean isRegistration(String fileName) {
    return !fileName.startsWith(".")
        && (fileName.endsWith(SUFFIX) || fileName.endsWith(ROLE_SUFFIX));
  }
}
