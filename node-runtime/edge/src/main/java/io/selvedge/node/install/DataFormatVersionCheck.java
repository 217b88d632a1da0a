// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks the format version of the files in a node's data directory. Without this check, a build
 * would treat files of another format as corrupt, and overwrite them.
 */
public final class DataFormatVersionCheck {
  /**
   * The format version of this build, which is also assumed for a directory without a version file.
   */
  static final int CURRENT = 2;

  private DataFormatVersionCheck() {}

  /**
   * Checks the directory's format version and writes the current version. A failed write, for
   * example on a full disk, does not prevent the node from starting.
   *
   * @throws IllegalArgumentException if the directory has another format
   */
  public static void requireSupported(Path directory) throws IOException {
    var file = directory.resolve("format");
    var stored = Files.exists(file) ? BoundedFileReader.head(file, 16).strip() : "";
    if (stored.matches("[0-9]{1,9}") && Integer.parseInt(stored) != CURRENT) {
      throw new IllegalArgumentException(
          "%s has data format %s, but this build reads only format %d: run the build that wrote the directory, or move the directory away so that the node fetches its records again"
              .formatted(directory, stored, CURRENT));
    }
    try {
      if (!stored.equals(Integer.toString(CURRENT))) {
        AtomicFile.write(file, CURRENT + "\n");
      }
    } catch (IOException full) {
      // A directory without the version file is assumed to have the current format.
    }
  }
}
