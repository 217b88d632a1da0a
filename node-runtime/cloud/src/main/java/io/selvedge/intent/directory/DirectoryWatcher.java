// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches a directory and runs a callback on a dedicated thread, once at the start and then
 * whenever changes have settled.
 *
 * <p>The directory is polled every second (less often with thousands of files), and immediately
 * after a file system event. It may be deleted and recreated. The callback may also run when
 * nothing has changed.
 */
public final class DirectoryWatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryWatcher.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration QUIET_PERIOD = Duration.ofMillis(100);
  private static final int MAX_SETTLE_CHECKS = 20;

  /** The time that each file adds to the polling interval when file system events are available. */
  private static final Duration POLL_DELAY_PER_FILE = Duration.ofMillis(5);

  private final Path directory;
  private final Predicate<String> filter;
  private final Runnable callback;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final @Nullable WatchService events;
  private final Thread thread;
  private @Nullable WatchKey key;
  private @Nullable Object watchedInode;

  private DirectoryWatcher(Path directory, Predicate<String> filter, Runnable callback) {
    this.directory = directory;
    this.filter = filter;
    this.callback = callback;
    this.events = watchService(directory);
    this.thread =
        Thread.ofPlatform().daemon().name("watch-" + directory.getFileName()).unstarted(this::run);
  }

  /**
   * Starts watching a directory until the watcher is closed. Only files whose names match the
   * filter are considered.
   */
  public static DirectoryWatcher start(
      Path directory, Predicate<String> filter, Runnable callback) {
    var watch = new DirectoryWatcher(directory, filter, callback);
    watch.thread.start();
    return watch;
  }

  /**
   * Stops the watcher and waits for a running callback to finish, unless the callback itself is the
   * caller.
   */
  @Override
  public void close() {
    closing.countDown();
    closeEvents();
    if (Thread.currentThread() != thread) {
      try {
        thread.join();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void run() {
    @Nullable DirectoryListing reported = null;
    boolean first = true;
    boolean recheck = false;
    try {
      while (!closed()) {
        var now = awaitSettled();
        boolean different = now == null ? reported != null : !now.equals(reported);
        if (!closed() && (first || recheck || different) && runCallback()) {
          first = false;
          reported = now;
          recheck = now != null && now.changedWithin(POLL_INTERVAL, Instant.now());
        }
        awaitChange(
            now == null || key == null || recheck || !now.equals(reported)
                ? POLL_INTERVAL
                : POLL_INTERVAL.plus(POLL_DELAY_PER_FILE.multipliedBy(now.files().size())));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ClosedWatchServiceException closed) {
      LOG.atDebug().addKeyValue("directory", directory).log("directory watcher closed");
    } finally {
      closeEvents();
    }
  }

  private boolean runCallback() {
    try {
      callback.run();
      return true;
    } catch (RuntimeException | StackOverflowError | OutOfMemoryError failed) {
      FailureReporter.bug("failed to read the changes of " + directory, failed);
      return false;
    }
  }

  /**
   * Returns the listing once the directory has stopped changing, or null if it does not exist. If
   * changes continue, returns the latest listing after a limited number of checks.
   */
  private @Nullable DirectoryListing awaitSettled() throws InterruptedException {
    var before = list();
    for (int i = 0; i < MAX_SETTLE_CHECKS; i++) {
      if (before == null || !before.changedWithin(QUIET_PERIOD, Instant.now())) {
        return before;
      }
      if (closing.await(QUIET_PERIOD.toMillis(), TimeUnit.MILLISECONDS)) {
        return before;
      }
      var after = list();
      if (before.equals(after)) {
        return after;
      }
      before = after;
    }
    return before;
  }

  private @Nullable DirectoryListing list() {
    try {
      var listing = DirectoryListing.of(directory, filter);
      register(listing.directory().inode());
      return listing;
    } catch (IOException missing) {
      return null;
    }
  }

  private void register(@Nullable Object inode) {
    boolean registered = key != null && key.isValid();
    if (events == null || (registered && Objects.equals(inode, watchedInode))) {
      return;
    }
    if (key != null) {
      key.cancel();
    }
    try {
      key =
          directory.register(
              events,
              StandardWatchEventKinds.ENTRY_CREATE,
              StandardWatchEventKinds.ENTRY_DELETE,
              StandardWatchEventKinds.ENTRY_MODIFY);
      watchedInode = inode;
    } catch (IOException pollingRemains) {
      key = null;
    }
  }

  /** Waits for an event or the timeout. {@link #close} ends the wait. */
  private void awaitChange(Duration timeout) throws InterruptedException {
    if (events == null) {
      closing.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      return;
    }
    var signalled = events.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (signalled != null) {
      signalled.pollEvents();
      signalled.reset();
    }
  }

  private boolean closed() {
    return closing.getCount() == 0;
  }

  private static @Nullable WatchService watchService(Path directory) {
    try {
      return directory.getFileSystem().newWatchService();
    } catch (IOException | UnsupportedOperationException pollingRemains) {
      LOG.atInfo()
          .addKeyValue("directory", directory)
          .addKeyValue("cause", pollingRemains.toString())
          .log("file system events are unavailable, polling the directory every second");
      return null;
    }
  }

  private void closeEvents() {
    try {
      if (events != null) {
        events.close();
      }
    } catch (IOException | ClosedWatchServiceException gone) {
      LOG.atDebug()
          .addKeyValue("directory", directory)
          .log("manifest directory watcher already closed");
    }
  }
}
