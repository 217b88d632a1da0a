// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import io.selvedge.actors.backup.BackupHeader;
import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.backup.BackupWriter;
import io.selvedge.file.SecretFile;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/**
 * A journal backup file that only its owner can read. It is compressed with gzip if its name ends
 * in {@code .gz}.
 */
record BackupFile(Path path) {
  /** Writes the content of a backup to a stream. */
  @FunctionalInterface
  interface ContentWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  /** A function that consumes an open backup. */
  @FunctionalInterface
  interface ReadAction<T> {
    T apply(BackupReader backup) throws IOException;
  }

  /**
   * Writes the backup to a temporary file, verifies it by reading it back, and then renames it
   * atomically. Returns the number of rows.
   */
  long write(ContentWriter content) throws IOException {
    if (Files.exists(path)) {
      throw new IOException(path + " already exists; specify a new file");
    }
    var directory =
        Objects.requireNonNull(
            path.toAbsolutePath().getParent(), "the backup path has no parent directory");
    var temporary =
        new BackupFile(directory.resolve("." + path.getFileName() + ".half" + suffix()));
    try {
      temporary.writeOut(content);
      long rows = temporary.verify();
      Files.move(temporary.path, path, StandardCopyOption.ATOMIC_MOVE);
      return rows;
    } finally {
      Files.deleteIfExists(temporary.path);
    }
  }

  /**
   * Writes a backup with the given header instead of the content's own. A running authority accepts
   * only a short header with its export request.
   */
  long write(ContentWriter content, BackupHeader header) throws IOException {
    var rows = new BackupFile(path.resolveSibling("." + path.getFileName() + ".rows" + suffix()));
    return write(out -> {
      try {
        Files.deleteIfExists(rows.path);
        rows.writeOut(content);
        rows.read(backup -> {
          var writer = new BackupWriter(out, header);
          for (var row = backup.next(); row != null; row = backup.next()) {
            writer.write(row);
          }
          writer.finish();
          return header;
        });
      } finally {
        Files.deleteIfExists(rows.path);
      }
    });
  }

  /** Verifies the backup by reading it to the end, and returns the number of rows. */
  long verify() throws IOException {
    return read(backup -> {
      long rows = 0;
      while (backup.next() != null) {
        rows++;
      }
      return rows;
    });
  }

  <T> T read(ReadAction<T> action) throws IOException {
    try (var in = open()) {
      return action.apply(new BackupReader(path.toString(), in));
    } catch (ZipException noGzip) {
      throw new IOException(
          "%s is corrupt or not in gzip format; use another copy of the backup".formatted(path),
          noGzip);
    }
  }

  private void writeOut(ContentWriter content) throws IOException {
    try (var channel = SecretFile.create(path)) {
      var file = new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 16);
      if (isCompressed()) {
        var gzip = new GZIPOutputStream(file, 1 << 16);
        content.writeTo(gzip);
        gzip.finish();
      } else {
        content.writeTo(file);
      }
      file.flush();
      channel.force(true);
    }
  }

  private InputStream open() throws IOException {
    SecretFile.requirePrivate(path);
    var file = Files.newInputStream(path);
    return isCompressed() ? new GZIPInputStream(file, 1 << 16) : file;
  }

  private boolean isCompressed() {
    return path.toString().endsWith(".gz");
  }

  private String suffix() {
    return isCompressed() ? ".gz" : "";
  }
}
