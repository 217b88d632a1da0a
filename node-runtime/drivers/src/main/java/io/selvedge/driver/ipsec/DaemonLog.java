// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.file.BoundedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an IKE daemon writes of itself: lines for each exchange and each stranger's datagram,
 * without end.
 */
record DaemonLog(CharonSettings settings) {
    private static final Logger LOG = LoggerFactory.getLogger(DaemonLog.class);

    /** In bytes: from which size on it is cut, and to which. */
    static final int LONG = 8 << 20;

    static final int KEPT = 1 << 20;

    /** The last lines lie within so many bytes. */
    private static final int WORDS_MAX = 64 * 1024;

    /**
     * Cuts a long one to its end, in the file that the daemon appends to; a line of that moment may
     * be lost.
     */
    void trim() {
        var log = settings.log();
        try {
            if (Files.exists(log) && Files.size(log) > LONG) {
                var ending = BoundedFile.ending(log, KEPT);
                Files.writeString(
                        log,
                        ending.substring(ending.indexOf('\n') + 1),
                        StandardOpenOption.TRUNCATE_EXISTING);
            }
        } catch (IOException failed) {
            LOG.warn("{} is not cut short: {}", log, failed.getMessage());
        }
    }

    /** Why it has ended, or does not answer. */
    String lastWords() throws IOException {
        var words = new ArrayList<String>();
        for (Path file : List.of(settings.output(), settings.log())) {
            if (Files.exists(file)) {
                var lines = BoundedFile.ending(file, WORDS_MAX).lines().toList();
                words.addAll(lines.subList(Math.max(0, lines.size() - 5), lines.size()));
            }
        }
        String text = String.join(" | ", words);
        return text.contains("HASH_SHA1") || text.contains("'openssl'")
                ? text + " (install the package libstrongswan-standard-plugins)"
                : text;
    }
}
