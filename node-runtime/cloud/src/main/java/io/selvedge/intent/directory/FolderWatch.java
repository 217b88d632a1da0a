// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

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
 * Watches a directory and runs a callback on a dedicated thread, once at the start and then whenever changes have settled.
 * <p>The directory is polled every second (less often with thousands of files), and immediately after a file system event. It may be deleted and recreated. The callback may also run when nothing has changed.
 */
public final class FolderWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FolderWatch.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration REST = Duration.ofMillis(100);
    private static final int RESTLESS_MAX = 20;

    /**
     * The time that each file adds to the polling interval when file system events are available.
     */
    private static final Duration PER_FILE = Duration.ofMillis(5);

    private final Path folder;
    private final Predicate<String> wanted;
    private final Runnable changed;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final @Nullable WatchService events;
    private final Thread thread;
    private @Nullable WatchKey key;
    private @Nullable Object watchedInode;

    private FolderWatch(Path folder, Predicate<String> wanted, Runnable changed) {
        this.folder = folder;
        this.wanted = wanted;
        this.changed = changed;
        this.events = watchService(folder);
        this.thread =
                Thread.ofPlatform()
                        .daemon()
                        .name("watch-" + folder.getFileName())
                        .unstarted(this::run);
    }

    /**
     * Starts watching a directory until the watcher is closed. Only files whose names match the filter are considered.
     */
    public static FolderWatch start(Path folder, Predicate<String> wanted, Runnable changed) {
        var watch = new FolderWatch(folder, wanted, changed);
        watch.thread.start();
        return watch;
    }

    /**
     * Stops the watcher and waits for a running callback to finish, unless the callback itself is the caller.
     */
    @Override
    public void close() {
        closing.countDown();
        if (Thread.currentThread() != thread) {
            try {
                thread.join();
            } catch (InterruptedException asked) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void run() {
        @Nullable FolderListing told = null;
        boolean first = true;
        boolean recheck = false;
        try {
            while (!closed()) {
                var now = atRest();
                boolean different = now == null ? told != null : !now.equals(told);
                if (!closed() && (first || recheck || different) && call()) {
                    first = false;
                    told = now;
                    recheck = now != null && now.changedWithin(POLL, Instant.now());
                }
                awaitChange(
                        now == null || key == null || recheck || !now.equals(told)
                                ? POLL
                                : POLL.plus(PER_FILE.multipliedBy(now.files().size())));
            }
        } catch (InterruptedException asked) {
            LOG.atWarn().addKeyValue("folder", folder).log("directory watcher interrupted");
        } finally {
            closeEvents();
        }
    }

    private boolean call() {
        try {
            changed.run();
            return true;
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failed) {
            LOG.atError().addKeyValue("folder", folder).setCause(failed).log("directory watcher callback failed");
            return false;
        }
    }

    /**
     * Returns the listing once the directory has stopped changing, or null if it does not exist. If changes continue, returns the latest listing after a limited number of checks.
     */
    private @Nullable FolderListing atRest() throws InterruptedException {
        var before = look();
        for (int i = 0; i < RESTLESS_MAX; i++) {
            if (before == null || !before.changedWithin(REST, Instant.now())) {
                return before;
            }
            if (closing.await(REST.toMillis(), TimeUnit.MILLISECONDS)) {
                return before;
            }
            var after = look();
            if (before.equals(after)) {
                return after;
            }
            before = after;
        }
        return before;
    }

    private @Nullable FolderListing look() {
        try {
            var listing = FolderListing.of(folder, wanted);
            register(listing.folder().inode());
            return listing;
        } catch (IOException notThere) {
            return null;
        }
    }

    private void register(@Nullable Object inode) {
        boolean stands = key != null && key.isValid();
        if (events == null || (stands && Objects.equals(inode, watchedInode))) {
            return;
        }
        if (key != null) {
            key.cancel();
        }
        try {
            key =
                    folder.register(
                            events,
                            StandardWatchEventKinds.ENTRY_CREATE,
                            StandardWatchEventKinds.ENTRY_DELETE,
                            StandardWatchEventKinds.ENTRY_MODIFY);
            watchedInode = inode;
        } catch (IOException pollingRemains) {
            key = null;
        }
    }

    private void awaitChange(Duration patience) throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        long step = TimeUnit.MILLISECONDS.toNanos(100);
        while (System.nanoTime() < deadline && !closed()) {
            if (events == null) {
                closing.await(POLL.toMillis(), TimeUnit.MILLISECONDS);
                return;
            }
            var signalled = events.poll(step, TimeUnit.NANOSECONDS);
            if (signalled != null) {
                signalled.pollEvents();
                signalled.reset();
                return;
            }
        }
    }

    private boolean closed() {
        return closing.getCount() == 0;
    }

    private static @Nullable WatchService watchService(Path folder) {
        try {
            return folder.getFileSystem().newWatchService();
        } catch (IOException | UnsupportedOperationException pollingRemains) {
            LOG.atInfo()
                    .addKeyValue("folder", folder)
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
            LOG.atDebug().addKeyValue("folder", folder).log("directory watcher already closed");
        }
    }
}
