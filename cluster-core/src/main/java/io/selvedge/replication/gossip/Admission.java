// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether to accept a record received from another node. Cheap checks run before signature verification.
 */
final class Admission {
    private final RecordSet records;
    private final Predicate<SignedRecord> verifier;
    private final WriterQuotas quotas;
    private final long heldBytesMax;

    Admission(
            RecordSet records,
            Predicate<SignedRecord> verifier,
            WriterQuotas quotas,
            long heldBytesMax) {
        this.records = records;
        this.verifier = verifier;
        this.quotas = quotas;
        this.heldBytesMax = heldBytesMax;
    }

    /**
     * Returns the reason for rejecting a record, or null if it is accepted. An accepted record is charged to its writer's quota.
     * @param own whether the record was signed with one of this node's keys, which are exempt from quotas
     * @param from the sender; null if the sender is not authenticated and so cannot be penalized
     * @param isGarbage called only after the signature is verified, because it may decode the payload
     */
    @Nullable Refusal refuses(
            SignedRecord record,
            boolean own,
            @Nullable Neighbour from,
            Predicate<SignedRecord> isDead,
            Instant now) {
        var held = records.entry(record.scope(), record.slotHash());
        if (held == null
                && !quotas.isAuthority(record.header().writer())
                && records.bytes() + record.size() > heldBytesMax) {
            return Refusal.FULL;
        }
        var refusal = own ? null : quotas.refusal(record, held, now);
        if (refusal != null) {
            return refusal;
        }
        if (from != null && from.wastesSignatures(now)) {
            return Refusal.RATE;
        }
        if (!verifier.test(record)) {
            if (from != null) {
                from.forged();
            }
            return Refusal.BAD_SIGNATURE;
        }
        if (isDead.test(record)) {
            if (from != null) {
                from.sentDead();
            }
            return Refusal.DEAD;
        }
        quotas.spend(record.header().writer(), held != null, now);
        return null;
    }
}
