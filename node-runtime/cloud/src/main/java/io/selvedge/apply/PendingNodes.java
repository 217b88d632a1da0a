// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The nodes that a change concerned and that were not seen to carry it. The same command again
 * changes nothing, and so concerns nobody by itself.
 *
 * @param file a node a line
 */
record PendingNodes(Path file) {
    private static final int LENGTH_MAX = 4 << 20;

    SortedSet<String> nodes() throws IOException {
        return Files.exists(file)
                ? new TreeSet<>(BoundedFile.beginning(file, LENGTH_MAX).lines().toList())
                : new TreeSet<>();
    }

    /** Of those that were asked, keeps who is behind. */
    void keep(Collection<String> asked, Collection<String> behind) throws IOException {
        var nodes = nodes();
        nodes.removeAll(asked);
        nodes.addAll(behind);
        AtomicFile.writeSecret(file, String.join("\n", nodes));
    }
}
