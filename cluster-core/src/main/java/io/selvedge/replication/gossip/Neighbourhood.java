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

/** The neighbours, what waits for each, and what may be sent to them now: alone and together. */
final class Neighbourhood {
    /** After a cut, the one who holds what nobody else on this side has may be any of those met. */
    private static final int MET_ASKED = 32;

    private static final int RANDOM_EVERY = 2;

    /** Ticks without news, of records or of neighbours, after which a node rests. */
    static final int RESTS_AFTER = 40;

    /** Then it asks edges so many times more rarely: whoever gets news asks as before. */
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

    /** Also of those who are gone: a new tunnel forgives nothing. */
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

    /** The site of this node. */
    String site() {
        return site;
    }

    /**
     * Whether passing on would be an echo: hubs tell each other, and a cloud agent may send them
     * too little to repeat all that it hears. A connector does while it has plenty left.
     */
    boolean isEcho(@Nullable Neighbour from, Neighbour to, Instant now) {
        return from != null
                && from.nearness().hub()
                && to.nearness().hub()
                && (tier == RateClass.AGENT
                        || (tier == RateClass.CONNECTOR && !to.affords(SyncPhase.SCOPES, now)));
    }

    /** Takes in who can be reached now, and gives those who could not be before. */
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

    /** The same when it is met again: the hub has gone on counting. */
    private @Nullable Throttle toHub(Subject node, Gossip.Nearness nearness) {
        if (!nearness.hub()) {
            return null;
        }
        return toHubs.computeIfAbsent(
                node, _ -> new Throttle(FloodLimits.GOSSIP_SEND, FloodLimits.PEAK_SEND));
    }

    /**
     * Whom to ask in this tick: those known or feared to differ, and every {@value #RANDOM_EVERY}
     * ticks some at random. The silent ones are asked ever more rarely.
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
            // Of many edges it comes round to each seldom enough.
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

    /** Those come to the end of the queue, so that the next tick asks others. */
    private static void firstOf(
            SequencedSet<Neighbour> queue, int max, Set<Neighbour> asked, GossipEffects turn) {
        var first = queue.stream().filter(each -> each.mayBeAsked(turn.tick)).limit(max).toList();
        first.forEach(queue::remove);
        queue.addAll(first);
        asked.addAll(first);
    }

    /** Takes in which scopes nodes may be told of. */
    void allow(Function<Subject, ScopeAcl> granted) {
        clearances = granted;
        clearancesTold++;
    }

    ScopeAcl clearance(Neighbour of) {
        return clearances.apply(of.id());
    }

    /** Grows whenever a neighbour may be told of other scopes, or something else is held. */
    long revision() {
        return records.revision() + clearancesTold;
    }

    /** Whether it keeps the scope, and its grant lets it. */
    boolean hears(Neighbour neighbour, ScopeIndex index) {
        return neighbour.covers(index.hash()) && clearance(neighbour).covers(index.scope());
    }

    /** Has these asked soon: what they were sent may not have arrived. */
    void confirm(Collection<Neighbour> told) {
        uncompared.addAll(told);
    }

    /** Notes whether what it holds was found to be what this node holds. */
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

    /** Puts a slot of a scope that the neighbour hears of in line; false when there is no room. */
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

    /** As {@link #offer}, for what the neighbour has asked for; false also when that is enough. */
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

    /** Where all is kept, has what a paced node asks for counted against its share. */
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

    /** Lets those whose allowance was spent have another try. */
    void tick() {
        waiting.addAll(stalled);
        stalled.clear();
    }

    /** Left out when the allowance is spent: the summary of a later tick leads to it again. */
    boolean send(Neighbour to, GossipMessage message, GossipEffects turn) {
        if (!maySend(to, turn)) {
            differing.add(to);
            return false;
        }
        emit(to, message, turn);
        return true;
    }

    /** Sends what waits, as far as allowances go: what is most urgent first, to whomever. */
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
