// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.Driver;
import io.selvedge.file.BoundedFile;
import io.selvedge.plan.Diff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;

/** Keeps the file that is loaded when the machine boots, before any network or pod is there. */
public final class BootFilterDriver implements Driver<BootFilter> {
    /** Its name, in the node's data folder. */
    public static final String FILE = "boot.nft";

    /** More than any script of ours has. */
    private static final int LENGTH_MAX = 16 << 20;

    private final Path file;

    public BootFilterDriver(Path dataDir) {
        this.file = dataDir.resolve(FILE);
    }

    @Override
    public String name() {
        return "nft";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        var standing = new TreeSet<String>();
        if (Files.exists(file)) {
            standing.add(new BootFilter(BoundedFile.beginning(file, LENGTH_MAX)).key());
        }
        return standing;
    }

    @Override
    public void apply(Diff<BootFilter> diff) throws IOException {
        if (!diff.add().isEmpty()) {
            AtomicFile.write(file, diff.add().getFirst().resource().script());
        } else if (!diff.remove().isEmpty()) {
            AtomicFile.delete(file);
        }
    }
}
