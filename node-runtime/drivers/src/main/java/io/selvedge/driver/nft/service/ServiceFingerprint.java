// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.Digests;
import io.selvedge.plan.service.ServiceBaseConfig;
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
 * Remembers which rules were made, and what nft(8) listed just after: each version prints them in
 * its own way, so a listing is compared with itself. Without a seal the rules are written once
 * more, which costs no connection.
 */
final class ServiceFingerprint {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceFingerprint.class);
    private static final int LENGTH_MAX = 64 * 1024;

    private final Path file;
    private @Nullable String text;

    ServiceFingerprint(Path stateFolder) {
        this.file = stateFolder.resolve("services.seal");
    }

    void write(ServiceRules rules, String listing) {
        text = text(rules, listing);
        try {
            AtomicFile.write(file, text);
        } catch (IOException full) {
            LOG.debug("the next start writes the rules again", full);
        }
    }

    /**
     * The rules that stand; null when they are not as they were made, or by this version, or on
     * this ground.
     */
    @Nullable ServiceRules standing(ServiceBaseConfig ground, String listing) throws IOException {
        var sealed =
                text != null
                        ? text
                        : Files.exists(file) ? BoundedFile.beginning(file, LENGTH_MAX) : "";
        var lines = sealed.lines().toList();
        var rules =
                lines.size() < 3
                        ? null
                        : new ServiceRules(ground, numbers(lines.get(0)), numbers(lines.get(1)));
        return rules != null && text(rules, listing).equals(sealed) ? rules : null;
    }

    private static String text(ServiceRules rules, String listing) {
        // Some versions count elements in a comment.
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
