// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.node.store.RecordFile;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * The authority runs, reads the same manifests and registrations, and decides by itself: what it
 * publishes is awaited in the records of a cloud node of this machine.
 *
 * @param dataDir of the cloud node
 */
public record RunningAuthority(Path dataDir, Duration patience) implements GrantIssuer {
    private static final Duration PAUSE = Duration.ofMillis(250);

    @Override
    public Published await(AuthorityFolders folders, Predicate<List<SignedRecord>> decided)
            throws IOException {
        long until = System.nanoTime() + patience.toNanos();
        while (true) {
            var held = held();
            if (decided.test(held)) {
                return new Published(held, List.of());
            }
            if (System.nanoTime() - until > 0) {
                throw new IOException(
                        "the authority did not decide within %d s: see the log of its node whether it reads %s and %s, then do the same again"
                                .formatted(
                                        patience.toSeconds(),
                                        folders.intent(),
                                        folders.registrations()));
            }
            pause();
        }
    }

    /** All that the cloud node holds. */
    public List<SignedRecord> held() throws IOException {
        return RecordFile.peek(dataDir.resolve("records"), new RecordVerifier());
    }

    private static void pause() throws IOException {
        try {
            Thread.sleep(PAUSE);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while enrolling: do the same again", stopped);
        }
    }
}
