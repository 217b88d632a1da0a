// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Stores the names of the nodes that have not yet confirmed a manifest change. If a user repeats a
 * command that timed out, the manifests are already written and the command finds no difference.
 * The command then waits for the nodes in this list.
 *
 * @param file the file that stores one node name per line
 */
record PendingManifestRolloutNodes(Path file) {
  private static final int MAX_FILE_BYTES = 4 << 20;

  SortedSet<String> nodes() throws IOException {
    return Files.exists(file)
        ? new TreeSet<>(BoundedFileReader.head(file, MAX_FILE_BYTES).lines().toList())
        : new TreeSet<>();
  }

  /**
   * Updates the list: removes the nodes that were checked, then adds those that are still pending.
   */
  void update(Collection<String> checked, Collection<String> pending) throws IOException {
    var nodes = nodes();
    nodes.removeAll(checked);
    nodes.addAll(pending);
    AtomicFile.writeSecret(file, String.join("\n", nodes));
  }
}
