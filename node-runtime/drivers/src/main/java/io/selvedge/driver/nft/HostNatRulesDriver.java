// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.Driver;
import io.selvedge.driver.KernelReadCache;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Digests;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.OpaqueResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Reconciles the nftables table of {@link NodeAddressNatRules} by replacing the whole table.
 * Existing connections retain their translations.
 *
 * <p>A fingerprint file records how nft listed the table after it was written. If that file does
 * not exist, the table is assumed to be absent and nft is not run.
 */
public final class HostNatRulesDriver implements Driver<NodeAddressNatRules> {

    private static final String UNKNOWN_KEY = "host rules of unknown content";
    private static final int MAX_FINGERPRINT_BYTES = 1024;

    private final CommandRunner commands;
    private final Path fingerprintFile;
    private final KernelReadCache<String> digest;

    /** Creates a driver that lists the table every time. */
    public HostNatRulesDriver(CommandRunner commands, Path dataDir) {
        this(commands, dataDir, KernelReadCache.UNMONITORED);
    }

    /**
     * Creates a driver that lists the table again only after it has changed.
     *
     * @param revision changes with the table, as {@link KernelReadCache} requires
     */
    public HostNatRulesDriver(CommandRunner commands, Path dataDir, LongSupplier revision) {
        this.digest = new KernelReadCache<>(revision);
        this.commands = commands;
        this.fingerprintFile = dataDir.resolve("hosts.seal");
    }

    @Override
    public String name() {
        return "nft";
    }

    @Override
    public List<HostResource> observe() throws IOException {
        var installed = new ArrayList<HostResource>();
        if (Files.exists(fingerprintFile)) {
            var lines =
                    BoundedFileReader.head(fingerprintFile, MAX_FINGERPRINT_BYTES).lines().toList();
            installed.add(
                    new OpaqueResource(
                            lines.size() == 2
                                            && lines.getLast()
                                                    .equals(digest.get(this::listingDigest))
                                    ? lines.getFirst()
                                    : UNKNOWN_KEY));
        }
        return installed;
    }

    @Override
    public void apply(HostResourceDiff<NodeAddressNatRules> diff) throws IOException {
        if (!diff.add().isEmpty()) {
            var rules = diff.add().getFirst().resource();
            if (Files.notExists(fingerprintFile)) {
                AtomicFile.write(fingerprintFile, "");
            }
            commands.run(rules.script(), "nft", "-f", "-");
            AtomicFile.write(fingerprintFile, rules.key() + "\n" + listingDigest());
        } else if (!diff.remove().isEmpty()) {
            commands.run(NodeAddressNatRules.DELETE_SCRIPT, "nft", "-f", "-");
            AtomicFile.delete(fingerprintFile);
        }
    }

    private String listingDigest() throws IOException {
        return Digests.sha256Hex(
                commands.attempt(
                                Map.of(),
                                "",
                                List.of("nft", "list table " + NodeAddressNatRules.TABLE))
                        .stdout());
    }
}
