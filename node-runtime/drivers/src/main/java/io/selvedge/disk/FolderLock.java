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
 * An exclusive lock that one process has on a directory. The operating system releases the lock when the process exits.
 */
public final class FolderLock implements AutoCloseable {
    static final String NAME = "lock";

    private final FileChannel channel;

    private FolderLock(FileChannel channel) {
        this.channel = channel;
    }

    /**
     * Locks an existing directory.
     * @throws IOException if another process has locked the directory
     */
    public static FolderLock take(Path folder) throws IOException {
        var lock = tryTake(folder);
        if (lock == null) {
            throw new IOException(
                    ("directory %s is in use by another process; stop that process," + " or configure a separate directory for this node")
                            .formatted(folder));
        }
        return lock;
    }

    /**
     * Locks an existing directory, or returns null if the directory is already locked.
     */
    public static @Nullable FolderLock tryTake(Path folder) throws IOException {
        var channel =
                FileChannel.open(
                        folder.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        if (tryLock(channel) == null) {
            channel.close();
            return null;
        }
        return new FolderLock(channel);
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
