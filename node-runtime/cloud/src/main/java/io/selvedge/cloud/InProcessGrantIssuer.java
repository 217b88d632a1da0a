// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.enrollment.GrantIssuer;
import io.selvedge.model.RecordKey;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Waits for grants from an authority that runs in the same process, by polling the node's own records. Concurrent callers share the results of each poll. Thread-safe.
 */
final class InProcessGrantIssuer implements GrantIssuer {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final RecordLookup fabric;
    private final RecordKey root;
    private List<SignedRecord> held = List.of();
    private long looked = System.nanoTime();

    InProcessGrantIssuer(RecordLookup fabric, RecordKey root) {
        this.root = root;
        this.fabric = fabric;
    }

    @Override
    public Published await(AuthorityFolders folders, Predicate<List<SignedRecord>> decided)
            throws IOException {
        var authority =
                RecordKeyFile.read(folders.state().resolve(AuthorityFolders.KEY_FILE)).key();
        long began = System.nanoTime();
        try {
            for (long now = began; now - began < PATIENCE.toNanos(); now = System.nanoTime()) {
                Thread.sleep(PAUSE);
                var records = heldAfter(now, authority);
                if (decided.test(records)) {
                    return new Published(records, List.of());
                }
            }
            throw new TimeoutException();
        } catch (ExecutionException | TimeoutException undecided) {
            throw new IOException(
                    "timed out waiting for the authority's decision: run 'selvedge" + " status' on its node, then retry",
                    undecided);
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            throw new IOException("the cloud node is shutting down: retry later", closed);
        }
    }

    private synchronized List<SignedRecord> heldAfter(long nanos, RecordKey authority)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (looked - nanos < 0) {
            long now = System.nanoTime();
            var all = new ArrayList<SignedRecord>();
            for (var writer : List.of(root, authority)) {
                all.addAll(
                        fabric.of(writer)
                                .toCompletableFuture()
                                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS));
            }
            held = List.copyOf(all);
            looked = now;
        }
        return held;
    }
}
