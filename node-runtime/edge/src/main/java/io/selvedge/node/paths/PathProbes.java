// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PathDecision;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.select.PathSelector;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the path probes and IKE probes that {@link PathSelector} requests, and passes the results
 * back to it. Used only by the thread of the owning {@link PathController}.
 */
final class PathProbes implements AutoCloseable {
    /**
     * The number of IKE probes sent to each endpoint per second, so that a reply arrives soon even
     * on a lossy link.
     */
    private static final int IKE_PROBES_PER_TICK = 2;

    private final PathController.Dependencies deps;
    private final PathSelector logic;
    private final ProbeLog log;
    private final LongSupplier millis;
    private final Consumer<BooleanSupplier> mailbox;
    private final IkeProber ikeProber;
    private @Nullable Plan plan;
    private @Nullable Prober relayProber;
    private @Nullable Prober directProber;
    private @Nullable Prober connectorProber;

    /** The probers for the tunnels to remote edges, by the pod gateway address that they use. */
    private final Map<IpAddress, Prober> remoteEdgeProbers = new HashMap<>();

    private SortedSet<IkeEndpoint> ikeProbeTargets = new TreeSet<>();
    private SortedSet<IpAddress> unresponsive = new TreeSet<>();
    private SortedSet<IpAddress> probedPeers = new TreeSet<>();
    private int repliesThisTick;
    private long tickedAt;
    private boolean wasFast;

    PathProbes(
            PathController.Dependencies deps,
            PathSelector logic,
            ProbeLog log,
            LongSupplier millis,
            Consumer<BooleanSupplier> mailbox) {
        this.deps = deps;
        this.logic = logic;
        this.log = log;
        this.millis = millis;
        this.mailbox = mailbox;
        this.ikeProber =
                deps.ikeProbers().open(endpoint -> mailbox.accept(() -> answered(endpoint)));
    }

    void setPlan(Plan next) {
        plan = next;
        updateTargets(next);
    }

    /** Probes the direct paths to the given peers immediately at the fast rate. */
    void probeNow(SortedSet<IpAddress> peers) {
        if (directProber != null && !peers.isEmpty()) {
            directProber.probeFast(peers);
        }
    }

    /** Sends the next round of IKE probes. Must be called once per second unless idle. */
    void tick() {
        wasFast = isFast();
        tickedAt = millis.getAsLong();
        repliesThisTick = 0;
        ikeProbeTargets.forEach(this::sendIkeProbes);
    }

    boolean isComparing() {
        return connectorProber != null;
    }

    /** Returns whether no peer is suspect and no prober runs at the fast rate. */
    boolean isIdle() {
        return unresponsive.isEmpty() && ikeProbeTargets.isEmpty() && !wasFast && !isFast();
    }

    /** Returns whether more than one reply per path and second has arrived since the last tick. */
    private boolean isFast() {
        long seconds = Math.max(1, Math.ceilDiv(millis.getAsLong() - tickedAt, 1_000));
        return repliesThisTick > 0 && repliesThisTick > seconds * logic.paths().size();
    }

    @Override
    public void close() {
        ikeProber.close();
        remoteEdgeProbers.values().forEach(Prober::close);
        Stream.of(relayProber, directProber, connectorProber)
                .filter(Objects::nonNull)
                .forEach(Prober::close);
    }

    /**
     * Starts and stops probes according to the latest path selection decision. An unresponsive peer
     * is probed both through its tunnel and outside it with IKE probes.
     */
    void applyDecision(PathDecision decision, Plan current) {
        decision.ikeProbeTargets().stream()
                .filter(endpoint -> !ikeProbeTargets.contains(endpoint))
                .forEach(this::sendIkeProbes);
        ikeProbeTargets = decision.ikeProbeTargets();
        var own = current.ownAddress();
        if (connectorProber == null && own != null && !decision.monitoredConnectors().isEmpty()) {
            connectorProber = deps.connectorProbers().open(own, 0, new ConnectorListener());
        }
        if (connectorProber != null) {
            connectorProber.watch(decision.monitoredConnectors(), decision.monitoredConnectors());
        }
        if (!unresponsive.equals(decision.unresponsive())
                || !probedPeers.equals(decision.probedPeers())) {
            unresponsive = decision.unresponsive();
            probedPeers = decision.probedPeers();
            updateTargets(current);
        }
        probeNow(decision.unanswered());
    }

    /**
     * Updates the addresses that are probed to choose between direct paths and the relay. The relay
     * is probed only while a direct path is suspect or the relay itself is unresponsive.
     */
    private void updateTargets(Plan next) {
        var source = next.ownAddress();
        if (source == null
                || (deps.direct() == null && relayProber == null && unresponsive.isEmpty())) {
            return;
        }
        if (relayProber == null || directProber == null) {
            relayProber = deps.probers().open(source, 0, new PathListener());
            directProber = deps.probers().open(source, IpResource.PROBE_TOS, new PathListener());
        }
        var peers = addresses(next, Daemon.DIRECT);
        directProber.watch(peers, intersection(peers, probedPeers));
        var relays = addresses(next, Daemon.RELAY);
        var suspects = intersection(relays, unresponsive);
        watchRemoteEdges(next);
        relayProber.watch(
                peers.isEmpty() && remoteEdgeProbers.isEmpty() ? suspects : relays, suspects);
    }

    private void watchRemoteEdges(Plan next) {
        var bySource = new TreeMap<IpAddress, SortedSet<IpAddress>>();
        for (var edge : next.clusterPaths().edges().values()) {
            var route = edge.probedRoute();
            if (route != null) {
                bySource.computeIfAbsent(route.source(), _ -> new TreeSet<>()).add(edge.address());
            }
        }
        remoteEdgeProbers.forEach((source, prober) -> {
            if (!bySource.containsKey(source)) {
                prober.close();
            }
        });
        remoteEdgeProbers.keySet().retainAll(bySource.keySet());
        bySource.forEach((source, edges) ->
                remoteEdgeProbers
                        .computeIfAbsent(
                                source,
                                _ ->
                                        deps.probers()
                                                .open(
                                                        source,
                                                        IpResource.PROBE_TOS,
                                                        new PathListener()))
                        .watch(edges, intersection(edges, probedPeers)));
    }

    private void sendIkeProbes(IkeEndpoint endpoint) {
        for (int i = 0; i < IKE_PROBES_PER_TICK; i++) {
            ikeProber.probe(endpoint);
        }
    }

    /**
     * Records an IKE probe reply. Returns false because the reply can wait for the next regular
     * reconciliation.
     */
    private boolean answered(IkeEndpoint endpoint) {
        logic.onIkeProbeReply(endpoint, millis.getAsLong());
        return false;
    }

    /** Records a path probe reply and returns whether it may change a path. */
    private boolean answered(IpAddress address, long roundTrip) {
        long now = millis.getAsLong();
        repliesThisTick++;
        log.answered(address, roundTrip, now);
        return plan != null && logic.mayChangePath(plan, address, now);
    }

    private static SortedSet<IpAddress> intersection(
            SortedSet<IpAddress> addresses, SortedSet<IpAddress> chosen) {
        var intersection = new TreeSet<>(addresses);
        intersection.retainAll(chosen);
        return intersection;
    }

    private static SortedSet<IpAddress> addresses(Plan plan, Daemon daemon) {
        return plan.peers().values().stream()
                .filter(peer -> peer.daemon() == daemon && !peer.isRemoteEdge())
                .map(PeerPlan::address)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Receives the results of the probes that compare direct paths with the relay. */
    private final class PathListener implements IcmpProber.Listener {
        @Override
        public void answered(IpAddress address) {
            answered(address, 0);
        }

        @Override
        public void answered(IpAddress address, double roundTrip) {
            mailbox.accept(() -> PathProbes.this.answered(address, (long) roundTrip));
        }

        @Override
        public void missed(IpAddress address) {
            mailbox.accept(() -> {
                log.timedOut(address);
                return false;
            });
        }
    }

    /** Receives the results of the probes that compare connectors with each other. */
    private final class ConnectorListener implements IcmpProber.Listener {
        @Override
        public void answered(IpAddress connector) {
            mailbox.accept(() -> logic.onConnectorReply(connector, millis.getAsLong()));
        }

        @Override
        public void missed(IpAddress connector) {
            mailbox.accept(() -> {
                logic.onConnectorTimeout(connector, millis.getAsLong());
                return false;
            });
        }
    }
}
