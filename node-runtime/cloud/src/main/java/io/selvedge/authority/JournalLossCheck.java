// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordKey;
import io.selvedge.model.RecordType;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Detects data lost from the journal by sending the entities their own records as the node agent stores them.
 * <p>Each check makes the node agent scan all records, so checks become less frequent: before every change during the first minute, then every minute, and hourly after ten minutes. Not thread-safe, except for {@link #published}.
 */
final class JournalLossCheck {
    private static final Duration AT_FIRST = Duration.ofMinutes(1);
    private static final Duration SETTLED = Duration.ofMinutes(10);
    private static final Duration SELDOM = Duration.ofHours(1);
    private static final Duration HELD_WITHIN = Duration.ofSeconds(10);

    private final IntentReconciler feed;
    private final RecordLookup held;
    private final RecordKey authority;
    private final Set<SignedRecord> found = ConcurrentHashMap.newKeySet();
    private final long started = System.nanoTime();
    private @Nullable Long last;
    private volatile @Nullable Cidr fabricCidr;

    JournalLossCheck(IntentReconciler feed, RecordLookup held, RecordKey authority) {
        this.feed = feed;
        this.held = held;
        this.authority = authority;
    }

    /**
     * Notes records that the entities have just published, which do not need to be checked.
     */
    void published(List<SignedRecord> records) {
        found.addAll(records);
        noteSettings(records);
    }

    /**
     * Reads the fabric CIDR from the stored records unless it is already known. Does not contact any entity.
     */
    void lookForSettings() throws InterruptedException, ExecutionException, TimeoutException {
        if (fabricCidr == null) {
            noteSettings(held());
        }
    }

    private void noteSettings(List<SignedRecord> records) {
        for (var record : records) {
            if (record.slot().type().equals(RecordType.FABRIC_SETTINGS)
                    && record.statement().map(DecodedRecord::payload).orElse(null)
                            instanceof FabricSettings settings) {
                fabricCidr = settings.fabricCidr();
            }
        }
    }

    /**
     * Returns the fabric CIDR from the most recently seen fabric settings, or null if none have been seen.
     */
    @Nullable Cidr fabricCidr() {
        return fabricCidr;
    }

    /**
     * Makes the next run check all records again, because a database may have lost data during an outage.
     */
    void doubt() {
        found.clear();
        last = null;
    }

    /**
     * Runs the check if it is due, and blocks until it completes.
     */
    void run()
            throws IntentReconciler.Unanswered,
                    InterruptedException,
                    ExecutionException,
                    TimeoutException {
        long now = System.nanoTime() - started;
        var pause =
                now > SETTLED.toNanos()
                        ? SELDOM
                        : now > AT_FIRST.toNanos() ? AT_FIRST : Duration.ZERO;
        if (last != null && now - last < pause.toNanos()) {
            return;
        }
        if (pause.equals(SELDOM)) {
            found.clear();
        }
        var records = held();
        var fresh = records.stream().filter(record -> !found.contains(record)).toList();
        feed.find(fresh);
        found.retainAll(new HashSet<>(records));
        published(fresh);
        last = now;
    }

    private List<SignedRecord> held()
            throws InterruptedException, ExecutionException, TimeoutException {
        return held.of(authority)
                .toCompletableFuture()
                .get(HELD_WITHIN.toMillis(), TimeUnit.MILLISECONDS);
    }
}
