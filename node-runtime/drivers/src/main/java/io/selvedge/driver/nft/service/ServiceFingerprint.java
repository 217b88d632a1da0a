// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Digests;
import io.selvedge.plan.service.ServiceRulesNodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records which Service rules were written and how nft(8) listed them afterwards, to detect later
 * changes.
 *
 * <p>Each nft version prints rules differently, so a listing is compared with an earlier listing
 * rather than with the source script. If the fingerprint is missing, the rules are written once
 * more, which interrupts no connections.
 */
final class ServiceFingerprint {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceFingerprint.class);
    private static final int MAX_FILE_BYTES = 64 * 1024;

    private final Path file;
    private @Nullable String text;

    ServiceFingerprint(Path stateDir) {
        this.file = stateDir.resolve("services.seal");
    }

    void write(ServiceRules rules, String listing) {
        text = text(rules, listing);
        try {
            AtomicFile.write(file, text);
        } catch (IOException failure) {
            LOG.debug(
                    "failed to save the fingerprint of the service rules; they will be"
                            + " rewritten at the next start",
                    failure);
        }
    }

    /**
     * Returns the installed rules, or null if they have been modified, were written by a different
     * release, or use a different base configuration.
     */
    @Nullable ServiceRules installedRules(ServiceRulesNodeConfig baseConfig, String listing)
            throws IOException {
        var recorded =
                text != null
                        ? text
                        : Files.exists(file) ? BoundedFileReader.head(file, MAX_FILE_BYTES) : "";
        var lines = recorded.lines().toList();
        var rules =
                lines.size() < 3
                        ? null
                        : new ServiceRules(
                                baseConfig, numbers(lines.get(0)), numbers(lines.get(1)));
        return rules != null && text(rules, listing).equals(recorded) ? rules : null;
    }

    private static String text(ServiceRules rules, String listing) {
        // Strip comments, because some nft versions print the element count in a comment.
        return rules.counts()
                + "\n"
                + rules.affinities()
                + "\n"
                + Digests.sha256Hex(rules.script() + listing.replaceAll("\\s*#.*", ""))
                + "\n";
    }

    private static SortedSet<Integer> numbers(String line) {
        return Pattern.compile("\\d{1,9}")
                .matcher(line)
                .results()
                .map(each -> Integer.valueOf(each.group()))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
