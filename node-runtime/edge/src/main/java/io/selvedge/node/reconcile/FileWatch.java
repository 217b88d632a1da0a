// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/**
 * Notifies a listener when a file or directory is modified, created or deleted. It uses polling,
 * which also works for directories that do not exist yet or are replaced.
 */
public final class FileWatch {
  private final List<Path> paths;
  private final Runnable listener;
  private List<Object> known;

  /** Records the current state of the paths. */
  public FileWatch(List<Path> paths, Runnable listener) {
    this.paths = List.copyOf(paths);
    this.listener = listener;
    this.known = stamps(paths);
  }

  /** Runs the listener if a path has changed since the last call. Not thread-safe. */
  public void check() {
    var now = stamps(paths);
    if (!now.equals(known)) {
      known = now;
      listener.run();
    }
  }

  private static List<Object> stamps(List<Path> paths) {
    return paths.stream().map(FileWatch::stamp).toList();
  }

  private static Object stamp(Path path) {
    try {
      var seen = Files.readAttributes(path, BasicFileAttributes.class);
      return List.of(seen.lastModifiedTime(), seen.size());
    } catch (IOException none) {
      return List.of();
    }
  }
}
