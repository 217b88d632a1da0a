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
 * Enforces the storage and rate quotas of record writers. Each unknown writer gets {@link Quota#UNKNOWN_WRITER}, and all unknown writers share one rate limit and {@value #MAX_UNKNOWN_BYTES} bytes. Stored records are never evicted to make room.
 */
final class WriterQuotas {
    private final RecordSet records;
    private final Map<Allowed, TokenBucket> rates = new HashMap<>();
    private Function<RecordKey, @Nullable Quota> known = _ -> null;
    private final TokenBucket strangersRate = new TokenBucket(Quota.STRANGER.rate(), Instant.EPOCH);
    private long strangersBytes;
    private long counted = -1;

    /**
     * The key of a rate limiter. It includes the quota, because a node that becomes a connector has the same key but a new rate.
     */
    private record Allowed(RecordKey writer, Quota quota) {}

    WriterQuotas(RecordSet records) {
        this.records = records;
    }

    void become(Function<RecordKey, @Nullable Quota> quotas) {
        known = quotas;
        counted = -1;
        rates.keySet().removeIf(each -> !each.quota().equals(quotas.apply(each.writer())));
    }

    /**
     * Returns the reason why a record exceeds its writer's quota, or null if it does not. Does not charge the quota.
     */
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

    /**
     * Returns whether the writer is an authority. Its records are accepted even if the store is full, so that a full store cannot block a revocation.
     */
    boolean isAuthority(RecordKey writer) {
        return Quota.AUTHORITY.equals(known.apply(writer));
    }

    /**
     * Charges an accepted record to its writer's rate limit. A replacement costs two tokens, because the storage quota does not limit replacements.
     */
    void spend(RecordKey writer, boolean replaces, Instant now) {
        rate(writer, known.apply(writer), now).take(replaces ? 2 : 1);
    }

    private TokenBucket rate(RecordKey writer, @Nullable Quota own, Instant now) {
        return own == null
                ? strangersRate
                : rates.computeIfAbsent(
                        new Allowed(writer, own), _ -> new TokenBucket(own.rate(), now));
    }

    /**
     * Returns the total size of the records from unknown writers. The value is cached until the records change, so that flooding a full store is cheap to reject.
     */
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
