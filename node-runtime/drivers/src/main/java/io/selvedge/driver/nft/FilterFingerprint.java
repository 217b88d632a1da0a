// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.Cidr;
import io.selvedge.model.Digests;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.FilterResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Remembers, in a file, what the table looked like just after we made it: any nft prints rules in
 * its own way, so the listing is compared with itself. Without a seal the skeleton counts as
 * missing, which costs one more replacement and no packet.
 */
final class FilterFingerprint {
    /** Changes with every change of our rules, so that a new version replaces those of an old. */
    private static final String RULES =
            Digests.sha256Hex(
                    NftScript.replaceTable(
                            new FilterResource.Skeleton(
                                    new TreeSet<>(List.of("tun")),
                                    new TreeSet<>(List.of("local")),
                                    1,
                                    2,
                                    3,
                                    4,
                                    true,
                                    new TreeSet<>(List.of(Cidr.parse("10.0.0.0/8"))),
                                    new TreeSet<>(List.of(IpAddress.parse("10.0.0.1")))),
                            List.of()));

    /** More than its three lines have. */
    private static final int LENGTH_MAX = 64 * 1024;

    private final Path file;

    /** What was written last, should the disk take nothing. */
    private @Nullable List<String> written;

    FilterFingerprint(Path stateFolder) {
        this.file = stateFolder.resolve("nft.seal");
    }

    void write(String skeletonKey, NftTable table) throws IOException {
        var line = List.of(RULES, table.fingerprint(), skeletonKey);
        written = line;
        AtomicFile.write(file, String.join("\n", line) + "\n");
    }

    /** The key of the skeleton that was sealed, if the table still looks so. */
    Optional<String> standing(NftTable table) throws IOException {
        var line =
                written != null
                        ? written
                        : Files.exists(file)
                                ? BoundedFile.beginning(file, LENGTH_MAX).lines().toList()
                                : List.<String>of();
        return line.size() == 3
                        && line.get(0).equals(RULES)
                        && line.get(1).equals(table.fingerprint())
                ? Optional.of(line.get(2))
                : Optional.empty();
    }

    void remove() throws IOException {
        written = null;
        Files.deleteIfExists(file);
    }
}
