// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.ratelimit.Quota;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ScopeAcl;
import io.selvedge.replication.trust.Subscriptions;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The gossip protocol that replicates records, as a state machine. It takes inputs, monotonic time and random numbers, maintains the node's records, and returns effects.
 * <p>New records are pushed immediately to a few neighbours that replicate their scope. Periodic summaries detect missing records, digests and listings identify them, and pushes and pulls transfer them. There is no membership protocol: every reachable node is a neighbour.
 * <p>Not thread-safe. The caller must execute effects in order, so that {@link Stored} records are on disk before they are sent. A failed {@link Send} needs no retry, because a later tick repairs the loss.
 */
public final class Gossip {
    /**
     * Limits the neighbours polled per tick by a node that replicates all scopes. The next constant applies to all other nodes.
     */
    private static final int ASKED_BY_HUB = 8;

    private static final int ASKED = 2;

    private final RecordSet records;
    private final Reader reader;
    private final Map<RecordKey, Version> own = new HashMap<>();
    private final ReplicatedScopes kept = new ReplicatedScopes();
    private final Neighbourhood neighbourhood;
    private final RefusedRecords refused;
    private final WriterQuotas quotas;
    private final Admission admission;
    private final EagerPush spread;
    private final AntiEntropy antiEntropy;
    private Predicate<SignedRecord> isDead = _ -> false;
    private long ticks;

    /**
     * An event for the gossip state machine.
     */
    public sealed interface Input {}

    /**
     * Signals that one {@link GossipSettings#tick} interval has elapsed.
     */
    public record Tick() implements Input {}

    /**
     * Delivers an authenticated gossip message from another node.
     */
    public record Received(Subject from, GossipMessage message) implements Input {}

    /**
     * Delivers records from a LAN announcement. The records are signed, but the sender is not authenticated, so only their content is used.
     */
    public record Overheard(Subject about, List<Bytes> records) implements Input {}

    /**
     * Delivers records that were created locally or provided by a trusted source. They are stored regardless of their scope.
     */
    public record Published(Collection<SignedRecord> records) implements Input {}

    /**
     * Sets the nodes that are currently reachable.
     * @param site the site of this node
     * @param rateClass the rate class of this node
     */
    public record Neighbours(String site, RateClass tier, SortedMap<Subject, Nearness> live)
            implements Input {}

    /**
     * The site and rate class of a neighbour.
     */
    public record Nearness(String site, RateClass tier) {
        public boolean hub() {
            return tier.isHub();
        }
    }

    /**
     * Sets the scopes that this node subscribes to.
     */
    public record Subscribed(Subscriptions subscriptions) implements Input {}

    /**
     * Sets the function that returns each writer's quota, or null for an unknown writer. Initially all writers are unknown. Send this input again whenever the function's results change.
     */
    public record Quoted(Function<RecordKey, @Nullable Quota> quotas) implements Input {}

    /**
     * Sets the function that returns the scopes that each node is authorized to read, regardless of the scopes that it announces. Send this input again whenever the function's results change.
     */
    public record Cleared(Function<Subject, ScopeAcl> clearances) implements Input {}

    /**
     * Deletes garbage records and rejects them in the future.
     * @param garbage the stored records to delete
     * @param isGarbage applied to every record that arrives from now on
     */
    public record Buried(Collection<SignedRecord> dead, Predicate<SignedRecord> isDead)
            implements Input {
        public Buried {
            dead = List.copyOf(dead);
        }
    }

    /**
     * An action that the caller of the gossip state machine must perform.
     */
    public sealed interface Effect {}

    /**
     * Newly stored records, which the caller must persist and use for planning before it sends anything.
     */
    public record Stored(List<SignedRecord> records) implements Effect {}

    /**
     * Records that were removed because they are garbage or their scope is no longer replicated.
     */
    public record Dropped(List<SignedRecord> records) implements Effect {}

    /**
     * Signals that records in these scopes were corrupt on disk. They will be fetched again from neighbours.
     */
    public record Lost(Set<Scope> scopes) implements Effect {
        public Lost {
            scopes = Set.copyOf(scopes);
        }
    }

/**
     * A gossip message that the caller must send to a neighbour.
     */
    public record Send(Subject to, GossipMessage message) implements Effect {}

    /**
     * Signals that a message or record from a neighbour was rejected, so that the caller can count it.
     */
    public record Refused(Subject from, Refusal reason, String detail) implements Effect {}

    /**
     * Signals that a record signed with this node's key has a newer or conflicting version. It comes from an earlier incarnation whose disk was lost, or from another node with the same key. The node's next version must be higher.
     */
    public record SelfAhead(RecordKey writer, Version version) implements Effect {}

    /**
     * Parses the bytes of a record. Production code uses {@link SignedRecord#parse}.
     */
    @FunctionalInterface
    public interface Reader {
        SignedRecord read(Bytes record) throws MalformedRecord;
    }

    /**
     * Creates the gossip state of a starting node, which has no neighbours and replicates only the scopes that it has written to.
     * @param own the keys with which this node signs records
     * @param records the records that the node had stored when it stopped; this object takes ownership
     * @param verifier checks the signature of a record
     */
    public Gossip(
            Set<RecordKey> own,
            RecordSet records,
            Predicate<SignedRecord> verifier,
            GossipSettings settings) {
        this(own, records, SignedRecord::parse, verifier, settings);
    }

    /**
     * Creates the gossip state with a custom record parser, so that many nodes in one process can share parsed records.
     */
    public Gossip(
            Set<RecordKey> own,
            RecordSet records,
            Reader reader,
            Predicate<SignedRecord> verifier,
            GossipSettings settings) {
        this.records = records;
        this.reader = reader;
        this.neighbourhood = new Neighbourhood(records, kept, settings);
        this.refused = new RefusedRecords(settings.refusedMax());
        this.quotas = new WriterQuotas(records);
        this.admission = new Admission(records, verifier, quotas, settings.heldBytesMax());
        this.spread = new EagerPush(records, kept, neighbourhood, settings);
        this.antiEntropy = new AntiEntropy(records, kept, neighbourhood, refused);
        own.forEach(key -> this.own.put(key, new Version(0, 0)));
        own.forEach(key -> records.recordsOf(key).forEach(this::noteOwn));
    }

    /**
     * Returns the live set of stored records. Copy it before passing it to another thread.
     */
    public RecordSet records() {
        return records;
    }

    /**
     * Returns whether this node appears to be in sync with its neighbours: none differed in its latest comparison, and at least one has confirmed matching digests since this node last published.
     */
    public boolean agrees() {
        return antiEntropy.agrees();
    }

    /**
     * Returns whether a message from the neighbour arrived within the given duration.
     */
    public boolean isHeardWithin(Duration lately, Subject neighbour, Instant now) {
        var known = neighbourhood.get(neighbour);
        var at = known == null ? null : known.heardAt();
        return at != null && Duration.between(at, now).compareTo(lately) < 0;
    }

/**
     * Processes one input and returns the effects that the caller must execute in order.
     */
    public List<Effect> on(Input input, Instant now, RandomGenerator random) {
        if (input instanceof Tick) {
            ticks++;
        }
        var turn = new GossipEffects(now, ticks, random);
        switch (input) {
            case Tick() -> tick(turn);
            case Received(var from, var message) -> receive(from, message, turn);
            case Overheard(var about, var told) ->
                    told.forEach(bytes -> take(bytes, about, null, turn));
            case Published(var published) -> publish(published, turn);
            case Neighbours near ->
                    neighbourhood.meet(near, turn).forEach(met -> antiEntropy.summarise(met, turn));
            case Subscribed(var wanted) -> subscribe(wanted, turn);
            case Quoted(var quoted) -> {
                quotas.become(quoted);
                refused.reconsider();
            }
            case Cleared(var clearances) -> neighbourhood.allow(clearances);
            case Buried(var dead, var judge) -> {
                isDead = judge;
                dead.stream().filter(records::remove).forEach(turn.dropped::add);
            }
        }
        neighbourhood.push(turn);
        var lost = records.dropUnreadable();
        if (!lost.isEmpty()) {
            turn.others.add(new Lost(lost));
        }
        return turn.effects();
    }

    private void tick(GossipEffects turn) {
        neighbourhood.tick();
        for (var asked : neighbourhood.toAsk(kept.all() ? ASKED_BY_HUB : ASKED, turn)) {
            asked.asked(turn.tick);
            antiEntropy.ask(asked, turn);
        }
    }

    private void publish(Collection<SignedRecord> published, GossipEffects turn) {
        for (var record : published) {
            if (isDead.test(record)) {
                continue; // an authority republishes all its records, including deleted ones
            }
            switch (keep(record, null, turn)) {
                case ACCEPTED, EQUIVOCATION -> antiEntropy.learnt();
                case ALREADY_KNOWN, SUPERSEDED -> {}
            }
        }
    }

    private void subscribe(Subscriptions wanted, GossipEffects turn) {
        var before = kept.digest();
        var hashes = kept.hashes();
        kept.subscribe(wanted, turn.tick);
        if (kept.digest().equals(before)) {
            return;
        }
        refused.reconsider();
        for (var scope : records.scopes()) {
            if (!kept.covers(scope)) {
                turn.dropped.addAll(records.records(scope));
            }
        }
        turn.dropped.forEach(records::remove);
        records.forgetLosses(scope -> !kept.covers(scope));
        var changed = kept.hashes().changedSince(hashes);
        neighbourhood
                .all()
                .forEach(each -> antiEntropy.announce(each, changed.after(), changed.upTo(), turn));
    }

    private void receive(Subject from, GossipMessage message, GossipEffects turn) {
        var neighbour = neighbourhood.get(from);
        if (neighbour != null) {
            neighbour.answered(turn.now);
            neighbourhood.weigh(neighbour, turn);
        }
        if (message instanceof GossipMessage.Push(var pushed)) {
            pushed.forEach(bytes -> take(bytes, from, neighbour, turn));
        } else if (neighbour == null) {
            turn.refuse(from, Refusal.NOT_A_NEIGHBOUR, "the sender is not yet reachable from this node");
        } else if (!neighbour.mayAsk(turn.now)) {
            turn.refuse(from, Refusal.RATE, "the sender exceeded its request budget");
        } else {
            converse(neighbour, message, turn);
        }
    }

    private void converse(Neighbour with, GossipMessage message, GossipEffects turn) {
        switch (message) {
            case GossipMessage.Summary summary -> antiEntropy.receive(with, summary, turn);
            case GossipMessage.Agreed agreed -> antiEntropy.receive(with, agreed);
            case GossipMessage.Interests interests -> antiEntropy.receive(with, interests, turn);
            case GossipMessage.Buckets buckets -> antiEntropy.receive(with, buckets, turn);
            case GossipMessage.Digests digests -> antiEntropy.receive(with, digests, turn);
            case GossipMessage.Listing listing -> antiEntropy.receive(with, listing, turn);
            case GossipMessage.Pull pull -> antiEntropy.receive(with, pull, turn);
            case GossipMessage.Detour _ -> {} // concerns path selection, not replication
            case GossipMessage.Push _ -> throw new AssertionError("push messages are handled by the caller");
        }
    }

    private void take(
            Bytes bytes, Subject from, @Nullable Neighbour neighbour, GossipEffects turn) {
        try {
            var record = reader.read(bytes);
            if (!kept.covers(record.scope()) && !own.containsKey(record.header().writer())) {
                turn.refuse(from, Refusal.NOT_KEPT_HERE, record.toString());
                return;
            }
            switch (records.judge(record)) {
                case ALREADY_KNOWN -> forget(record, neighbour);
                case SUPERSEDED -> answer(record, neighbour, turn);
                case ACCEPTED, EQUIVOCATION -> admit(record, from, neighbour, turn);
            }
        } catch (MalformedRecord malformed) {
            turn.refuse(from, Refusal.MALFORMED, String.valueOf(malformed.getMessage()));
        }
    }

    /**
     * Removes a record from the push queue of the neighbour that just sent it. Conflicting records stay queued, because the neighbour may have only one of the two.
     */
    private void forget(SignedRecord record, @Nullable Neighbour from) {
        var entry = records.entry(record.scope(), record.slotHash());
        if (from != null && entry != null && !entry.isEquivocation()) {
            from.outbox().remove(record);
        }
    }

    private void answer(SignedRecord outweighed, @Nullable Neighbour from, GossipEffects turn) {
        var index = records.index(outweighed.scope());
        var entry = index == null ? null : index.entry(outweighed.slotHash());
        if (from != null && index != null && entry != null && neighbourhood.hears(from, index)) {
            neighbourhood.answer(from, index, entry, turn);
        }
    }

    private void admit(
            SignedRecord record, Subject from, @Nullable Neighbour neighbour, GossipEffects turn) {
        boolean ours = own.containsKey(record.header().writer());
        var refusal = admission.refuses(record, ours, neighbour, isDead, turn.now);
        if (refusal != null) {
            turn.refuse(from, refusal, record.toString());
            if (refusal != Refusal.RATE && neighbour != null) {
                refused.add(from, record, refusal);
            }
            return;
        }
        var highest = own.get(record.header().writer());
        var merged = keep(record, neighbour, turn);
        boolean twin = merged == RecordSet.Merged.EQUIVOCATION;
        if (highest != null && (twin || record.version().compareTo(highest) > 0)) {
            turn.others.add(new SelfAhead(record.header().writer(), record.version()));
        }
    }

    private RecordSet.Merged keep(
            SignedRecord record, @Nullable Neighbour from, GossipEffects turn) {
        var merged = records.merge(record);
        switch (merged) {
            case ACCEPTED, EQUIVOCATION -> {
                noteOwn(record);
                turn.stored.add(record);
                spread.news(record, from, turn);
            }
            case ALREADY_KNOWN, SUPERSEDED -> {}
        }
        return merged;
    }

    private void noteOwn(SignedRecord record) {
        var writer = record.header().writer();
        var highest = own.get(writer);
        if (highest != null) {
            kept.write(record.scope());
            if (record.version().compareTo(highest) > 0) {
                own.put(writer, record.version());
            }
        }
    }
}
