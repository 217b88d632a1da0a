// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.DirectoryLock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * An exclusive lock for changing an authority directory. It excludes both other processes and other
 * threads.
 */
final class AuthorityLock implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration RETRY_DELAY = Duration.ofMillis(10);

  /**
   * Lets only one thread of this process use the lock file at a time. The file lock alone cannot
   * exclude threads: it belongs to the whole process, and is released when any thread closes the
   * file.
   */
  private static final Semaphore THREAD_LOCK = new Semaphore(1, true);

  private final DirectoryLock fileLock;

  private AuthorityLock(DirectoryLock fileLock) {
    this.fileLock = fileLock;
  }

  static AuthorityLock acquire(Path directory) throws IOException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    THREAD_LOCK.acquireUninterruptibly();
    try {
      do {
        var lock = DirectoryLock.tryAcquire(directory);
        if (lock != null) {
          return new AuthorityLock(lock);
        }
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      } while (System.nanoTime() - deadline < 0);
      throw new IOException(
          "%s is locked by another enrollment; try again in a minute".formatted(directory));
    } catch (IOException | RuntimeException failed) {
      THREAD_LOCK.release();
      throw failed;
    }
  }

  @Override
  public void close() throws IOException {
    try {
      fileLock.close();
    } finally {
      THREAD_LOCK.release();
    }
  }
}
