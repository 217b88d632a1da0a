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
 * Shows entities what the fabric holds of theirs, in case their journal has lost some. That costs
 * the fabric plane a look at each record: so before each change at first, then each minute, then
 * hourly. Owned by one thread, but for {@link #published}.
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

    /** What entities have said themselves need not be shown to them. */
    void published(List<SignedRecord> records) {
        found.addAll(records);
        noteSettings(records);
    }

    /** Unless they are known; asks no entity. */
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

    /** As the settings have it that were seen last; null before. */
    @Nullable Cidr fabricCidr() {
        return fabricCidr;
    }

    /** Has all be shown again: a database that was away may have come back with less. */
    void doubt() {
        found.clear();
        last = null;
    }

    /** Does so if it is due, and waits for that. */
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
