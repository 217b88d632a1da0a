// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.Subject;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Throttle;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.gossip.Gossip.Send;
import io.selvedge.replication.index.Buckets;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.index.ScopeIndex;
import io.selvedge.replication.index.SlotRecords;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ScopeAcl;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a node's gossip neighbours, selects which of them to poll, and sends their queued records within the per-neighbour and total rate limits.
 */
final class Neighbourhood {
    /**
     * The maximum number of unconfirmed neighbours polled per tick. It is high because, after a network partition, any of the reconnected neighbours may have records that are missing on this side.
     */
    private static final int MET_ASKED = 32;

    private static final int RANDOM_EVERY = 2;

    /**
     * The number of ticks without changes to records or neighbours after which a node is idle.
     */
    static final int RESTS_AFTER = 40;

    /**
     * The factor by which an idle node polls edges less often. A node that receives a change returns to the normal rate.
     */
    static final int RARER = 4;

    private final GossipSettings settings;
    private final RecordSet records;
    private final ReplicatedScopes kept;
    private final TreeMap<Subject, Neighbour> byId = new TreeMap<>();
    private final List<Neighbour> all = new ArrayList<>();
    private final LinkedHashSet<Neighbour> waiting = new LinkedHashSet<>();
    private final LinkedHashSet<Neighbour> stalled = new LinkedHashSet<>();
    private final LinkedHashSet<Neighbour> differing = new LinkedHashSet<>();
    private final LinkedHashSet<Neighbour> uncompared = new LinkedHashSet<>();
    private final Map<Subject, Throttle> toHubs = new HashMap<>();

    /**
     * The response budgets. They outlive disconnections, so that a neighbour cannot reset its budget by reconnecting.
     */
    private final Map<Subject, ResponseBudget> debts = new HashMap<>();

    private final TokenBucket total;
    private Function<Subject, ScopeAcl> clearances = _ -> ScopeAcl.ALL;
    private long clearancesTold;
    private String site = "";
    private RateClass tier = RateClass.EDGE;
    private long newsIn;
    private long lastRevision = -1;

    Neighbourhood(RecordSet records, ReplicatedScopes kept, GossipSettings settings) {
        this.kept = kept;
        this.records = records;
        this.settings = settings;
        this.total = settings.bucketPerTick(settings.totalBytes(), Instant.EPOCH);
    }

    @Nullable Neighbour get(@Nullable Subject id) {
        return id == null ? null : byId.get(id);
    }

    Collection<Neighbour> all() {
        return Collections.unmodifiableList(all);
    }

    /**
     * Returns the site of this node.
     */
    String site() {
        return site;
    }

    /**
     * Returns whether forwarding a record from one cloud node to another should be skipped. Cloud nodes replicate to each other directly, and a cloud agent's rate limit is too low to repeat everything. A connector forwards such records while it has ample budget.
     */
    boolean isEcho(@Nullable Neighbour from, Neighbour to, Instant now) {
        return from != null
                && from.nearness().hub()
                && to.nearness().hub()
                && (tier == RateClass.AGENT
                        || (tier == RateClass.CONNECTOR && !to.affords(SyncPhase.SCOPES, now)));
    }

    /**
     * Updates the set of reachable neighbours and returns those that are new.
     */
    List<Neighbour> meet(Gossip.Neighbours near, GossipEffects turn) {
        var live = near.live();
        site = near.site();
        tier = near.tier();
        newsIn = turn.tick;
        byId.keySet().retainAll(live.keySet());
        debts.entrySet()
                .removeIf(each ->
                        !live.containsKey(each.getKey()) && each.getValue().isForgiven(turn.now));
        var met = new ArrayList<Neighbour>();
        live.forEach((id, nearness) -> {
            var known = byId.get(id);
            if (known == null) {
                known = new Neighbour(id, nearness, settings, toHub(id, nearness), turn.now);
                byId.put(id, known);
                met.add(known);
                uncompared.add(known);
            } else if (!known.nearness().equals(nearness)) {
                known.meet(nearness, toHub(id, nearness));
            }
        });
        all.clear();
        all.addAll(byId.values());
        List.of(waiting, stalled, differing, uncompared)
                .forEach(some -> some.removeIf(each -> byId.get(each.id()) != each));
        return met;
    }

    /**
     * Returns the send limiter for a cloud node, or null for other nodes. The limiter is reused after a reconnection, because the receiver's limit is not reset either.
     */
    private @Nullable Throttle toHub(Subject node, Gossip.Nearness nearness) {
        if (!nearness.hub()) {
            return null;
        }
        return toHubs.computeIfAbsent(
                node, _ -> new Throttle(FloodLimits.GOSSIP_SEND, FloodLimits.PEAK_SEND));
    }

    /**
     * Selects the neighbours to poll in this tick: those that differ or are unconfirmed, plus random ones every {@value #RANDOM_POLL_TICKS} ticks. Unresponsive neighbours are polled with exponential backoff.
     */
    Collection<Neighbour> toAsk(int max, GossipEffects turn) {
        var asked = new LinkedHashSet<Neighbour>();
        firstOf(differing, (max + 1) / 2, asked, turn);
        firstOf(uncompared, MET_ASKED, asked, turn);
        if (revision() != lastRevision || differs()) {
            lastRevision = revision();
            newsIn = turn.tick;
        }
        if (turn.tick % RANDOM_EVERY != 0) {
            return asked;
        }
        boolean rests = turn.tick - newsIn >= RESTS_AFTER && asked.isEmpty();
        int most = Math.max(1, max / 2);
        if (rests && kept.all()) {
            // With many edges, each one is already polled rarely enough.
            drawLots(Math.min(most, Math.ceilDiv(all.size(), RARER)), asked, turn);
            return asked;
        }
        drawLots(most, asked, turn);
        if (rests && turn.tick % (RARER * RANDOM_EVERY) != 0) {
            asked.removeIf(each -> !each.nearness().hub() && !each.owesAnswer());
        }
        return asked;
    }

    private void drawLots(int count, Set<Neighbour> asked, GossipEffects turn) {
        int start = all.isEmpty() ? 0 : turn.random.nextInt(all.size());
        int more = asked.size() + count;
        for (int i = 0; i < all.size() && asked.size() < more; i++) {
            var next = all.get((start + i) % all.size());
            if (next.mayBeAsked(turn.tick)) {
                asked.add(next);
            }
        }
        if (asked.isEmpty() && !all.isEmpty()) {
            asked.add(all.get(start));
        }
    }

    /**
     * Selects the first eligible neighbours in a queue and moves them to its end, so that the next tick polls others.
     */
    private static void firstOf(
            SequencedSet<Neighbour> queue, int max, Set<Neighbour> asked, GossipEffects turn) {
        var first = queue.stream().filter(each -> each.mayBeAsked(turn.tick)).limit(max).toList();
        first.forEach(queue::remove);
        queue.addAll(first);
        asked.addAll(first);
    }

    /**
     * Sets the function that returns the scopes that each node is authorized to read.
     */
    void allow(Function<Subject, ScopeAcl> granted) {
        clearances = granted;
        clearancesTold++;
    }

    ScopeAcl clearance(Neighbour of) {
        return clearances.apply(of.id());
    }

    /**
     * Returns a counter that increases whenever the stored records or the scope ACLs change.
     */
    long revision() {
        return records.revision() + clearancesTold;
    }

    /**
     * Returns whether the neighbour replicates the scope and its grant authorizes it to do so.
     */
    boolean hears(Neighbour neighbour, ScopeIndex index) {
        return neighbour.covers(index.hash()) && clearance(neighbour).covers(index.scope());
    }

    /**
     * Schedules these neighbours to be polled soon, because the records pushed to them may have been lost.
     */
    void confirm(Collection<Neighbour> told) {
        uncompared.addAll(told);
    }

    /**
     * Records whether a comparison found the neighbour's records equal to the local records.
     */
    void compared(Neighbour with, boolean equal) {
        if (equal) {
            uncompared.remove(with);
            differing.remove(with);
        } else {
            differing.add(with);
        }
    }

    boolean differs() {
        return !differing.isEmpty();
    }

    /**
     * Queues a slot for a neighbour that is authorized to receive its scope. Returns false if the queue is full.
     */
    boolean offer(Neighbour to, ScopeIndex index, SlotRecords entry) {
        var urgency = PushQueue.urgency(new RecordType(entry.highest().type()));
        boolean room = to.outbox().offer(index.scope(), entry.slotHash(), urgency);
        if (!room) {
            differing.add(to);
        }
        if (!stalled.contains(to)) {
            waiting.add(to);
        }
        return room;
    }

    /**
     * Queues a slot that the neighbour requested and charges its response budget. Returns false if the queue is full or the budget is exhausted.
     */
    boolean answer(Neighbour to, ScopeIndex index, SlotRecords entry, GossipEffects turn) {
        if (!to.mayBeAnswered(turn.now)) {
            return false;
        }
        int waited = to.outbox().size();
        boolean room = offer(to, index, entry);
        if (to.outbox().size() > waited) {
            to.getsAnswer(entry.bytes());
        }
        return room;
    }

    /**
     * Sizes a neighbour's response budget by the records that it may replicate. The budget applies only if this node replicates all scopes and the neighbour is rate-limited.
     */
    void weigh(Neighbour asking, GossipEffects turn) {
        if (!kept.all() || !asking.nearness().tier().isPaced()) {
            asking.owes(null);
        } else if (asking.takeWeighing(turn.tick)) {
            long heard =
                    asking.holdsAll()
                            ? records.size()
                            : Arrays.stream(asking.announced().range(Buckets.Range.ALL))
                                    .mapToObj(records::index)
                                    .filter(index -> index != null && hears(asking, index))
                                    .mapToLong(ScopeIndex::size)
                                    .sum();
            var debt = debts.computeIfAbsent(asking.id(), _ -> new ResponseBudget());
            debt.share(heard, heard * (records.bytes() / Math.max(1, records.size())));
            asking.owes(debt);
        }
    }

    /**
     * Resumes pushing to the neighbours whose send budget was exhausted.
     */
    void tick() {
        waiting.addAll(stalled);
        stalled.clear();
    }

    /**
     * Sends a message, or drops it and returns false if the send budget is exhausted. A later summary then triggers the message again.
     */
    boolean send(Neighbour to, GossipMessage message, GossipEffects turn) {
        if (!maySend(to, turn)) {
            differing.add(to);
            return false;
        }
        emit(to, message, turn);
        return true;
    }

    /**
     * Sends queued records within the rate limits. Revocations go to all neighbours before any other records.
     */
    void push(GossipEffects turn) {
        if (waiting.isEmpty()) {
            return;
        }
        push(PushQueue.MOST_URGENT, turn);
        push(PushQueue.LEAST_URGENT, turn);
        waiting.removeIf(neighbour -> neighbour.outbox().isEmpty());
        stalled.addAll(waiting);
        waiting.clear();
    }

    private void push(int leastUrgent, GossipEffects turn) {
        waiting.forEach(neighbour -> push(neighbour, leastUrgent, turn));
    }

    private void push(Neighbour to, int leastUrgent, GossipEffects turn) {
        var batch = new ArrayList<Bytes>();
        int room = Datagrams.roomForRecords();
        while (maySend(to, turn)) {
            var next = to.outbox().poll(leastUrgent);
            if (next == null) {
                break;
            }
            for (var record : held(to, next)) {
                if (!batch.isEmpty() && Datagrams.room(record) > room) {
                    emit(to, new GossipMessage.Push(batch), turn);
                    batch.clear();
                    room = Datagrams.roomForRecords();
                }
                batch.add(record.bytes());
                room -= Datagrams.room(record);
            }
        }
        if (!batch.isEmpty()) {
            emit(to, new GossipMessage.Push(batch), turn);
        }
    }

    private List<SignedRecord> held(Neighbour to, PushQueue.Waiting slot) {
        var index = records.index(slot.scope());
        return index == null || !hears(to, index)
                ? List.of()
                : records.records(slot.scope(), slot.slotHash());
    }

    private boolean maySend(Neighbour to, GossipEffects turn) {
        return !total.isEmpty(turn.now) && to.maySend(turn.now);
    }

    private void emit(Neighbour to, GossipMessage message, GossipEffects turn) {
        int bytes = GossipCodec.size(message) + SignedDatagram.OVERHEAD;
        to.spend(SignedDatagram.cost(bytes), tier);
        total.take(bytes);
        turn.sends.add(new Send(to.id(), message));
    }
}
