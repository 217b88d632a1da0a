// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far an API server had come when all that it said counted: it may be restored from a backup
 * while nobody follows it.
 */
public record ClusterVersionFile(Path path) {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterVersionFile.class);
    private static final int LENGTH_MAX = 32;

    /** 0 when nobody knows. */
    long read() {
        try {
            return Files.exists(path)
                    ? Long.parseLong(BoundedFile.text(path, LENGTH_MAX).strip())
                    : 0;
        } catch (IOException | NumberFormatException damaged) {
            LOG.warn("{} is lost, and written anew: {}", path, damaged.getMessage());
            return 0;
        }
    }

    /** What is wanted counts without it, so a full disk ends nothing. */
    void write(long version) {
        try {
            AtomicFile.write(path, version + "\n");
        } catch (IOException full) {
            LOG.warn("cannot keep {}: {}", path, full.getMessage());
        }
    }
}
