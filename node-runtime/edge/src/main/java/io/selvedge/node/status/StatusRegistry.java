// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Scope;
import io.selvedge.paths.Health;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Plan;
import io.selvedge.plan.service.EndpointLocality;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import io.selvedge.report.Outbox;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The latest snapshot that each actor has left. Readers never wait for an actor. */
public final class StatusRegistry {
    /**
     * What the fabric actor holds, and whether a cloud node was heard of lately.
     *
     * @param refusals how much of what arrived was not taken in since the actor started, by cause
     */
    public record Fabric(
            @Nullable NodeGrant grant,
            SortedMap<Scope, String> digests,
            boolean inSync,
            boolean cloudHeard,
            SortedMap<Refusal, Long> refusals,
            Gossiped gossiped) {}

    /** The records that are held, and the datagrams that went since the fabric actor started. */
    public record Gossiped(
            long records,
            long recordBytes,
            long sent,
            long sentBytes,
            long received,
            long receivedBytes) {
        public static final Gossiped NOTHING = new Gossiped(0, 0, 0, 0, 0, 0);
    }

    /**
     * What the machine was last brought to, and whether it holds all of it; {@link Faults} say what
     * it failed at.
     *
     * @param plan null before the first
     */
    public record Machine(@Nullable Plan plan, boolean clean) {}

    /** How peers are reached; {@code complete} when every planned peer is. */
    public record Paths(SortedMap<String, PeerPath> peers, boolean complete) {}

    /** Whether packets of pods pass, by the peer's name. */
    public record Tunnels(SortedMap<String, PeerHealth> health) {
        public Tunnels {
            health = Collections.unmodifiableSortedMap(new TreeMap<>(health));
        }

        /**
         * When packets last came back, by the peer's name; those that never did are left out.
         *
         * @param millis now, by the clock that never jumps
         */
        public SortedMap<String, Instant> provenAt(Instant now, long millis) {
            var proven = new TreeMap<String, Instant>();
            health.forEach((peer, known) -> {
                if (known.provenAt() != HealthProbeHistory.Proof.NEVER) {
                    proven.put(peer, now.minusMillis(millis - known.provenAt()));
                }
            });
            return proven;
        }
    }

    /** The fabric addresses of peers that flood, and whose tunnels are slowed for it. */
    public record Slowed(Set<IpAddress> peers) {}

    /** What waits to be acknowledged; {@code failure} says why the disk does not take it. */
    public record Reports(Outbox.@Nullable Status outbox, @Nullable String failure) {}

    /** What is believed, and what it leads to. */
    public record Decided(View view, Plan plan) {
        /** The one node that is known to have pods in a prefix, by its name; else the prefix. */
        public String owner(Cidr prefix) {
            var node = view.podsIn(prefix);
            var grant = node == null ? null : view.grant(node);
            return grant == null ? prefix.toString() : grant.payload().name();
        }
    }

    /**
     * What the service rules were last made of.
     *
     * @param around null where the node has none
     * @param podSource who tells which pods run; empty for nobody
     */
    public record Serving(Services services, @Nullable EndpointLocality around, String podSource) {}

    /** The part of {@link #faults()} that says that this machine is no node any more. */
    public static final String GRANT = "grant";

    private static final Fabric NOTHING =
            new Fabric(null, new TreeMap<>(), false, false, new TreeMap<>(), Gossiped.NOTHING);

    private final FlightRecorder flights = new FlightRecorder(SteadyClock::nowMillis);
    private final FloodDetector talkers = new FloodDetector(this::tierBeforeHub);
    private final Faults faults = new Faults();
    private final Faults notes = new Faults();
    private final Heartbeats heartbeats = new Heartbeats(System::nanoTime);
    private final ChangeTimes changes = new ChangeTimes(() -> health() == Health.CARRIES);
    private final ApplyHistory arrivals = new ApplyHistory();
    private volatile Supplier<@Nullable Long> dropped = () -> null;
    private final ConcurrentSkipListMap<String, Supplier<Backlog>> queues =
            new ConcurrentSkipListMap<>();
    private volatile Reports reports = new Reports(null, null);
    private volatile Slowed slowed = new Slowed(Set.of());
    private volatile DnsServerState naming = new DnsServerState.Off();
    private volatile List<UplinkState> uplinks = List.of();
    private volatile Fabric fabric = NOTHING;
    private volatile Serving serving = new Serving(Services.NONE, null, "");
    private volatile @Nullable Decided decided;
    private volatile Machine machine = new Machine(null, false);
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private volatile Tunnels tunnels = new Tunnels(new TreeMap<>());
    private volatile Paths paths = new Paths(new TreeMap<>(), false);

    public FlightRecorder flights() {
        return flights;
    }

    /** What is wrong now; anybody may say. */
    public Faults faults() {
        return faults;
    }

    /** What people should know, though all carries. */
    public Faults notes() {
        return notes;
    }

    public Serving serving() {
        return serving;
    }

    public void leave(Serving snapshot) {
        serving = snapshot;
    }

    /** The best first. */
    public List<UplinkState> uplinks() {
        return uplinks;
    }

    public void leave(List<UplinkState> snapshot) {
        uplinks = List.copyOf(snapshot);
    }

    public FloodDetector talkers() {
        return talkers;
    }

    private @Nullable RateClass tierBeforeHub(IpAddress sender) {
        var now = decided();
        var node = now == null ? null : now.view().nodeAt(sender);
        if (now == null || node == null) {
            return null;
        }
        var own = now.view().grant(now.plan().self());
        var grant = now.view().grant(node);
        return (own != null && own.payload().isHub() && grant != null)
                ? RateClass.of(grant.payload())
                : null;
    }

    public Slowed slowed() {
        return slowed;
    }

    public void leave(Slowed snapshot) {
        slowed = snapshot;
    }

    public DnsServerState naming() {
        return naming;
    }

    public void leave(DnsServerState snapshot) {
        naming = snapshot;
    }

    /** Whose thread runs. */
    public Heartbeats heartbeats() {
        return heartbeats;
    }

    /** How long news take to have their effect. */
    public ChangeTimes changes() {
        return changes;
    }

    /** When what the authority says had its effect. */
    public ApplyHistory arrivals() {
        return arrivals;
    }

    /**
     * Has a queue asked how full it is whenever somebody wants to know; another takes its place.
     */
    public void watch(String queue, Supplier<Backlog> backlog) {
        queues.put(queue, backlog);
    }

    /** Names who counts the packets that the filter has dropped. */
    public void watchDrops(Supplier<@Nullable Long> packets) {
        dropped = packets;
    }

    public @Nullable Long dropped() {
        return dropped.get();
    }

    /** How full each queue is. */
    public SortedMap<String, Backlog> backlogs() {
        var backlogs = new TreeMap<String, Backlog>();
        queues.forEach((queue, backlog) -> backlogs.put(queue, backlog.get()));
        return backlogs;
    }

    public Fabric fabric() {
        return fabric;
    }

    public void leave(Fabric snapshot) {
        fabric = snapshot;
    }

    /** Null before the fabric's settings are known. */
    public @Nullable Decided decided() {
        return decided;
    }

    public void leave(Decided snapshot) {
        decided = snapshot;
        if (snapshot.plan().ownAddress() == null) {
            faults.say(
                    GRANT,
                    "no authority grants this machine anything any more: its keys were revoked, or its Node was taken out of the manifests; new keys and a new invitation let it join again");
        } else {
            faults.clear(GRANT);
        }
        arrive();
    }

    @SuppressWarnings("ReferenceEquality") // the core keeps its plan until another one differs
    private void arrive() {
        var latest = decided;
        var there = machine;
        if (latest != null && there.clean() && there.plan() == latest.plan()) {
            arrivals.held(latest.view(), latest.plan().self(), System.nanoTime());
        }
    }

    public Machine machine() {
        return machine;
    }

    public void leave(Machine snapshot) {
        machine = snapshot;
        arrive();
        begun.complete(null);
    }

    /** Ends with the first pass over the machine, whatever came of it. */
    public CompletionStage<Void> begun() {
        return begun;
    }

    public Paths paths() {
        return paths;
    }

    public void leave(Paths snapshot) {
        paths = snapshot;
    }

    public Tunnels tunnels() {
        return tunnels;
    }

    public void leave(Tunnels snapshot) {
        tunnels = snapshot;
        if ((changes.isAwaited() || arrivals.isAwaited()) && isOfLatestPlan(snapshot)) {
            long now = System.nanoTime();
            changes.looked(now);
            if (health() == Health.CARRIES) {
                arrivals.carried(now);
            }
        }
    }

    private boolean isOfLatestPlan(Tunnels snapshot) {
        var latest = decided;
        return latest != null
                && latest.plan().peers().size() == snapshot.health().size()
                && latest.plan().peers().values().stream()
                        .allMatch(peer -> snapshot.health().containsKey(peer.name()));
    }

    public Reports reports() {
        return reports;
    }

    public void leave(Reports snapshot) {
        reports = snapshot;
    }

    /**
     * Whether this node's pods reach all that they may: dead when they reach nobody, degraded when
     * anything at all is wrong.
     */
    public Health health() {
        var ways = tunnels.health().values().stream().map(PeerHealth::health).toList();
        var plan = machine.plan();
        if (plan == null
                || (ways.isEmpty() && !(paths.peers().isEmpty() && plan.peers().isEmpty()))) {
            return Health.UNKNOWN;
        }
        if (!ways.isEmpty() && ways.stream().allMatch(Health.DEAD::equals)) {
            return Health.DEAD;
        }
        if (ways.contains(Health.UNKNOWN) && !ways.contains(Health.DEAD)) {
            return Health.UNKNOWN;
        }
        boolean well = machine.clean() && faults.standing().isEmpty();
        return well && ways.stream().allMatch(Health.CARRIES::equals)
                ? Health.CARRIES
                : Health.DEGRADED;
    }
}
