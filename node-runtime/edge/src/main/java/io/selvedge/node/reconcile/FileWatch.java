// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;

/**
 * Notifies a listener when a file or directory is modified, created or deleted. It uses polling,
 * which also works for directories that do not exist yet or are replaced.
 */
public final class FileWatch implements AutoCloseable {
    private final Thread thread;

    /**
     * Starts polling the paths. The listener runs on the polling thread, at most once per interval.
     */
    public FileWatch(List<Path> paths, Duration interval, Runnable listener) {
        var first = stamps(paths);
        thread =
                Thread.ofVirtual()
                        .name("file-watch")
                        .start(() -> watch(paths, first, interval, listener));
    }

    private static void watch(
            List<Path> paths, List<Object> first, Duration interval, Runnable listener) {
        try {
            for (var known = first; ; ) {
                Thread.sleep(interval);
                var now = stamps(paths);
                if (!now.equals(known)) {
                    known = now;
                    listener.run();
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private static List<Object> stamps(List<Path> paths) {
        return paths.stream().map(FileWatch::stamp).toList();
    }

    private static Object stamp(Path path) {
        try {
            var seen = Files.readAttributes(path, BasicFileAttributes.class);
            return List.of(seen.lastModifiedTime(), seen.size());
        } catch (IOException none) {
            return List.of();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
