// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordKey;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Quota;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.index.SlotRecords;
import io.selvedge.replication.index.WriterUsage;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Says whether a writer may have one more record taken in. Writers without a quota of their own are
 * strangers: each has {@link Quota#STRANGER}, and all of them together one rate and {@value
 * FloodLimits#MAX_UNKNOWN_WRITER_BYTES} bytes. Nothing that is held is ever given up for it.
 */
final class WriterQuotas {
    private final RecordSet records;
    private final Map<Allowed, TokenBucket> rates = new HashMap<>();
    private Function<RecordKey, @Nullable Quota> known = _ -> null;
    private final TokenBucket strangersRate = new TokenBucket(Quota.STRANGER.rate(), Instant.EPOCH);
    private long strangersBytes;
    private long counted = -1;

    /** A node that becomes a connector keeps its key, and not its rate. */
    private record Allowed(RecordKey writer, Quota quota) {}

    WriterQuotas(RecordSet records) {
        this.records = records;
    }

    void become(Function<RecordKey, @Nullable Quota> quotas) {
        known = quotas;
        counted = -1;
        rates.keySet().removeIf(each -> !each.quota().equals(quotas.apply(each.writer())));
    }

    /** Why the record is not taken in, or null. Changes no quota. */
    @Nullable Refusal refusal(SignedRecord record, @Nullable SlotRecords held, Instant now) {
        var writer = record.header().writer();
        var own = known.apply(writer);
        var quota = own == null ? Quota.STRANGER : own;
        var share = records.share(writer);
        long grows = record.size();
        if (held != null && !held.version().equals(record.version())) {
            grows -= held.bytes();
        }
        if (share.bytes() + grows > quota.bytesMax()
                || (held == null && share.records() >= quota.recordsMax())
                || (own == null
                        && strangersBytes() + grows > FloodLimits.MAX_UNKNOWN_WRITER_BYTES)) {
            return Refusal.FULL;
        }
        return rate(writer, own, now).isEmpty(now) ? Refusal.RATE : null;
    }

    /** Whether the writer is one whose word must find room: a full store fails closed. */
    boolean isAuthority(RecordKey writer) {
        return Quota.AUTHORITY.equals(known.apply(writer));
    }

    /** Counts a record that was taken in: twice if it replaces one, for only that has no end. */
    void spend(RecordKey writer, boolean replaces, Instant now) {
        rate(writer, known.apply(writer), now).take(replaces ? 2 : 1);
    }

    private TokenBucket rate(RecordKey writer, @Nullable Quota own, Instant now) {
        return own == null
                ? strangersRate
                : rates.computeIfAbsent(
                        new Allowed(writer, own), _ -> new TokenBucket(own.rate(), now));
    }

    /** Counted anew only after something changed: who floods a full store costs no count. */
    private long strangersBytes() {
        if (counted != records.revision()) {
            strangersBytes =
                    records.shares().stream()
                            .filter(share -> known.apply(share.writer()) == null)
                            .mapToLong(WriterUsage.Share::bytes)
                            .sum();
            counted = records.revision();
        }
        return strangersBytes;
    }
}
