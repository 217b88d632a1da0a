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
 * Obtains grants from an authority that is already running and reads the same manifests and registrations. Polls the record store of a local cloud node until the expected records appear.
 * @param dataDir the data directory of the cloud node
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
                        ("the authority did not publish the expected records within" + " %d s; check the log of its node to confirm that it reads" + " %s and %s, then run the command again")
                                .formatted(
                                        patience.toSeconds(),
                                        folders.intent(),
                                        folders.registrations()));
            }
            pause();
        }
    }

    /**
     * Returns all records that the cloud node stores.
     */
    public List<SignedRecord> held() throws IOException {
        return RecordFile.peek(dataDir.resolve("records"), new RecordVerifier());
    }

    private static void pause() throws IOException {
        try {
            Thread.sleep(PAUSE);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new IOException("enrollment was interrupted; run the command again", stopped);
        }
    }
}
