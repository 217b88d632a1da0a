// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordType;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.index.IndexEntry;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.index.ScopeIndex;
import io.selvedge.replication.index.SlotRecords;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Forwards each new record immediately to a few neighbours, which forward it in turn.
 */
final class EagerPush {
    private final TokenBucket services = new TokenBucket(FloodLimits.SERVICE_PUSH, Instant.EPOCH);
    private final RecordSet records;
    private final ReplicatedScopes kept;
    private final Neighbourhood neighbourhood;
    private final GossipSettings settings;

    EagerPush(
            RecordSet records,
            ReplicatedScopes kept,
            Neighbourhood neighbourhood,
            GossipSettings settings) {
        this.records = records;
        this.kept = kept;
        this.neighbourhood = neighbourhood;
        this.settings = settings;
    }

    /**
     * Queues a newly stored record for the neighbours that should receive it.
     * @param from the sender; null if the record was published locally
     */
    void news(SignedRecord record, @Nullable Neighbour from, GossipEffects turn) {
        var index = records.index(record.scope());
        boolean urgent = record.header().type().equals(RecordType.REVOCATION);
        if (index == null
                || (from != null
                        && !urgent
                        && (kept.isCatchingUp(index.hash(), turn.tick)
                                || isBulk(index, from, turn)))) {
            return;
        }
        var entry = SlotRecords.of(IndexEntry.of(record));
        turn.targets(index.scope(), urgent, () -> targets(index, urgent, from, turn))
                .forEach(target -> neighbourhood.offer(target, index, entry));
    }

    private Collection<Neighbour> targets(
            ScopeIndex index, boolean urgent, @Nullable Neighbour from, GossipEffects turn) {
        var covering =
                neighbourhood.all().stream()
                        .filter(each -> each != from && neighbourhood.hears(each, index))
                        .filter(each -> urgent || !neighbourhood.isEcho(from, each, turn.now))
                        .toList();
        var told =
                FanOut.of(settings, urgent, kept.all(), neighbourhood.site())
                        .choose(covering, from, turn.random);
        if (from == null || kept.all()) {
            neighbourhood.confirm(told);
        }
        return told;
    }

    /**
     * Returns whether a service record from a cloud node exceeds the forwarding rate limit. Forwarding thousands of services would deliver each several times over possibly metered links, so anti-entropy distributes the excess instead.
     */
    private boolean isBulk(ScopeIndex index, Neighbour from, GossipEffects turn) {
        if (kept.all() || !index.scope().isShelf() || !from.nearness().hub()) {
            return false;
        }
        return !services.tryTake(1, turn.now);
    }
}
