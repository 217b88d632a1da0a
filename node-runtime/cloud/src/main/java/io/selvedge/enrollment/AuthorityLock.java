// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.FolderLock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * An exclusive lock for changing an authority directory. It excludes both other processes and other threads.
 */
final class AuthorityLock implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final Duration PAUSE = Duration.ofMillis(10);

    /**
     * Serializes the threads of this process. A file lock belongs to the whole process, and is released when any thread closes the file.
     */
    private static final Semaphore THREADS = new Semaphore(1, true);

    private final FolderLock process;

    private AuthorityLock(FolderLock process) {
        this.process = process;
    }

    static AuthorityLock take(Path folder) throws IOException {
        long until = System.nanoTime() + PATIENCE.toNanos();
        THREADS.acquireUninterruptibly();
        try {
            do {
                var lock = FolderLock.tryTake(folder);
                if (lock != null) {
                    return new AuthorityLock(lock);
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            } while (System.nanoTime() - until < 0);
            throw new IOException(
                    "%s is locked by another enrollment; try again in a minute"
                            .formatted(folder));
        } catch (IOException | RuntimeException failed) {
            THREADS.release();
            throw failed;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            process.close();
        } finally {
            THREADS.release();
        }
    }
}
