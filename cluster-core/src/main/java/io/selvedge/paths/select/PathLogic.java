// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.NatTraversalActions;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PathDecision;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.Way;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.liveness.ProbeSchedule;
import io.selvedge.paths.liveness.StaleSaDetector;
import io.selvedge.paths.nat.HolePuncher;
import io.selvedge.paths.nat.NatDiscovery;
import io.selvedge.paths.nat.TcpFallback;
import io.selvedge.paths.nat.WorkerFallback;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.paths.select.PathStateMachine.State;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.IpResource.PathRoute;
import io.selvedge.plan.IpResource.ProbeRoute;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Planned;
import io.selvedge.plan.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the path from one node to each of its peers and decides which IKE SAs to initiate or delete.
 * <p>A direct path is used only after probes through it are answered, because only then is the tunnel known to be installed at both ends. The path is abandoned when it stops responding while the relay still responds. When the planned connection to a peer changes, traffic stays on the old SA until probes verify the new SA. If the two ends have different plans and no relay is available, the traffic common to both plans still passes, including the records that bring the plans into agreement.
 * <p>Each step evaluates the full observed state, so a lost action is requested again. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class PathLogic {
    /**
     * The number of replies that a direct tunnel may miss before each reply from the relay triggers a new step.
     */
    static final int LATE = 2;

    private final ProbeLog probes;
    private final StaleSaDetector silent = new StaleSaDetector();
    private final ProbeSchedule asking = new ProbeSchedule();
    private final Relays relays = new Relays();
    private final EdgeRelays edges;
    private final NatDiscovery mappings = new NatDiscovery();
    private final HolePuncher holes = new HolePuncher();
    private final TcpFallback udp = new TcpFallback();
    private final WorkerFallback workers = new WorkerFallback();
    private final SaReconciler tunnels = new SaReconciler(silent);
    private final Map<String, PathStateMachine> machines = new HashMap<>();

    /**
     * For each peer, the id of the IKE SA that probes were using when the reply count was last reset.
     */
    private final Map<String, Long> probed = new HashMap<>();

    private final SortedMap<String, PeerPath> paths = new TreeMap<>();

    /**
     * The path MTU to each peer that has a reduced MTU, by fabric address.
     */
    private final Map<IpAddress, Integer> limits = new HashMap<>();

    public PathLogic(ProbeLog probes) {
        this.probes = probes;
        this.edges = new EdgeRelays(probes);
    }

    /**
     * Computes the routes and actions that are needed now, given the plan and the observed state.
     */
    public PathDecision step(Plan plan, ObservedPaths observed, long now) {
        var actions = new ArrayList<PathAction>();
        silent.step(plan, observed, now);
        var unanswering = silent.peers();
        relays.step(plan, observed, unanswering, now, actions);
        var left = new TreeMap<String, String>();
        var carrying = new HashSet<String>();
        var routes = routes(plan, observed, now, left, carrying);
        var asked = asking.step(plan, observed, carrying, now);
        edges.step(plan, observed, carrying, now, actions);
        var edge = relays.isStranded() ? edges.takeOver(plan, observed, asked, now, actions) : null;
        var byEdge = relayByEdge(edge, plan, observed, routes);
        var punches = holes.step(plan, observed, isRelayUp(), now, actions);
        actions.addAll(
                tunnels.step(
                        plan,
                        observed,
                        peer -> hasSucceeded(peer, observed, now),
                        peer -> holes.rests(peer, now) || (edge != null && edges.rests(peer, now)),
                        now));
        notePaths(plan, observed, carrying, byEdge, now);

        var pastWorkers = workers.step(relays.connectors(), observed, unanswering, now);
        var blocked = udp.step(relays.connectors(), observed, unanswering, now);
        blocked.removeAll(workers.answering());
        var knocks = silent.knocks();
        knocks.addAll(udp.targets());
        knocks.addAll(workers.targets());
        var errands =
                new NatTraversalActions(
                        punches,
                        mappings.step(plan, observed, unanswering, now),
                        NatDiscovery.askers(plan, observed),
                        udp.doors(),
                        udp.uplinks(),
                        tcpPort(plan));
        var said =
                Stream.<Payload>concat(
                                Stream.ofNullable(relays.failover().held()),
                                Stream.ofNullable(mappings.mapping()))
                        .toList();
        return new PathDecision(
                routes,
                left,
                actions,
                knocks,
                unanswering,
                asked,
                asking.unanswered(),
                tunnels.isDoubtful(),
                relays.failover().watched(),
                errands,
                said,
                blocked,
                pastWorkers,
                relays.isSettled()
                        && edges.isSettled()
                        && mappings.isSettled()
                        && holes.isSettled());
    }

    private SortedMap<String, Planned<IpResource>> routes(
            Plan plan,
            ObservedPaths observed,
            long now,
            Map<String, String> left,
            Set<String> carrying) {
        var routes = new TreeMap<String, Planned<IpResource>>();
        var connector = relays.connector();
        for (var peer : plan.peers().values()) {
            var tunnels = PeerSas.with(peer, observed);
            boolean stands = tunnels.stand();
            var into = tunnels.into(routesTo(peer), peer.address(), plan.ownAddress());
            if (peer.daemon() == Daemon.DIRECT) {
                var carried = carried(plan, peer, observed, now, left);
                if (!carried.isEmpty()
                        && (carried.size() == peer.routes().size() || !isRelayUp())) {
                    carrying.add(peer.name());
                }
                lay(carried, "the direct path responds to probes", peer, routes);
            } else if (stands && (connector == null || connector.peer().equals(peer.peer()))) {
                lay(into, "the tunnel to the peer is established", peer, routes);
            } else if (peer.detours().elsewhere()) {
                lay(routesTo(peer), "the peer uses another connector", peer, routes);
            }
            if (stands && !isUnsettled(peer, observed)) {
                probeRoutes(plan, peer, into)
                        .forEach(route -> routes.put(route.key(), route(route)));
            }
        }
        return routes;
    }

    private static void lay(
            List<PathRoute> some,
            String because,
            PeerPlan peer,
            Map<String, Planned<IpResource>> routes) {
        var why = new Reason(because + "; " + peer.reason().rule(), List.of());
        some.forEach(route -> routes.put(route.key(), new Planned<>(route, why)));
    }

    /**
     * Adds routes through the relay edge for peers that have no tunnel while no connector is reachable. Returns the relay edge for each such peer, by peer name.
     */
    private static Map<String, PeerPlan> relayByEdge(
            @Nullable PeerPlan edge,
            Plan plan,
            ObservedPaths observed,
            Map<String, Planned<IpResource>> routes) {
        var relayed = new HashMap<String, PeerPlan>();
        for (var peer : plan.peers().values()) {
            if (edge != null
                    && !peer.detours().byEdge().isEmpty()
                    && !PeerSas.with(peer, observed).stand()) {
                lay(
                        peer.detours().byEdge(),
                        "no connector is reachable, so edge %s relays".formatted(edge.name()),
                        peer,
                        routes);
                relayed.put(peer.name(), edge);
            }
        }
        return relayed;
    }

    private static int tcpPort(Plan plan) {
        return Relays.isConnector(plan)
                ? plan.peers().firstEntry().getValue().detours().tcpPort()
                : 0;
    }

    /**
     * Returns whether an IKE SA from another plan is still connecting alongside a direct path that is not in use yet. The peer would send through that SA just before it is installed at this end. Withholding the probe routes keeps the peer on the relay until then.
     */
    private boolean isUnsettled(PeerPlan peer, ObservedPaths observed) {
        var planned = peer.connection();
        return peer.daemon() == Daemon.DIRECT
                && planned != null
                && observed.with(peer).stream()
                        .filter(IkeSas::isConnecting)
                        .filter(IkeSa::initiator)
                        .anyMatch(each -> !each.connection().equals(planned.name()))
                && routesTo(peer).stream().noneMatch(route -> stands(route, observed))
                && isRelayUp();
    }

    /**
     * Returns the route that sends probes through the tunnel's device before other traffic uses the tunnel.
     */
    private static List<ProbeRoute> probeRoutes(Plan plan, PeerPlan peer, List<PathRoute> into) {
        var own = plan.ownAddress();
        return own == null
                ? List.of()
                : into.stream()
                        .filter(route -> route.to().contains(peer.address()))
                        .limit(1)
                        .map(route -> new ProbeRoute(peer.address(), route.device(), own))
                        .toList();
    }

    private static Planned<IpResource> route(ProbeRoute route) {
        return new Planned<>(route, new Reason("the tunnel to the peer is established and is being probed", List.of()));
    }

    /**
     * Sets the path MTU to a peer, in bytes. A value of 0 means that the tunnel device's MTU applies.
     */
    public void limit(IpAddress peer, int mtu) {
        if (mtu == 0) {
            limits.remove(peer);
        } else {
            limits.put(peer, mtu);
        }
    }

    private List<PathRoute> routesTo(PeerPlan peer) {
        int mtu = limits.getOrDefault(peer.address(), 0);
        return peer.routes().stream().map(route -> route.limited(mtu)).toList();
    }

    /**
     * Returns whether the route is installed, with any MTU.
     */
    private static boolean stands(PathRoute route, ObservedPaths observed) {
        var way = route.limited(0).key();
        var first = observed.routes().tailSet(way);
        return !first.isEmpty()
                && (first.getFirst().equals(way) || first.getFirst().startsWith(way + " mtu "));
    }

    /**
     * Records that a peer's IKE daemon replied to an IKE probe.
     */
    public void answered(IkeProbe knock, long now) {
        silent.answered(knock);
        udp.recordReply(knock, now);
        workers.recordReply(knock, now);
    }

    /**
     * Records a probe reply from one of the {@link PathDecision#monitoredConnectors}, and returns whether the next step should run immediately.
     */
    public boolean watched(IpAddress connector, long now) {
        return relays.failover().answered(connector, now);
    }

    /**
     * Records a probe timeout for one of the {@link PathDecision#monitoredConnectors}.
     */
    public void missed(IpAddress connector, long now) {
        relays.failover().missed(connector, now);
    }

    /**
     * Records the result of a health probe to the pod network behind a connector.
     */
    public void podsProbed(IpAddress connector, boolean answered, long now) {
        relays.failover().podsProbed(connector, answered, now);
    }

    /**
     * Records a response from one of the {@link NatTraversalActions#stunServers}, and returns whether the next step should run immediately.
     */
    public boolean reflected(StunResult seen) {
        return mappings.reflected(seen);
    }

    /**
     * Returns whether a probe reply may change a path, so that the next step should run immediately. This is the case if the reply verifies a direct path that is not in use yet, or if it comes from the relay while a direct tunnel is missing replies.
     */
    public boolean isNews(Plan plan, IpAddress answering, long now) {
        var direct =
                plan.peers().values().stream()
                        .filter(peer -> peer.daemon() == Daemon.DIRECT)
                        .toList();
        return direct.stream().anyMatch(peer -> peer.address().equals(answering))
                ? direct.stream()
                        .filter(peer -> peer.address().equals(answering))
                        .noneMatch(this::isCarried)
                : direct.stream()
                        .filter(peer -> probed.containsKey(peer.name()))
                        .anyMatch(peer -> probes.missed(peer.address(), answering, now) >= LATE);
    }

    /**
     * Returns whether traffic to the peer used a direct or LAN path as of the last step.
     */
    public boolean isCarried(PeerPlan peer) {
        var path = paths.get(peer.name());
        return path != null && (path.way() == Way.DIRECT || path.way() == Way.LAN);
    }

    /**
     * Returns the path to each peer as of the last step, by peer name.
     */
    public SortedMap<String, PeerPath> paths() {
        return new TreeMap<>(paths);
    }

    /**
     * Returns the routes to a peer that should use its direct tunnels.
     */
    private List<PathRoute> carried(
            Plan plan, PeerPlan peer, ObservedPaths observed, long now, Map<String, String> left) {
        var before = routesTo(peer).stream().filter(route -> stands(route, observed)).toList();
        var tunnels = PeerSas.with(peer, observed);
        if (!tunnels.stand()) {
            probed.remove(peer.name());
            probes.forget(peer.address());
        } else if (!Objects.equals(probed.put(peer.name(), tunnels.taking()), tunnels.taking())) {
            probes.forget(peer.address());
        }
        boolean routed = !before.isEmpty();
        var inputs =
                new PathStateMachine.Inputs(
                        tunnels.stand(),
                        routed,
                        // The first call starts counting misses, so it needs a path in use.
                        tunnels.stand() && routed && isSilentBesideRelay(plan, peer, now),
                        recentReplies(peer, now),
                        tunnels.succeed(),
                        isRelayUp());
        var machine = machines.computeIfAbsent(peer.name(), _ -> new PathStateMachine());
        var state = machine.step(inputs, now);
        if (routed && state == State.NO_TUNNEL) {
            left.put(peer.name(), "the direct tunnel is no longer established");
        } else if (routed && state == State.HOLD_DOWN) {
            left.put(peer.name(), "the direct path does not respond to probes, but the relay does");
            probes.forget(peer.address());
        }
        return switch (state) {
            case NO_TUNNEL, PROBING, HOLD_DOWN -> List.of();
            case DIRECT -> routesTo(peer);
            case RETAINED -> before;
            case PARTIAL ->
                    routesTo(peer).stream()
                            .filter(route -> before.contains(route) || tunnels.takeInPart(route))
                            .toList();
        };
    }

    /**
     * Returns whether the planned IKE SA with a peer has taken over, so that SAs from earlier plans are no longer needed.
     */
    private boolean hasSucceeded(PeerPlan peer, ObservedPaths observed, long now) {
        var tunnels = PeerSas.with(peer, observed);
        var connection = Objects.requireNonNull(peer.connection());
        if (peer.daemon() == Daemon.DIRECT) {
            return tunnels.succeed()
                    && recentReplies(peer, now) >= PathStateMachine.REQUIRED_REPLIES;
        }
        if (connection.transit() == null
                && tunnels.former().stream().anyMatch(each -> !each.transit().isEmpty())) {
            return connection
                    .initiator(); // The old, narrower CHILD_SA gets all packets that could verify
                                  // the new SA.
        }
        return tunnels.succeed()
                && tunnels.own().stream().anyMatch(each -> IkeSas.hasTransit(each, connection));
    }

    private long recentReplies(PeerPlan peer, long now) {
        return probes.answers(peer.address(), now) ? probes.count(peer.address()) : 0;
    }

    private boolean isSilentBesideRelay(Plan plan, PeerPlan silent, long now) {
        return plan.peers().values().stream()
                .filter(peer -> peer.daemon() == Daemon.RELAY)
                .anyMatch(relay -> probes.isSilent(silent.address(), relay.address(), now));
    }

    private void notePaths(
            Plan plan,
            ObservedPaths observed,
            Set<String> carrying,
            Map<String, PeerPlan> byEdge,
            long now) {
        var seen = new HashSet<String>();
        for (var peer : plan.peers().values()) {
            seen.add(peer.name());
            var relay =
                    byEdge.containsKey(peer.name()) ? byEdge.get(peer.name()) : relays.connector();
            var next =
                    PathClassifier.of(peer, observed, carrying.contains(peer.name()), relay, now);
            var known = paths.get(peer.name());
            paths.put(
                    peer.name(),
                    known != null && known.sameWay(next) ? next.since(known.sinceMillis()) : next);
        }
        paths.keySet().retainAll(seen);
        machines.keySet().retainAll(seen);
        probed.keySet().retainAll(seen);
    }

    private boolean isRelayUp() {
        return relays.connector() != null;
    }
}
