// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.Commands;
import io.selvedge.driver.Driver;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.Digests;
import io.selvedge.plan.Diff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Reconciles the nftables table of {@link HostRules} by replacing the whole table. Existing connections retain their translations.
 * <p>A fingerprint file records how nft listed the table after it was written. If that file does not exist, the table is assumed to be absent and nft is not run.
 */
public final class HostRulesDriver implements Driver<HostRules> {

    private static final String UNKNOWN = "host rules of unknown content";
    private static final int SEAL_MAX = 1024;

    private final Commands commands;
    private final Path seal;

    public HostRulesDriver(Commands commands, Path dataDir) {
        this.commands = commands;
        this.seal = dataDir.resolve("hosts.seal");
    }

    @Override
    public String name() {
        return "nft";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        var standing = new TreeSet<String>();
        if (Files.exists(seal)) {
            var lines = BoundedFile.beginning(seal, SEAL_MAX).lines().toList();
            standing.add(
                    lines.size() == 2 && lines.getLast().equals(listed())
                            ? lines.getFirst()
                            : UNKNOWN);
        }
        return standing;
    }

    @Override
    public void apply(Diff<HostRules> diff) throws IOException {
        if (!diff.add().isEmpty()) {
            var rules = diff.add().getFirst().resource();
            if (Files.notExists(seal)) {
                AtomicFile.write(seal, "");
            }
            commands.run(rules.script(), "nft", "-f", "-");
            AtomicFile.write(seal, rules.key() + "\n" + listed());
        } else if (!diff.remove().isEmpty()) {
            commands.run(HostRules.REMOVAL, "nft", "-f", "-");
            AtomicFile.delete(seal);
        }
    }

    private String listed() throws IOException {
        return Digests.sha256Hex(
                commands.attempt(Map.of(), "", List.of("nft", "list table " + HostRules.TABLE))
                        .stdout());
    }
}
