// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;

/**
 * Replaces files atomically, so that a reader sees either the complete old content or the complete
 * new content, even after a crash.
 */
public final class AtomicFile {
  private AtomicFile() {}

  /**
   * Atomically writes UTF-8 text to a file, creating missing parent directories. The text is first
   * written to the hidden file {@code .NAME.tmp}, which is then renamed.
   */
  public static void write(Path file, String text) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Atomically writes bytes to a file, creating missing parent directories. */
  public static void write(Path file, byte[] content) throws IOException {
    FileReplica.replicate(file, content, false);
    write(file, content, AtomicFile::create);
  }

  /**
   * Atomically writes UTF-8 text to a file that only its owner can read, even while it is being
   * written.
   */
  public static void writeSecret(Path file, String text) throws IOException {
    writeSecret(file, text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Atomically writes bytes to a file that only its owner can read, even while it is being written.
   */
  public static void writeSecret(Path file, byte[] content) throws IOException {
    FileReplica.replicate(file, content, false);
    writeLocalSecret(file, content);
  }

  /** Writes a secret file, but not its {@link FileReplica}. */
  public static void writeLocalSecret(Path file, byte[] content) throws IOException {
    write(file, content, SecretFile::create);
  }

  /** Appends UTF-8 text to an existing file durably. A crash can leave a part of the text. */
  public static void append(Path file, String text) throws IOException {
    FileReplica.replicate(file, text.getBytes(StandardCharsets.UTF_8), true);
    Files.writeString(file, text, StandardOpenOption.APPEND, StandardOpenOption.DSYNC);
  }

  private interface ChannelFactory {
    FileChannel open(Path file) throws IOException;
  }

  private static void write(Path file, byte[] content, ChannelFactory channelFactory)
      throws IOException {
    var directory = directory(file);
    createDirectories(directory);
    writeAndSync(tempFile(file), content, channelFactory);
    rename(tempFile(file), file);
    sync(directory);
  }

  /**
   * Writes a group of related files into one directory. All files are fully written and synced
   * before the first is renamed into place, which keeps the window with mixed old and new files
   * short.
   */
  public static void writeAll(Path directory, Map<String, byte[]> files) throws IOException {
    createDirectories(directory);
    for (var file : files.entrySet()) {
      writeAndSync(tempFile(directory.resolve(file.getKey())), file.getValue(), AtomicFile::create);
    }
    for (var name : files.keySet()) {
      rename(tempFile(directory.resolve(name)), directory.resolve(name));
    }
    sync(directory);
  }

  /** Creates a directory and its missing parents, so that they survive a crash. */
  static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectories(directory(directory));
      Files.createDirectories(directory);
      sync(directory(directory));
    }
  }

  private static Path tempFile(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".tmp");
  }

  private static void writeAndSync(Path file, byte[] content, ChannelFactory channelFactory)
      throws IOException {
    try (var channel = channelFactory.open(file)) {
      var bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
  }

  private static FileChannel create(Path file) throws IOException {
    Files.deleteIfExists(file);
    return FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  /**
   * Deletes a file and syncs its directory, so that the deletion survives a crash. Does nothing if
   * the file does not exist.
   */
  public static void delete(Path file) throws IOException {
    if (Files.exists(file)) {
      FileReplica.replicate(file, null, false);
    }
    if (Files.deleteIfExists(file)) {
      sync(directory(file));
    }
  }

  private static Path directory(Path file) {
    return Objects.requireNonNull(
        file.toAbsolutePath().getParent(), "the file has no parent directory");
  }

  /**
   * Atomically renames a file, replacing the target. The caller must sync the directory afterwards.
   */
  static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Flushes a file, or the entries of a directory, to disk with fsync. */
  static void sync(Path path) throws IOException {
    try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
