// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A file of lines that each end with a checksum. Changes are appended, and the file is rewritten
 * once it has grown by half. Only the file's owner may read it. Not thread-safe.
 */
final class ChecksummedLog {
  private static final int LENGTH_MAX = 256 << 20;

  /** The number of bytes by which even a small file may grow before it is rewritten. */
  private static final int COMPACTION_SLACK = 64 << 10;

  private static final Pattern CHECKED_LINE = Pattern.compile("(?s)(.*) #(\\p{XDigit}{8})");

  /** Matches text that cannot be the start of a line, because it has overwritten a line end. */
  private static final Pattern OVERWRITTEN = Pattern.compile("(?s)\\x00|} #\\p{XDigit}{8}.");

  private final Path path;

  /** The size up to which lines may be appended; 0 unless the last write has succeeded. */
  private long sizeLimit;

  ChecksummedLog(Path path) {
    this.path = path;
  }

  /**
   * Passes each intact line to the reader, and returns the first error or null. An interrupted
   * append leaves an incomplete last line, which is no error, because its change was not applied.
   *
   * @param checksTail whether an incomplete last line is an error if it looks overwritten
   * @param reader returns whether it could read the line
   */
  @Nullable String read(boolean checksTail, Predicate<String> reader) {
    String[] lines;
    try {
      lines = SecretFile.text(SecretFile.makePrivate(path), LENGTH_MAX).split("\n", -1);
    } catch (IOException unreadable) {
      return "failed to read %s: %s".formatted(path, unreadable.getMessage());
    }
    String damage = null;
    for (int i = 0; i < lines.length; i++) {
      var line = CHECKED_LINE.matcher(lines[i]);
      boolean isIntact =
          i < lines.length - 1
              ? line.matches()
                  && line.group(2).equals(checksum(line.group(1)))
                  && reader.test(line.group(1))
              : !(checksTail && OVERWRITTEN.matcher(lines[i]).find());
      if (!isIntact && damage == null) {
        damage = "%s is damaged at line %d".formatted(path, i + 1);
      }
    }
    return damage;
  }

  /**
   * Stores a change. The first call, and the first call after a failure, rewrite the file.
   *
   * @param changes supplies the lines to append
   * @param all supplies the lines with which to replace the file
   */
  void write(Supplier<Stream<String>> changes, Supplier<Stream<String>> all) throws IOException {
    long limit = Files.exists(path) ? sizeLimit : 0;
    sizeLimit = 0;
    var appended = limit == 0 ? "" : text(changes.get());
    if (limit == 0 || Files.size(path) + appended.length() > limit) {
      AtomicFile.writeSecret(path, text(all.get()));
      limit = Math.min(Files.size(path) * 3 / 2 + COMPACTION_SLACK, LENGTH_MAX);
    } else if (!appended.isEmpty()) {
      AtomicFile.append(path, appended);
    }
    sizeLimit = limit;
  }

  private static String text(Stream<String> lines) {
    return lines.map(line -> line + " #" + checksum(line) + "\n").collect(Collectors.joining());
  }

  private static String checksum(String text) {
    var crc = new CRC32();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }
}
