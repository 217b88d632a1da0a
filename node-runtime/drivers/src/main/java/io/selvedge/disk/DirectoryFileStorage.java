// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import io.selvedge.file.SecretFile;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A {@link FileStorage} backed by a directory on the host. New files are readable and writable only
 * by their owner.
 */
public final class DirectoryFileStorage implements FileStorage {
  private static final Set<OpenOption> OPEN_OPTIONS =
      Set.of(
          StandardOpenOption.CREATE,
          StandardOpenOption.READ,
          StandardOpenOption.WRITE,
          LinkOption.NOFOLLOW_LINKS);

  /**
   * The maximum size of a file that is read whole, in bytes. It exceeds the size of any file that a
   * node stores.
   */
  private static final int MAX_FILE_BYTES = 1 << 30;

  private final Path directory;
  private final Map<String, FileChannel> channels = new HashMap<>();
  private final Set<String> syncedNames = new HashSet<>();
  private @Nullable DirectoryLock lock;

  private DirectoryFileStorage(Path directory) {
    this.directory = directory;
  }

  /** Opens a directory as a disk, creating the directory if it does not exist. */
  public static DirectoryFileStorage at(Path directory) throws IOException {
    Files.createDirectories(directory);
    return new DirectoryFileStorage(directory);
  }

  @Override
  public void lock() throws IOException {
    lock = DirectoryLock.acquire(directory);
    try (var tempFiles = Files.newDirectoryStream(directory, ".*.tmp")) {
      for (var tempFile : tempFiles) {
        Files.delete(tempFile);
      }
    }
  }

  @Override
  public SortedSet<String> list() throws IOException {
    var names = new TreeSet<String>();
    try (var files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
      files.forEach(file -> names.add(String.valueOf(file.getFileName())));
    }
    names.removeIf(name -> name.startsWith(".") || name.equals(DirectoryLock.LOCK_FILE));
    return names;
  }

  @Override
  public byte[] read(String name) throws IOException {
    return SecretFile.read(SecretFile.makePrivate(directory.resolve(name)), MAX_FILE_BYTES);
  }

  @Override
  public byte[] read(String name, long offset, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length);
    var channel = existingChannel(name);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes, offset + bytes.position()) < 0) {
        throw new EOFException(
            "unexpected end of file: %s is shorter than %d bytes".formatted(name, offset + length));
      }
    }
    return bytes.array();
  }

  @Override
  public void append(String name, byte[] bytes) throws IOException {
    var channel = channel(name);
    var rest = ByteBuffer.wrap(bytes);
    long at = channel.size();
    while (rest.hasRemaining()) {
      at += channel.write(rest, at);
    }
  }

  @Override
  public void force(String name) throws IOException {
    existingChannel(name).force(false);
    if (!syncedNames.contains(name)) {
      AtomicFile.sync(directory);
      syncedNames.add(name);
    }
  }

  @Override
  public void truncate(String name, long length) throws IOException {
    existingChannel(name).truncate(length);
  }

  @Override
  public void replace(String name, ContentWriter content) throws IOException {
    var file = directory.resolve(name);
    var temporary = directory.resolve("." + name + ".tmp");
    try (var channel = SecretFile.create(temporary)) {
      var out = new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 16);
      content.writeTo(out);
      out.flush();
      channel.force(true);
    } catch (IOException notWritten) {
      Files.deleteIfExists(temporary);
      throw notWritten;
    }
    closeChannel(name);
    AtomicFile.rename(temporary, file);
    AtomicFile.sync(directory);
  }

  @Override
  public void delete(String name) throws IOException {
    closeChannel(name);
    Files.deleteIfExists(directory.resolve(name));
    AtomicFile.sync(directory);
  }

  @Override
  public void close() throws IOException {
    for (var name : Set.copyOf(channels.keySet())) {
      closeChannel(name);
    }
    if (lock != null) {
      lock.close();
      lock = null;
    }
  }

  private FileChannel existingChannel(String name) throws IOException {
    if (!channels.containsKey(name) && !Files.exists(directory.resolve(name))) {
      throw new NoSuchFileException(name);
    }
    return channel(name);
  }

  private FileChannel channel(String name) throws IOException {
    var cached = channels.get(name);
    if (cached == null || !cached.isOpen()) {
      cached = open(directory.resolve(name));
      channels.put(name, cached);
    }
    return cached;
  }

  private void closeChannel(String name) throws IOException {
    syncedNames.remove(name);
    var channel = channels.remove(name);
    if (channel != null) {
      channel.close();
    }
  }

  private static FileChannel open(Path file) throws IOException {
    var owner = PosixFilePermissions.fromString("rw-------");
    return FileChannel.open(file, OPEN_OPTIONS, PosixFilePermissions.asFileAttribute(owner));
  }
}
