// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads files with a size limit, so that an unexpectedly large file cannot exhaust memory. */
public final class BoundedFileReader {
  private BoundedFileReader() {}

  /**
   * Reads a whole file as UTF-8 text, with the size limit of {@link #read}. Invalid byte sequences
   * become U+FFFD.
   */
  public static String text(Path file, int maxBytes) throws IOException {
    return new String(read(file, maxBytes), StandardCharsets.UTF_8);
  }

  /**
   * Reads a whole file.
   *
   * @throws IOException if the file is unreadable or larger than {@code maxBytes}
   */
  public static byte[] read(Path file, int maxBytes) throws IOException {
    try (var in = Files.newInputStream(file)) {
      var bytes = in.readNBytes(maxBytes);
      if (bytes.length == maxBytes && in.read() >= 0) { // Test for more data only if the limit was
        // reached. Otherwise a small file that has
        // just grown would be reported as too
        // large.

        throw new IOException(
            "%s exceeds the limit of %d bytes; check that it is the correct file"
                .formatted(file, maxBytes));
      }
      return bytes;
    }
  }

  /** Returns at most the first {@code maxBytes} bytes of a file as UTF-8 text. */
  public static String head(Path file, int maxBytes) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return new String(in.readNBytes(maxBytes), StandardCharsets.UTF_8);
    }
  }

  /** Returns at most the last {@code maxBytes} bytes of a file as UTF-8 text. */
  public static String tail(Path file, int maxBytes) throws IOException {
    try (var in = Files.newInputStream(file)) {
      in.skip(Math.max(0, Files.size(file) - maxBytes));
      return new String(in.readNBytes(maxBytes), StandardCharsets.UTF_8);
    }
  }
}
