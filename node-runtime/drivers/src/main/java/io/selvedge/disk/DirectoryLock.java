// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock that one process has on a directory. The operating system releases the lock
 * when the process exits.
 */
public final class DirectoryLock implements AutoCloseable {
  static final String LOCK_FILE = "lock";

  private final FileChannel channel;

  private DirectoryLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Locks an existing directory.
   *
   * @throws IOException if another process has locked the directory
   */
  public static DirectoryLock acquire(Path directory) throws IOException {
    var lock = tryAcquire(directory);
    if (lock == null) {
      throw new IOException(
          ("directory %s is in use by another process; stop that process,"
                  + " or configure a separate directory for this node")
              .formatted(directory));
    }
    return lock;
  }

  /** Locks an existing directory, or returns null if the directory is already locked. */
  public static @Nullable DirectoryLock tryAcquire(Path directory) throws IOException {
    var channel =
        FileChannel.open(
            directory.resolve(LOCK_FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (tryLock(channel) == null) {
      channel.close();
      return null;
    }
    return new DirectoryLock(channel);
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException heldInThisProcess) {
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
