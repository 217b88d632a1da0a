// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The version of all files in a node's data folder (O8). A release that was rolled back to would
 * take those of a later format for rotten, and write over them.
 */
public final class DataFormat {
    /** Also of a folder that does not say. */
    static final int CURRENT = 1;

    private DataFormat() {}

    /**
     * An {@link IllegalArgumentException} for a later one. A full disk keeps no node from starting.
     */
    public static void require(Path folder) throws IOException {
        var file = folder.resolve("format");
        var said = Files.exists(file) ? BoundedFile.beginning(file, 16).strip() : "";
        if (said.matches("[0-9]{1,9}") && Integer.parseInt(said) > CURRENT) {
            throw new IllegalArgumentException(
                    "%s is of format %s, and this release reads %d: run the one that wrote it"
                            .formatted(folder, said, CURRENT));
        }
        try {
            if (!said.equals(Integer.toString(CURRENT))) {
                AtomicFile.write(file, CURRENT + "\n");
            }
        } catch (IOException full) {
            // Without the file it is of this format too.
        }
    }
}
