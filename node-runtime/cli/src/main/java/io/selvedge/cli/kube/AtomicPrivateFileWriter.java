// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.CommandException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/** Creates a file that only its owner can read, and that exists only once it is complete. */
public final class AtomicPrivateFileWriter {
  /** Writes the content of a file. */
  public interface ContentWriter {
    /** Returns an exit code; any value other than 0 discards the content. */
    int writeTo(OutputStream out) throws IOException;
  }

  private AtomicPrivateFileWriter() {}

  /** Creates a file that must not exist yet, and returns the exit code of the source. */
  public static int create(Path file, ContentWriter source) throws IOException {
    if (Files.exists(file)) {
      throw CommandException.usage(
          file + " already exists; specify a file that does not exist yet");
    }
    return replace(file, source);
  }

  /** Creates or replaces a file, and returns the exit code of the source. */
  public static int replace(Path file, ContentWriter source) throws IOException {
    var directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
    if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
      throw CommandException.usage(
          "cannot create %s: %s is not a writable directory".formatted(file, directory));
    }
    var partial = Files.createTempFile(directory, "." + file.getFileName(), ".partial");
    partial.toFile().deleteOnExit();
    try {
      int code;
      try (var out = Files.newOutputStream(partial, StandardOpenOption.DSYNC)) {
        code = source.writeTo(out);
      }
      if (code == 0) {
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
      }
      return code;
    } finally {
      Files.deleteIfExists(partial);
    }
  }
}
