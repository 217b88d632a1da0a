// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Verifier;
import io.selvedge.replication.trust.View;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates incoming gossip datagrams. A datagram must come from the fabric address of a trusted node and be signed with that node's key. Datagrams from unknown or flooding senders are rejected before the expensive signature check.
 */
final class DatagramGate {
    private static final int PROVEN_MAX = 1_024;

    /**
     * The size limit for caching a verified datagram. Larger datagrams contain updates and are not repeated.
     */
    private static final int SHORT = 512;

    /**
     * The penalty, in datagrams, for a datagram that was verified and decoded but then exceeded a rate limit.
     */
    private static final int FINE = 5;

    /**
     * A verifier that accepts everything, used for datagrams that were already verified.
     */
    private static final Verifier KNOWN = (_, _, _) -> true;

    /**
     * Recently verified datagrams. Neighbours that are in sync repeatedly send identical datagrams, and verifying a signature takes about 1 ms on an edge.
     */
    private final BoundedCache<Bytes, Boolean> proven = new BoundedCache<>(PROVEN_MAX);

    private final Verifier verifier;
    private final KeyedLimiter<Subject> rates;

    /** Limits the datagrams of nodes that must throttle their traffic to this node. */
    private final KeyedLimiter<Subject> paces = new KeyedLimiter<>(FloodLimits.GOSSIP_RECEIVE);

    private final Subject self;

    DatagramGate(Subject self, Verifier verifier, GossipSettings settings) {
        this.self = self;
        this.verifier = verifier;
        this.rates = new KeyedLimiter<>(settings.receiveRate());
    }

    sealed interface Answer {}

    /**
     * An authenticated message and the node that sent it.
     */
    record Admitted(Subject from, GossipMessage message) implements Answer {}

    record TurnedAway(Refusal cause, String why) implements Answer {}

    Answer admit(View view, IpAddress address, Bytes bytes, Instant now) {
        var from = view.nodeAt(address);
        var grant = from == null ? null : view.grant(from);
        if (from == null || grant == null) {
            return new TurnedAway(Refusal.NOT_A_NODE, "the source address does not belong to a trusted node");
        }
        try {
            var datagram = SignedDatagram.parse(bytes);
            if (!grant.payload().recordKey().equals(datagram.sender())) {
                return new TurnedAway(Refusal.WRONG_KEY, "the signing key does not match the sender's grant");
            }
            boolean paced = isHub(view, self) && RateClass.of(grant.payload()).isPaced();
            if (!rates.tryTake(from, SignedDatagram.cost(bytes.size()), now)
                    || (paced && !paces.tryTake(from, 1, now))) {
                return new TurnedAway(Refusal.RATE, "the sender exceeded its rate limit");
            }
            var message = datagram.message(proven.get(bytes) == null ? verifier : KNOWN);
            if (message == null) {
                return new TurnedAway(Refusal.BAD_SIGNATURE, "the signature is invalid");
            }
            if (bytes.size() <= SHORT) {
                proven.put(bytes, true);
            }
            return new Admitted(from, message);
        } catch (MalformedRecord malformed) {
            return new TurnedAway(Refusal.MALFORMED, String.valueOf(malformed.getMessage()));
        }
    }

    /**
     * Penalizes the sender of an admitted message that exceeded a rate limit, if the sender is at fault. A cloud node then accepts fewer datagrams from that sender.
     */
    void fine(View view, Subject node, GossipMessage message, Predicate<SignedRecord> isLeftOut) {
        List<Bytes> pushed =
                message instanceof GossipMessage.Push(var records) ? records : List.of();
        if (isHub(view, node)
                ? writesTooFast(view, node, pushed, isLeftOut)
                : !onlyPassesOn(view, node, pushed)) {
            paces.penalize(node, FINE);
        }
    }

    /**
     * Returns whether a cloud node pushed records of its own that were not accepted. This is the only reason to penalize a cloud node, because it legitimately compares many records and forwards records whose writers are not yet known here.
     */
    private static boolean writesTooFast(
            View view, Subject hub, List<Bytes> pushed, Predicate<SignedRecord> isLeftOut) {
        var ownLeftOut = isLeftOut.and(record -> hub.equals(writer(view, record)));
        return pushed.stream().anyMatch(each -> is(each, ownLeftOut));
    }

    /**
     * Returns whether all pushed records were written by other known nodes. A node that only forwards records is not responsible for their writers' rates.
     */
    private static boolean onlyPassesOn(View view, Subject node, List<Bytes> pushed) {
        Predicate<SignedRecord> ofAnother =
                record -> {
                    var writer = writer(view, record);
                    return writer != null && !writer.equals(node);
                };
        return !pushed.isEmpty() && pushed.stream().allMatch(each -> is(each, ofAnother));
    }

    private static @Nullable Subject writer(View view, SignedRecord record) {
        return view.writerOf(record.header().writer());
    }

    private static boolean is(Bytes record, Predicate<SignedRecord> such) {
        try {
            return such.test(SignedRecord.parse(record));
        } catch (MalformedRecord garbage) {
            return false;
        }
    }

    private static boolean isHub(View view, Subject node) {
        var grant = view.grant(node);
        return grant != null && grant.payload().isHub();
    }
}
