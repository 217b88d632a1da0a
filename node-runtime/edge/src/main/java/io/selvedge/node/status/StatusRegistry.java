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

/**
 * Stores the latest status snapshot that each of the node agent's actors has published. Readers never wait for an actor.
 */
public final class StatusRegistry {
    /**
     * The status of record replication: the node's grant, the digests of its records, and whether a cloud node was recently reachable.
     * @param refusals the number of rejected messages since the replication actor started, by cause
     */
    public record Fabric(
            @Nullable NodeGrant grant,
            SortedMap<Scope, String> digests,
            boolean inSync,
            boolean cloudHeard,
            SortedMap<Refusal, Long> refusals,
            Gossiped gossiped) {}

    /**
     * The number and size of the stored records, and the gossip traffic since the replication actor started.
     */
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
     * The plan of the last reconcile pass, and whether it was applied completely. {@link Faults} describe the stages that failed.
     * @param plan the plan, or null before the first pass
     */
    public record Machine(@Nullable Plan plan, boolean clean) {}

    /**
     * The current path to each peer, by peer name. {@code complete} is true if every peer in the plan is reachable.
     */
    public record Paths(SortedMap<String, PeerPath> peers, boolean complete) {}

    /**
     * The health of pod traffic through each tunnel, by peer name.
     */
    public record Tunnels(SortedMap<String, PeerHealth> health) {
        public Tunnels {
            health = Collections.unmodifiableSortedMap(new TreeMap<>(health));
        }

        /**
         * Returns the time of the last successful probe, by peer name. Peers that have never responded are omitted.
         * @param millis the current time of the monotonic clock, in milliseconds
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

    /**
     * The fabric addresses of the peers whose tunnels are throttled because they flood this node.
     */
    public record Slowed(Set<IpAddress> peers) {}

    /**
     * The status of the report outbox. {@code failure} is the error message if the outbox cannot be written to disk.
     */
    public record Reports(Outbox.@Nullable Status outbox, @Nullable String failure) {}

    /**
     * The node's current view and the plan that was computed from it.
     */
    public record Decided(View view, Plan plan) {
        /**
         * Returns the name of the only node that is known to have pods in a prefix, or else the prefix as text.
         */
        public String owner(Cidr prefix) {
            var node = view.podsIn(prefix);
            var grant = node == null ? null : view.grant(node);
            return grant == null ? prefix.toString() : grant.payload().name();
        }
    }

    /**
     * The inputs from which the service rules were last computed.
     * @param around the node's locality data for selecting endpoints, or null if there are no service rules
     * @param podSource the name of the source of the running pods, or empty if there is none
     */
    public record Serving(Services services, @Nullable EndpointLocality around, String podSource) {}

    /**
     * The key in {@link #faults()} for the fault that this host no longer has a grant.
     */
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

    /**
     * Returns the node's active faults, which any component may raise or clear.
     */
    public Faults faults() {
        return faults;
    }

    /**
     * Returns the node's warnings, which users should see but which do not affect the node's health.
     */
    public Faults notes() {
        return notes;
    }

    public Serving serving() {
        return serving;
    }

    public void leave(Serving snapshot) {
        serving = snapshot;
    }

    /**
     * Returns the state of the configured uplinks, in order of preference.
     */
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

    /**
     * Returns the heartbeats of the node agent's components.
     */
    public Heartbeats heartbeats() {
        return heartbeats;
    }

    /**
     * Returns the tracker for the time that changes take to be applied.
     */
    public ChangeTimes changes() {
        return changes;
    }

    /**
     * Returns the history of applied configuration revisions.
     */
    public ApplyHistory arrivals() {
        return arrivals;
    }

    /**
     * Registers a queue whose backlog is read on demand. Replaces an earlier registration with the same name.
     */
    public void watch(String queue, Supplier<Backlog> backlog) {
        queues.put(queue, backlog);
    }

    /**
     * Sets the source of the number of packets that the firewall has dropped.
     */
    public void watchDrops(Supplier<@Nullable Long> packets) {
        dropped = packets;
    }

    public @Nullable Long dropped() {
        return dropped.get();
    }

    /**
     * Returns the current backlog of each registered queue, by name.
     */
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

    /**
     * Returns the current view and plan, or null before the fabric's settings are known.
     */
    public @Nullable Decided decided() {
        return decided;
    }

    public void leave(Decided snapshot) {
        decided = snapshot;
        if (snapshot.plan().ownAddress() == null) {
            faults.say(
                    GRANT,
                    "this host no longer has a grant: its keys were revoked, or its" + " Node was removed from the manifests; to join again, use new" + " keys and a new invitation");
        } else {
            faults.clear(GRANT);
        }
        arrive();
    }

    @SuppressWarnings("ReferenceEquality") // the core returns the same plan instance until the plan
                                           // changes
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

    /**
     * Returns a stage that completes after the first reconcile pass, whether or not the pass succeeded.
     */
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
     * Returns the overall health of the node. The node is down if its pods can reach no peer, and degraded if any tunnel is unhealthy, a fault is active, or the plan is only partly applied.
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
