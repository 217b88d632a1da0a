// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether to accept a record received from another node. Cheap checks run before signature
 * verification.
 */
final class RecordAdmissionCheck {
  private final IndexedRecordSet records;
  private final Predicate<SignedRecord> verifier;
  private final RecordWriterQuotaEnforcer quotas;
  private final long maxStoredBytes;

  RecordAdmissionCheck(
      IndexedRecordSet records,
      Predicate<SignedRecord> verifier,
      RecordWriterQuotaEnforcer quotas,
      long maxStoredBytes) {
    this.records = records;
    this.verifier = verifier;
    this.quotas = quotas;
    this.maxStoredBytes = maxStoredBytes;
  }

  /**
   * Returns the reason for rejecting a record, or null if it is accepted. An accepted record is
   * charged to its writer's quota.
   *
   * @param own whether the record was signed with one of this node's keys, which are exempt from
   *     quotas
   * @param from the sender; null if the sender is not authenticated and so cannot be penalized
   * @param isGarbage called only after the signature is verified, because it may decode the payload
   */
  @Nullable GossipRejectionReason check(
      SignedRecord record,
      boolean own,
      @Nullable GossipNeighbour from,
      Predicate<SignedRecord> isGarbage,
      Instant now) {
    var stored = records.entry(record.scope(), record.slotHash());
    if (stored == null
        && !quotas.isAuthority(record.writer())
        && records.bytes() + record.size() > maxStoredBytes) {
      return GossipRejectionReason.FULL;
    }
    var reason = own ? null : quotas.check(record, stored, now);
    if (reason != null) {
      return reason;
    }
    if (from != null && from.wastesSignatures(now)) {
      return GossipRejectionReason.RATE;
    }
    if (!verifier.test(record)) {
      if (from != null) {
        from.chargeForgery();
      }
      return GossipRejectionReason.BAD_SIGNATURE;
    }
    if (isGarbage.test(record)) {
      if (from != null) {
        from.chargeGarbage();
      }
      return GossipRejectionReason.DELETED;
    }
    quotas.charge(record, stored != null, now);
    return null;
  }
}
