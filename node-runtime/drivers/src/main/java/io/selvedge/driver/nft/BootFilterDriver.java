// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.Driver;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.Plan;
import io.selvedge.plan.PlannedResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reconciles the nftables file that the host loads at boot, before any network or pod is up. */
public final class BootFilterDriver implements Driver<BootFilter> {
    /** The name of the boot filter file in the node's data directory. */
    public static final String FILE = "boot.nft";

    /**
     * The maximum number of bytes to read from the boot filter file. A generated script is always
     * smaller.
     */
    private static final int MAX_FILE_BYTES = 16 << 20;

    private final Path file;
    private @Nullable Object renderedFrom;
    private SortedMap<String, PlannedResource<BootFilter>> rendered = new TreeMap<>();

    public BootFilterDriver(Path dataDir) {
        this.file = dataDir.resolve(FILE);
    }

    /** Returns {@link BootFilter#of}, which is rendered again only if the filter has changed. */
    @SuppressWarnings("ReferenceEquality") // an unchanged plan has the same map
    public SortedMap<String, PlannedResource<BootFilter>> desired(Plan plan) {
        if (plan.filter() != renderedFrom) {
            rendered = BootFilter.of(plan);
            renderedFrom = plan.filter();
        }
        return rendered;
    }

    @Override
    public String name() {
        return "nft";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        var keys = new TreeSet<String>();
        if (Files.exists(file)) {
            keys.add(new BootFilter(BoundedFileReader.head(file, MAX_FILE_BYTES)).key());
        }
        return keys;
    }

    @Override
    public void apply(HostResourceDiff<BootFilter> diff) throws IOException {
        if (!diff.add().isEmpty()) {
            AtomicFile.write(file, diff.add().getFirst().resource().script());
        } else if (!diff.remove().isEmpty()) {
            AtomicFile.delete(file);
        }
    }
}
