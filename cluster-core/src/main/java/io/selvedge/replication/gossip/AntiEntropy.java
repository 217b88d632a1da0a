// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.Scope;
import io.selvedge.model.Version;
import io.selvedge.replication.index.Buckets;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.index.ScopeHashes;
import io.selvedge.replication.index.ScopeIndex;
import io.selvedge.replication.index.SlotRecords;
import io.selvedge.replication.record.Sha256;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.GossipMessage.Held;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares records with a neighbour to find those that either node lacks. The exchange narrows down from summaries to buckets (for large sets), scope digests and slot listings, and finally transfers records.
 * <p>Each reply depends only on the received message and the current records. Any message may therefore be lost; the next tick restarts the exchange.
 */
final class AntiEntropy {
    /**
     * A scope with more records than this is compared by buckets before its slots are listed.
     */
    private static final int LISTED_MAX = 64;

    /**
     * The maximum number of newly announced scopes whose records are pushed without comparing. A larger number suggests that the neighbour announced them in pieces and already has most of the records.
     */
    private static final int OFFERED_MAX = 16;

    /**
     * The CPU cost of signing a datagram, in units of one index entry examined.
     */
    private static final int SIGNATURE = 100;

    /**
     * The maximum number of exchanges per tick on a node that does not replicate all scopes.
     */
    private static final int EXCHANGES_MAX = 3;

    private final RecordSet records;
    private final ReplicatedScopes kept;
    private final Neighbourhood neighbourhood;
    private final RefusedRecords refused;
    private long exchangesIn = -1;
    private int exchanges;
    private boolean confirmed = true;

    AntiEntropy(
            RecordSet records,
            ReplicatedScopes kept,
            Neighbourhood neighbourhood,
            RefusedRecords refused) {
        this.records = records;
        this.kept = kept;
        this.neighbourhood = neighbourhood;
        this.refused = refused;
    }

    /**
     * Returns whether a neighbour has confirmed matching digests since this node last published, and no neighbour is known to differ.
     */
    boolean agrees() {
        return confirmed && !neighbourhood.differs();
    }

    void learnt() {
        confirmed = false;
    }

    /**
     * Starts an exchange by sending a summary. The work is not charged to the neighbour, because this node initiates it.
     */
    void ask(Neighbour to, GossipEffects turn) {
        summarise(to, digest(to, _ -> {}), turn);
    }

    void summarise(Neighbour to, GossipEffects turn) {
        summarise(to, digest(to), turn);
    }

    private void summarise(Neighbour to, Bytes digest, GossipEffects turn) {
        var summary = new GossipMessage.Summary(kept.digest(), to.known(), digest);
        if (neighbourhood.send(to, summary, turn)) {
            to.opened(turn.tick);
        }
    }

    /**
     * Announces the scopes that this node replicates within a range of scope hashes.
     */
    void announce(Neighbour to, @Nullable Long after, @Nullable Long upTo, GossipEffects turn) {
        var messages =
                kept.all()
                        ? List.<GossipMessage>of(
                                new GossipMessage.Interests(
                                        true, kept.digest(), null, null, Bytes.EMPTY))
                        : Datagrams.interests(kept.hashes(), after, upTo);
        messages.forEach(message -> say(to, message, turn));
    }

    void receive(Neighbour from, GossipMessage.Summary summary, GossipEffects turn) {
        boolean knowsUs = summary.known().equals(kept.digest());
        if (!knowsUs && from.takeTelling(turn.tick)) {
            announce(from, null, null, turn);
        }
        if (!from.known().equals(summary.interests())) {
            if (from.takeAnswer(turn.tick)) {
                summarise(from, turn);
            }
        } else if (knowsUs) {
            boolean affordable = from.affords(SyncPhase.SCOPES, turn.now);
            boolean equal = summary.digest().equals(digest(from));
            compared(from, equal);
            if (equal) {
                neighbourhood.send(from, new GossipMessage.Agreed(summary.digest()), turn);
            } else if (!isTheirTurn(from, summary, turn) && affordable && mayExchange(turn)) {
                sendDigests(from, turn);
            }
        }
    }

    void receive(Neighbour from, GossipMessage.Agreed agreed) {
        from.opened(-1);
        if (agreed.digest().equals(digest(from))) {
            compared(from, true);
        }
    }

    void receive(Neighbour from, GossipMessage.Interests interests, GossipEffects turn) {
        var before = from.known();
        var keptBefore = from.announced();
        from.costs(from.announced().size());
        if (interests.all() && !neighbourhood.clearance(from).all()) {
            turn.refuse(from.id(), Refusal.NOT_GRANTED, "subscription to all scopes");
        } else if (!from.announce(interests)) {
            turn.refuse(from.id(), Refusal.FULL, "the sender announced too many scopes");
        } else if (!from.known().equals(before)
                && from.known().equals(interests.whole())
                && mayExchange(turn)) {
            if (kept.all() && keptBefore.size() > 0) {
                offerNew(from, keptBefore, turn);
            }
            summarise(from, turn);
        }
    }

    /**
     * Pushes the records of newly announced scopes without comparing first. A node that joins a Community subscribes in steps, first to the Community and then to its members, and comparing would add several ticks to each step.
     */
    private void offerNew(Neighbour to, ScopeHashes before, GossipEffects turn) {
        var added =
                Arrays.stream(to.announced().range(Buckets.Range.ALL))
                        .filter(hash -> !before.contains(hash))
                        .toArray();
        if (added.length > OFFERED_MAX) {
            return;
        }
        for (long hash : added) {
            var index = records.index(hash);
            if (index != null && index.size() <= LISTED_MAX && neighbourhood.hears(to, index)) {
                offerAll(to, index, turn);
            }
        }
        neighbourhood.push(turn); // Push first, or the summary would make the neighbour request the
                                  // same records.
    }

    void receive(Neighbour from, GossipMessage.Buckets buckets, GossipEffects turn) {
        var scope = buckets.scope();
        if (!from.affords(scope == null ? SyncPhase.SCOPES : SyncPhase.SLOTS, turn.now)) {
            return;
        }
        if (scope == null) {
            var ours = scopeBuckets(common(from, asked(buckets)), buckets.bits());
            some(
                    differing(buckets, ours),
                    SyncPhase.SCOPES,
                    from,
                    turn,
                    range -> digestsOf(from, range, turn));
        } else if (mayCompare(from, scope, turn)) {
            var index = records.index(scope);
            var ours =
                    index == null
                            ? new long[1 << buckets.bits()]
                            : buckets(from, index, buckets.bits(), asked(buckets));
            some(
                    differing(buckets, ours),
                    SyncPhase.SLOTS,
                    from,
                    turn,
                    range -> sendListing(from, scope, range.slotAfter(), range.slotUpTo(), turn));
        }
    }

    /**
     * Compares at least one item, and more while the neighbour's budget allows. Starts at a random position, because some items may differ permanently.
     */
    private static <T> void some(
            List<T> all, SyncPhase step, Neighbour with, GossipEffects turn, Consumer<T> compare) {
        int first = all.size() > 1 ? turn.random.nextInt(all.size()) : 0;
        for (int i = 0; i < all.size() && (i == 0 || with.affords(step, turn.now)); i++) {
            compare.accept(all.get((first + i) % all.size()));
        }
    }

    void receive(Neighbour from, GossipMessage.Digests digests, GossipEffects turn) {
        var theirs = new java.util.HashMap<Scope, Bytes>();
        digests.scopes().forEach(each -> theirs.put(each.scope(), each.digest()));
        var range = new Buckets.Range(prefix(digests.after()), prefix(digests.upTo()));
        boolean room = true;
        var small = new ArrayList<Scope>();
        var large = new ArrayList<ScopeIndex>();
        for (var index : common(from, range)) {
            var digest = theirs.remove(index.scope());
            if (digest == null) {
                room = room && offerAll(from, index, turn);
            } else if (!digest.equals(index.digest())) {
                if (index.size() <= LISTED_MAX) {
                    small.add(index.scope());
                } else {
                    large.add(index);
                }
            }
        }
        for (var scope : theirs.keySet()) {
            if (mayCompare(from, scope, turn) && records.index(scope) == null) {
                small.add(scope);
            }
        }
        if (from.affords(SyncPhase.SLOTS, turn.now)) {
            some(
                    small,
                    SyncPhase.SLOTS,
                    from,
                    turn,
                    scope -> sendListing(from, scope, null, null, turn));
        }
        if (from.affords(SyncPhase.BUCKETS, turn.now)) {
            some(large, SyncPhase.BUCKETS, from, turn, index -> compareScope(from, index, turn));
        }
    }

    /**
     * Queues all records of a scope for a neighbour. Returns false if the queue or the response budget runs out; a later exchange finds the remaining records.
     */
    private boolean offerAll(Neighbour to, ScopeIndex index, GossipEffects turn) {
        to.costs(index.size());
        return index.entries(null, null).stream()
                .allMatch(entry -> neighbourhood.answer(to, index, entry, turn));
    }

    void receive(Neighbour from, GossipMessage.Listing listing, GossipEffects turn) {
        var scope = listing.scope();
        if (!mayCompare(from, scope, turn)) {
            return;
        }
        var theirs = new TreeMap<Bytes, List<Held>>();
        for (var held : listing.held()) {
            theirs.computeIfAbsent(held.slot(), _ -> new ArrayList<>()).add(held);
        }
        var lacking = new ArrayList<Bytes>();
        var index = records.index(scope);
        for (var entry : entries(from, scope, listing.after(), listing.upTo())) {
            var told = theirs.remove(entry.slotHash());
            var difference = Difference.between(entry, told);
            if (difference.theyLack() && index != null && from.covers(index.hash())) {
                neighbourhood.answer(from, index, entry, turn);
            }
            if (difference.weLack() && told != null) {
                want(from, entry.slotHash(), Difference.highest(told), lacking);
            }
        }
        theirs.forEach((slot, told) -> want(from, slot, Difference.highest(told), lacking));
        if (!lacking.isEmpty()) {
            Datagrams.pulls(scope, lacking).forEach(pull -> say(from, pull, turn));
        }
    }

    void receive(Neighbour from, GossipMessage.Pull pull, GossipEffects turn) {
        from.costs(pull.slots().size());
        var index = records.index(pull.scope());
        if (mayCompare(from, pull.scope(), turn) && index != null && from.covers(index.hash())) {
            for (var slot : pull.slots()) {
                var entry = index.entry(slot);
                if (entry != null) {
                    neighbourhood.answer(from, index, entry, turn);
                }
            }
        }
    }

    /**
     * Returns whether this node replicates the scope and the neighbour is authorized to read it. Otherwise records a rejection.
     */
    private boolean mayCompare(Neighbour with, Scope scope, GossipEffects turn) {
        boolean granted = neighbourhood.clearance(with).covers(scope);
        if (!granted || !kept.covers(scope)) {
            turn.refuse(
                    with.id(),
                    granted ? Refusal.NOT_KEPT_HERE : Refusal.NOT_GRANTED,
                    scope.toString());
            return false;
        }
        return true;
    }

    private void say(Neighbour to, GossipMessage message, GossipEffects turn) {
        if (to.mayBeAnswered(turn.now) && neighbourhood.send(to, message, turn)) {
            to.costs(SIGNATURE);
            to.getsAnswer(0);
        }
    }

    private void want(Neighbour from, Bytes slot, Version version, List<Bytes> lacking) {
        if (!refused.contains(from.id(), slot, version)) {
            lacking.add(slot);
        }
    }

    private void compareScope(Neighbour with, ScopeIndex index, GossipEffects turn) {
        int bits = Buckets.bits(index.size());
        sendBuckets(with, index.scope(), bits, buckets(with, index, bits, Buckets.Range.ALL), turn);
    }

    private void sendDigests(Neighbour to, GossipEffects turn) {
        var common = common(to, Buckets.Range.ALL);
        int bits = Buckets.bits(common.size());
        if (bits == 0) {
            digestsOf(to, Buckets.Range.ALL, turn);
        } else {
            sendBuckets(to, null, bits, scopeBuckets(common, bits), turn);
        }
    }

    private void digestsOf(Neighbour to, Buckets.Range range, GossipEffects turn) {
        some(
                Datagrams.digests(range, common(to, range)),
                SyncPhase.SCOPES,
                to,
                turn,
                message -> say(to, message, turn));
    }

    /**
     * Sends bucket digests starting with a random datagram, so that a small budget does not always cover the same buckets.
     */
    private void sendBuckets(
            Neighbour to, @Nullable Scope scope, int bits, long[] digests, GossipEffects turn) {
        var slices = Datagrams.buckets(scope, bits, digests);
        Collections.rotate(slices, turn.random.nextInt(slices.size()));
        slices.forEach(slice -> say(to, slice, turn));
    }

    private void sendListing(
            Neighbour to,
            Scope scope,
            @Nullable Bytes after,
            @Nullable Bytes upTo,
            GossipEffects turn) {
        var entries = entries(to, scope, after, upTo);
        some(
                Datagrams.listing(scope, after, upTo, entries),
                SyncPhase.SLOTS,
                to,
                turn,
                slice -> say(to, slice, turn));
    }

    private List<SlotRecords> entries(
            Neighbour with, Scope scope, @Nullable Bytes after, @Nullable Bytes upTo) {
        var entries = records.entries(scope, after, upTo);
        with.costs(entries.size());
        return entries;
    }

    private static long[] buckets(Neighbour with, ScopeIndex index, int bits, Buckets.Range range) {
        with.costs(index.size());
        return index.buckets(bits, range);
    }

    /**
     * Returns the range of hashes that the buckets in a message cover.
     */
    private static Buckets.Range asked(GossipMessage.Buckets buckets) {
        int count = buckets.digests().size() / GossipMessage.SHORT_SIZE;
        return Buckets.range(buckets.bits(), buckets.first(), buckets.first() + count);
    }

    private static long[] scopeBuckets(List<ScopeIndex> indexes, int bits) {
        return Buckets.digests(bits, indexes, ScopeIndex::hash, AntiEntropy::digested);
    }

    private static List<Buckets.Range> differing(GossipMessage.Buckets theirs, long[] ours) {
        return Buckets.differing(theirs.bits(), ours, theirs.first(), theirs.digests());
    }

    private static byte[] digested(ScopeIndex index) {
        return Bytes.ofLongs(
                        index.hash(), index.digest().longAt(0), index.digest().longAt(Long.BYTES))
                .toArray();
    }

    /**
     * Returns the digest of the stored records in all scopes that both nodes replicate.
     */
    private Bytes digest(Neighbour with) {
        return digest(with, with::costs);
    }

    private Bytes digest(Neighbour with, IntConsumer costs) {
        return with.digest(
                neighbourhood.revision(),
                kept.digest(),
                () -> {
                    var sum = Digests.sha256();
                    common(with, Buckets.Range.ALL, costs)
                            .forEach(index -> sum.update(digested(index)));
                    return Sha256.shortened(sum);
                });
    }

    /**
     * Returns the indexes of the scopes in a range that both nodes replicate, ordered by scope hash.
     */
    private List<ScopeIndex> common(Neighbour with, Buckets.Range range) {
        return common(with, range, with::costs);
    }

    private List<ScopeIndex> common(Neighbour with, Buckets.Range range, IntConsumer costs) {
        var clearance = neighbourhood.clearance(with);
        if (kept.all() && with.holdsAll() && clearance.all()) {
            var common = records.indexes(range);
            costs.accept(common.size());
            return common;
        }
        var hashes = (kept.all() ? with.announced() : kept.hashes()).range(range);
        costs.accept(hashes.length);
        var common = new ArrayList<ScopeIndex>();
        for (long hash : hashes) {
            var index = with.covers(hash) ? records.index(hash) : null;
            if (index != null && clearance.covers(index.scope())) {
                common.add(index);
            }
        }
        return common;
    }

    private void compared(Neighbour with, boolean equal) {
        if (equal) {
            confirmed = true;
            kept.caughtUp(with::covers);
        }
        neighbourhood.compared(with, equal);
    }

    /**
     * Breaks the tie when both nodes send a summary in the same tick. Returns true if this node should wait for the neighbour to continue the exchange.
     */
    private boolean isTheirTurn(Neighbour with, GossipMessage.Summary summary, GossipEffects turn) {
        return with.isOpen(turn.tick) && digest(with).compareTo(summary.digest()) > 0;
    }

    /**
     * Limits the exchanges per tick, so that an edge does not receive the same records from all its neighbours at once.
     */
    private boolean mayExchange(GossipEffects turn) {
        if (exchangesIn != turn.tick) {
            exchangesIn = turn.tick;
            exchanges = 0;
        }
        return kept.all() || exchanges++ < EXCHANGES_MAX;
    }

    private static @Nullable Long prefix(@Nullable Bytes bound) {
        return bound == null ? null : bound.longAt(0);
    }
}
