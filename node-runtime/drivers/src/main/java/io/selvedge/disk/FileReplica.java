// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * Stores the changes of a shared directory elsewhere, before {@link AtomicFile} makes them on disk.
 * The implementation is a Java service, so that no process can bypass it.
 */
public interface FileReplica {
  /** The file that marks a directory, with its direct subdirectories, as shared. */
  String MARKER = ".database/node";

  /**
   * Stores one change durably, or throws.
   *
   * @param content null to delete the file
   */
  void store(Path directory, Path file, byte @Nullable [] content, boolean append)
      throws IOException;

  /** Stores a change if its file is in a shared directory. */
  static void replicate(Path file, byte @Nullable [] content, boolean append) throws IOException {
    var path = file.toAbsolutePath();
    var directory = path.getParent();
    for (int depth = 0; depth < 2 && directory != null; depth++) {
      if (Files.exists(directory.resolve(MARKER))) {
        ServiceLoader.load(FileReplica.class)
            .findFirst()
            .orElseThrow()
            .store(directory, path, content, append);
      }
      directory = directory.getParent();
    }
  }
}
