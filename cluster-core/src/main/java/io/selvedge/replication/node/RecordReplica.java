// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.Quota;
import io.selvedge.replication.gossip.Gossip;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.record.Verifier;
import io.selvedge.replication.service.ServiceReader;
import io.selvedge.replication.trust.View;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that stores, replicates and publishes a node's records and derives its trusted view. It takes inputs, the time and random numbers, and returns effects. An actor drives it in production, and the simulator drives it in tests.
 * <p>Not thread-safe. The caller must execute effects in order, so that versions are reserved and records are on disk before they are sent. If an effect fails, discard the replica and create a new one from disk.
 */
public final class RecordReplica {
    /**
     * The interval between a node's LAN announcements, in ticks.
     */
    static final int ANNOUNCE_TICKS = 20;

    /**
     * The maximum number of new or invalid LAN announcements processed per tick. Known records need no signature check and are not counted, so replaying old announcements cannot block LAN discovery.
     */
    static final int OVERHEARD_MAX = 64;

    private static final int SEALED_MAX = 64;

    private final Self self;
    private final Verifier verifier;
    private final Gossip gossip;
    private final DatagramGate gate;
    private final OwnRecords own;
    private final LocalRecordSource said;
    private final DuplicateKeyGuard supersession = new DuplicateKeyGuard();
    private final AuthorityHandover succession;
    private final ServiceReader services = new ServiceReader();
    private final RefusalCounts refusals = new RefusalCounts();
    private final TreeSet<Subject> reached = new TreeSet<>();
    private final TreeSet<Scope> changed = new TreeSet<>();
    private final List<FabricEffect> effects = new ArrayList<>();
    private final BoundedCache<GossipMessage, Bytes> sealed = new BoundedCache<>(SEALED_MAX);

    /**
     * The datagrams signed for the current input, cached because a cloud node pushes the same message to hundreds of peers.
     */
    private final Map<GossipMessage, Bytes> sealedNow = new HashMap<>();

    private Gossip.Neighbours met = new Gossip.Neighbours("", RateClass.EDGE, new TreeMap<>());
    private View view;
    private List<IpAddress> underlay = List.of();
    private boolean mayHaveMoved = true;
    private long ticks;
    private int overheard;
    private boolean handed;

    /**
     * The identity of the local node.
     * @param signer signs with the node's record key
     * @param root the root key, which is the trust anchor of the fabric
     */
    public record Self(Subject subject, Signer signer, RecordKey root) {}

    /**
     * Restores a replica from the records on disk.
     * @param reserved the last {@link FabricEffect.Reserve} of any earlier incarnation, or (1, 0) if there was none
     */
    public RecordReplica(
            Self self,
            RecordSet held,
            Version reserved,
            Verifier verifier,
            GossipSettings settings) {
        this.self = self;
        this.verifier = verifier;
        this.gate = new DatagramGate(self.subject(), verifier, settings);
        this.gossip = new Gossip(Set.of(self.signer().key()), held, this::isGenuine, settings);
        var above = highest(held, reserved);
        this.own =
                new OwnRecords(
                        self.signer(),
                        new OwnVersions(
                                above, upTo -> effects.add(new FabricEffect.Reserve(upTo))));
        this.said = new LocalRecordSource(own, self.subject());
        this.succession = new AuthorityHandover(self.subject(), self.root());
        this.view =
                View.of(
                        held.scopes().stream()
                                .filter(scope -> !scope.isShelf())
                                .flatMap(scope -> held.statements(scope).stream())
                                .toList(),
                        self.root());
    }

    /**
     * Returns the node's current trusted view.
     */
    public View view() {
        return view;
    }

    /**
     * Returns the stored records. The caller must not modify them.
     */
    public RecordSet records() {
        return gossip.records();
    }

    /**
     * Returns whether this node appears to have the same records as its neighbours.
     */
    public boolean agrees() {
        return gossip.agrees();
    }

    /**
     * Returns the number of rejections since startup by reason. Reasons that never occurred are omitted.
     */
    public SortedMap<Refusal, Long> refusals() {
        return refusals.all();
    }

    /**
     * Returns whether a message from the neighbour arrived within the given duration.
     */
    public boolean isHeardWithin(Duration lately, Subject neighbour, Instant now) {
        return gossip.isHeardWithin(lately, neighbour, now);
    }

    /**
     * Evicts record bodies from the heap. Call this after all effects have been executed, when all records are on disk.
     */
    public void settle() {
        gossip.records().settle();
    }

    /**
     * Merges the records received during enrollment and computes the initial view. Must be called before any input is processed.
     */
    public List<FabricEffect> start(
            Collection<SignedRecord> enrolment, Instant now, RandomGenerator random) {
        gossip(new Gossip.Subscribed(view.subscriptions(self.subject())), now, random);
        gossip(new Gossip.Buried(DeadRecords.all(records(), view), this::isDead), now, random);
        publish(enrolment, now, random);
        believe(now, random);
        return taken();
    }

/**
     * Processes one input and returns the effects that the caller must execute in order.
     */
    public List<FabricEffect> on(FabricInput input, Instant now, RandomGenerator random) {
        switch (input) {
            case FabricInput.Tick _ -> tick(now, random);
            case FabricInput.Datagram(var from, var bytes) -> receive(from, bytes, now, random);
            case FabricInput.Detoured(var peer) -> send(peer, new GossipMessage.Detour());
            case FabricInput.Overrun(var datagrams) -> refusals.add(Refusal.OVERRUN, datagrams);
            case FabricInput.Overheard(var announcement) -> overhear(announcement, now, random);
            case FabricInput.Reached(var peers) -> {
                reached.clear();
                reached.addAll(peers);
                meet(now, random);
            }
            case FabricInput.Sighted(var peers) ->
                    write(said.observations(view, records(), peers), now, random);
            case FabricInput.Underlay(var addresses) -> {
                if (!addresses.equals(underlay)) {
                    underlay = addresses;
                    mayHaveMoved = true;
                }
                writeOwn(now, random);
            }
            case FabricInput.Published(var records) -> publish(records, now, random);
            case FabricInput.Said(var payload) -> {
                said.say(payload);
                mayHaveMoved = true;
                writeOwn(now, random);
            }
        }
        if (!changed.isEmpty()) {
            believe(now, random);
        }
        // Services are not read in start(), because that would delay tunnel setup.
        var served = services.read(records(), view.trust());
        if (served != null) {
            effects.add(new FabricEffect.Serve(served));
        }
        return taken();
    }

    /**
     * Merges records from a trusted source. Revocations of an authority are not deferred, because the source is responsible for providing the successor's records.
     */
    private void publish(Collection<SignedRecord> records, Instant now, RandomGenerator random) {
        handed = true;
        gossip(new Gossip.Published(records), now, random);
        handed = false;
    }

    private void tick(Instant now, RandomGenerator random) {
        ticks++;
        overheard = 0;
        if (succession.tick(!reached.isEmpty())) {
            gossip(new Gossip.Quoted(this::quota), now, random);
        }
        gossip(new Gossip.Tick(), now, random);
        switch (supersession.tick()) {
            case DuplicateKeyGuard.Wait _ -> {}
            case DuplicateKeyGuard.GoAbove(var seen) ->
                    gossip(new Gossip.Published(own.supersede(records(), seen)), now, random);
            case DuplicateKeyGuard.FallSilent(var seen) ->
                    effects.add(new FabricEffect.DuplicateIdentity(seen));
        }
        writeOwn(now, random);
        if (ticks % ANNOUNCE_TICKS == 1) {
            announce();
        }
    }

    private void receive(IpAddress from, Bytes bytes, Instant now, RandomGenerator random) {
        switch (gate.admit(view, from, bytes, now)) {
            case DatagramGate.TurnedAway(var cause, var why) -> refuse(from.toString(), cause, why);
            case DatagramGate.Admitted(var node, GossipMessage.Detour _) ->
                    effects.add(new FabricEffect.DetourHeard(node));
            case DatagramGate.Admitted(var node, var message) -> {
                gossip(new Gossip.Received(node, message), now, random);
                if (effects.stream()
                        .anyMatch(each ->
                                each instanceof FabricEffect.Refused(_, var cause, _)
                                        && cause == Refusal.RATE)) {
                    gate.fine(view, node, message, this::isNews);
                }
            }
        }
    }

    private void overhear(Bytes announcement, Instant now, RandomGenerator random) {
        switch (Announcement.read(announcement)) {
            case Announcement.Unusable(var why) -> {
                if (mayOverhear()) {
                    refuse("lan", Refusal.MALFORMED, why);
                }
            }
            case Announcement.Heard(var node, _) when node.equals(self.subject()) -> {}
            case Announcement.Heard(var node, var records) -> {
                var news = records.stream().filter(this::isNews).map(SignedRecord::bytes).toList();
                if (!news.isEmpty() && mayOverhear()) {
                    gossip(new Gossip.Overheard(node, news), now, random);
                }
            }
        }
    }

    private boolean mayOverhear() {
        boolean may = ++overheard <= OVERHEARD_MAX;
        if (!may) {
            refusals.add(Refusal.RATE, 1); // emit no effect, so that a flood does not fill the log
        }
        return may;
    }

    private boolean isNews(SignedRecord record) {
        return switch (records().judge(record)) {
            case ACCEPTED, EQUIVOCATION -> true;
            case ALREADY_KNOWN, SUPERSEDED -> false;
        };
    }

    /**
     * Updates the gossip neighbours if reachability or a grant has changed.
     */
    private void meet(Instant now, RandomGenerator random) {
        var near = new TreeMap<Subject, Gossip.Nearness>();
        reached.forEach(peer -> near.put(peer, nearness(peer)));
        var own = nearness(self.subject());
        if (!near.equals(met.live()) || own.tier() != met.tier()) {
            met = new Gossip.Neighbours(own.site(), own.tier(), near);
            gossip(met, now, random);
        }
    }

    private Gossip.Nearness nearness(Subject node) {
        var grant = view.grant(node);
        return grant == null
                ? new Gossip.Nearness("", RateClass.EDGE)
                : new Gossip.Nearness(grant.payload().site(), RateClass.of(grant.payload()));
    }

    /**
     * Publishes the node's own records if they may have changed.
     */
    private void writeOwn(Instant now, RandomGenerator random) {
        if (!mayHaveMoved) {
            return;
        }
        mayHaveMoved = false;
        if (view.isRevoked(self.signer().key())
                || view.deaths(new Scope.OfNode(self.subject())).gone()) {
            return; // no node would accept the records
        }
        write(said.words(records()), now, random);
        if (write(said.endpoint(view, records(), underlay), now, random)) {
            announce();
        }
    }

    private boolean write(List<SignedRecord> records, Instant now, RandomGenerator random) {
        if (records.isEmpty() || supersession.isSilent()) {
            return false;
        }
        gossip(new Gossip.Published(records), now, random);
        return true;
    }

    /**
     * Passes an input to gossip, translates the resulting effects, and tracks the scopes that changed.
     */
    private void gossip(Gossip.Input input, Instant now, RandomGenerator random) {
        for (var effect : gossip.on(input, now, random)) {
            switch (effect) {
                case Gossip.Stored(var records) -> {
                    effects.add(new FabricEffect.Store(records));
                    records.forEach(this::note);
                }
                case Gossip.Dropped(var records) -> {
                    effects.add(new FabricEffect.Forget(records));
                    records.forEach(this::note);
                }
                case Gossip.Lost _ -> mayHaveMoved = true; // the node's own endpoint may be among the
                                                           // lost records
                case Gossip.Send(var to, var message) -> send(to, message);
                case Gossip.Refused(var from, var cause, var detail) ->
                        refuse(from.toString(), cause, detail);
                case Gossip.SelfAhead(_, var version) -> {
                    own.raiseAbove(version); // records signed in the meantime must not reuse a
                                             // version
                    supersession.seen(version);
                }
            }
        }
    }

    private void note(SignedRecord record) {
        if (record.scope().isShelf()) {
            services.note(record);
        } else {
            changed.add(record.scope());
        }
    }

    private void refuse(String from, Refusal cause, String detail) {
        refusals.add(cause, 1);
        effects.add(new FabricEffect.Refused(from, cause, detail));
    }

    private void send(Subject to, GossipMessage message) {
        var grant = view.grant(to);
        if (grant != null) {
            effects.add(new FabricEffect.Send(grant.payload().fabricAddress(), sealed(message)));
        }
    }

    /**
     * Returns the signed datagram for a message, cached if possible. An idle node repeats the same messages, and signing takes about 1 ms on an edge.
     */
    private Bytes sealed(GossipMessage message) {
        return switch (message) {
            case GossipMessage.Summary _, GossipMessage.Agreed _, GossipMessage.Detour _ ->
                    sealed.get(message, said -> SignedDatagram.seal(self.signer(), said));
            default ->
                    sealedNow.computeIfAbsent(
                            message, said -> SignedDatagram.seal(self.signer(), said));
        };
    }

    private void announce() {
        var announcement =
                Announcement.of(records().records(new Scope.OfNode(self.subject())), view);
        if (announcement != null) {
            effects.add(new FabricEffect.Announce(announcement));
        }
    }

    /**
     * Recomputes the view from the changed scopes, then updates subscriptions, quotas and ACLs, and deletes garbage records.
     */
    private void believe(Instant now, RandomGenerator random) {
        while (!changed.isEmpty()) {
            var before = view;
            var held = new TreeMap<Scope, List<DecodedRecord>>();
            changed.forEach(scope -> held.put(scope, statements(scope)));
            changed.clear();
            view = view.update(held);
            mayHaveMoved = true;
            gossip(new Gossip.Subscribed(view.subscriptions(self.subject())), now, random);
            var dead = DeadRecords.since(before, held.keySet(), records(), view);
            if (!dead.isEmpty()) {
                gossip(new Gossip.Buried(dead, this::isDead), now, random);
            }
        }
        gossip(new Gossip.Quoted(this::quota), now, random);
        gossip(new Gossip.Cleared(view::clearance), now, random);
        meet(now, random);
        effects.add(new FabricEffect.Believe(view));
    }

    /**
     * Returns the decoded records of a scope, including previously read records that became corrupt on disk and are not yet repaired.
     */
    private List<DecodedRecord> statements(Scope scope) {
        var statements = new ArrayList<>(records().statements(scope));
        var lost = records().losses(scope);
        if (!lost.isEmpty()) {
            view.held(scope).stream()
                    .filter(said ->
                            said.header()
                                            .version()
                                            .equals(lost.get(Sha256.of(said.header().slot())))
                                    && !statements.contains(said))
                    .forEach(statements::add);
        }
        return statements;
    }

    private @Nullable Quota quota(RecordKey writer) {
        if (writer.equals(self.root()) || view.isAuthority(writer)) {
            return Quota.AUTHORITY;
        }
        var node = view.writerOf(writer);
        var grant = node == null ? null : view.grant(node);
        if (grant == null) {
            return null;
        }
        int nodes = view.grants().size();
        return switch (RateClass.of(grant.payload())) {
            case EDGE, AGENT -> Quota.NODE;
            case CONNECTOR ->
                    nearness(self.subject()).hub() ? Quota.betweenHubs(nodes) : Quota.ofHub(nodes);
            case AUTHORITY -> Quota.ofHub(nodes);
        };
    }

    /**
     * Returns whether a record is garbage or is a revocation that must be deferred.
     */
    private boolean isDead(SignedRecord record) {
        return view.isDead(record) || (!handed && succession.isAwaited(record, view, reached));
    }

    private boolean isGenuine(SignedRecord record) {
        return verifier.verify(record);
    }

    private List<FabricEffect> taken() {
        var taken = List.copyOf(effects);
        effects.clear();
        sealedNow.clear();
        return taken;
    }

    /**
     * Returns the higher of the reserved version and the highest stored version, in case the reservation on disk is out of date.
     */
    private Version highest(RecordSet held, Version reserved) {
        var known = held.highestOf(self.signer().key());
        return known == null || known.compareTo(reserved) < 0 ? reserved : known;
    }
}
