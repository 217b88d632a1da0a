// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.replication.index.RecordStorageUsageByWriter;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the storage and rate quotas of record writers. Each unknown writer gets {@link
 * RecordQuota#UNKNOWN_WRITER}, and all unknown writers share one rate limit and {@link
 * FloodLimits#MAX_UNKNOWN_WRITER_BYTES} bytes. Stored records are never evicted to make room.
 */
final class RecordWriterQuotaEnforcer {
  private final IndexedRecordSet records;
  private final Map<RateLimiterKey, TokenBucket> rates = new HashMap<>();
  private Function<RecordPublicKey, @Nullable RecordQuota> quotaOf = _ -> null;
  private final TokenBucket unknownRate =
      new TokenBucket(RecordQuota.UNKNOWN_WRITER.rate(), Instant.EPOCH);
  private long unknownBytes;
  private int prunedSize;
  private final Map<ReplicationScope, TokenBucket> scopeRates = new HashMap<>();
  private @Nullable CrossClusterRecordQuotas clusterSet;
  private long countedRevision = -1;

  /**
   * The key of a rate limiter. It includes the quota, because a node that becomes a connector has
   * the same key but a new rate.
   */
  private record RateLimiterKey(RecordPublicKey writer, RecordQuota quota) {}

  RecordWriterQuotaEnforcer(IndexedRecordSet records) {
    this.records = records;
  }

  void update(Function<RecordPublicKey, @Nullable RecordQuota> quotas) {
    quotaOf = quotas;
    countedRevision = -1;
    // Outdated limiters are unused, so a connector need not examine thousands at every change.
    if (rates.size() > 2 * prunedSize) {
      rates.keySet().removeIf(each -> !each.quota().equals(quotas.apply(each.writer())));
      prunedSize = rates.size();
    }
  }

  void update(CrossClusterRecordQuotas quotas) {
    clusterSet = quotas;
    countedRevision = -1;
    scopeRates.keySet().removeIf(scope -> !quotas.isReplicated(scope));
  }

  private @Nullable RecordQuota assigned(SignedRecord record) {
    var writer = record.writer();
    if (!usesClusterSetQuota(record)) {
      return quotaOf.apply(writer);
    }
    return clusterSet == null ? null : clusterSet.of(record.scope(), writer);
  }

  private boolean usesClusterSetQuota(SignedRecord record) {
    return record.scope().spansClusters() && !isAuthority(record.writer());
  }

  /**
   * Returns the reason why a record exceeds its writer's quota, or null if it does not. Does not
   * charge the quota.
   */
  @Nullable GossipRejectionReason check(
      SignedRecord record, @Nullable RecordIndexEntriesForKey stored, Instant now) {
    var writer = record.writer();
    var assigned = assigned(record);
    if (assigned == null && record.scope().spansClusters()) {
      return GossipRejectionReason.DELETED;
    }
    var quota = assigned == null ? RecordQuota.UNKNOWN_WRITER : assigned;
    var usage = records.usage(writer);
    long growth = record.size();
    if (stored != null && !stored.version().equals(record.version())) {
      growth -= stored.bytes();
    }
    if (usage.bytes() + growth > quota.bytesMax()
        || (stored == null && usage.records() >= quota.recordsMax())
        || (assigned == null && unknownBytes() + growth > FloodLimits.MAX_UNKNOWN_WRITER_BYTES)) {
      return GossipRejectionReason.FULL;
    }
    return rate(record, assigned, now).isEmpty(now) ? GossipRejectionReason.RATE : null;
  }

  /**
   * Returns whether the writer is an authority. Its records are accepted even if the store is full,
   * so that a full store cannot block a revocation.
   */
  boolean isAuthority(RecordPublicKey writer) {
    return RecordQuota.AUTHORITY.equals(quotaOf.apply(writer));
  }

  /**
   * Charges an accepted record to its writer's rate limit. A new version of an existing record
   * costs two tokens instead of one. Such updates use no extra storage, so only the rate limit
   * restricts them. An export also costs one token per KiB, which limits the traffic that another
   * cluster can cause on the links to edges.
   */
  void charge(SignedRecord record, boolean replaces, Instant now) {
    int kibibytes = record.scope() instanceof ReplicationScope.OfExports ? record.size() >> 10 : 0;
    rate(record, assigned(record), now).take((replaces ? 2 : 1) + kibibytes);
  }

  private TokenBucket rate(SignedRecord record, @Nullable RecordQuota assigned, Instant now) {
    if (assigned != null && usesClusterSetQuota(record)) {
      return scopeRates.computeIfAbsent(record.scope(), _ -> new TokenBucket(assigned.rate(), now));
    }
    var writer = record.writer();
    return assigned == null
        ? unknownRate
        : rates.computeIfAbsent(
            new RateLimiterKey(writer, assigned), _ -> new TokenBucket(assigned.rate(), now));
  }

  /**
   * Returns the total size of the records from unknown writers in the scopes within this cluster.
   * The value is cached until the records change, so that flooding a full store is cheap to reject.
   */
  private long unknownBytes() {
    if (countedRevision != records.revision()) {
      unknownBytes =
          records.usages().stream()
              .filter(usage -> quotaOf.apply(usage.writer()) == null)
              .mapToLong(RecordStorageUsageByWriter.Usage::localBytes)
              .sum();
      countedRevision = records.revision();
    }
    return unknownBytes;
  }
}
