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
 * Lets in datagrams that a believed node sent, from its own fabric address and with its own key. A
 * stranger's costs a look at who claims to have sent it, and no signature; nor does that of a node
 * that floods.
 */
final class DatagramGate {
    private static final int PROVEN_MAX = 1_024;

    /** Longer ones carry news, and do not come again. */
    private static final int SHORT = 512;

    /** What a datagram counts more that was proven and read, only to be one too many. */
    private static final int FINE = 5;

    /** For bytes that were proven before. */
    private static final Verifier KNOWN = (_, _, _) -> true;

    /**
     * Datagrams that were proven. Neighbours that agree tell each other the same bytes again and
     * again, and a signature takes an edge a millisecond.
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

    /** A message proven to come from a node. */
    record Admitted(Subject from, GossipMessage message) implements Answer {}

    record TurnedAway(Refusal cause, String why) implements Answer {}

    Answer admit(View view, IpAddress address, Bytes bytes, Instant now) {
        var from = view.nodeAt(address);
        var grant = from == null ? null : view.grant(from);
        if (from == null || grant == null) {
            return new TurnedAway(Refusal.NOT_A_NODE, "no node has this address");
        }
        try {
            var datagram = SignedDatagram.parse(bytes);
            if (!grant.payload().recordKey().equals(datagram.sender())) {
                return new TurnedAway(Refusal.WRONG_KEY, "not signed with the key of its grant");
            }
            boolean paced = isHub(view, self) && RateClass.of(grant.payload()).isPaced();
            if (!rates.tryTake(from, SignedDatagram.cost(bytes.size()), now)
                    || (paced && !paces.tryTake(from, 1, now))) {
                return new TurnedAway(Refusal.RATE, "its sender sends too much");
            }
            var message = datagram.message(proven.get(bytes) == null ? verifier : KNOWN);
            if (message == null) {
                return new TurnedAway(Refusal.BAD_SIGNATURE, "its signature does not hold");
            }
            if (bytes.size() <= SHORT) {
                proven.put(bytes, true);
            }
            return new Admitted(from, message);
        } catch (MalformedRecord malformed) {
            return new TurnedAway(Refusal.MALFORMED, String.valueOf(malformed.getMessage()));
        }
    }

    /** What it let in of a node went beyond some rate: a hub hears less of one that is to blame. */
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
     * A hub's only fault: it has much to compare, and passes on what has no known writer here yet.
     */
    private static boolean writesTooFast(
            View view, Subject hub, List<Bytes> pushed, Predicate<SignedRecord> isLeftOut) {
        var ownLeftOut = isLeftOut.and(record -> hub.equals(writer(view, record)));
        return pushed.stream().anyMatch(each -> is(each, ownLeftOut));
    }

    /** Who passes another node's record on is not to blame for how fast that one writes. */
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
