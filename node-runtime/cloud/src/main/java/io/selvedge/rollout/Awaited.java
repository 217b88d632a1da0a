// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.rollout;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The nodes that the last change concerns, kept until they were seen to carry it. The same command
 * again changes nothing, and so concerns nobody by itself.
 *
 * @param file the id of a change, then a node a line
 * @param change what is wanted now
 */
record Awaited(Path file, String change) {
    private static final int LENGTH_MAX = 4 << 20;

    /** Keeps these and those that were waited for in vain, and gives them all. */
    SortedSet<String> with(SortedSet<String> concerned) throws IOException {
        var before =
                Files.exists(file)
                        ? BoundedFile.beginning(file, LENGTH_MAX).lines().toList()
                        : List.<String>of();
        var all = new TreeSet<>(concerned);
        if (before.indexOf(change) == 0) {
            all.addAll(before.subList(1, before.size()));
        }
        AtomicFile.writeSecret(file, change + "\n" + String.join("\n", all));
        return all;
    }

    void done() throws IOException {
        Files.deleteIfExists(file);
    }
}
