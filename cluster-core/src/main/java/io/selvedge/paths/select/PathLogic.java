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
 * Decides, for one node, which paths carry and what to do about its associations. A direct path
 * carries once a probe through it was answered, because only then does the other end hold the
 * tunnel too; it is left when it is silent while the relay answers. When another connection is
 * planned with the same peer, what the former carried it goes on to carry until the new one is
 * proven likewise. Where the plans of two ends differ and no relay helps, what both have in common
 * passes: records at least, by which they come to agree. Each step sees everything anew, so a lost
 * action is simply wanted again. Owned by one thread; times are milliseconds of a clock that never
 * jumps.
 */
public final class PathLogic {
    /** Answers that a direct tunnel may miss before it is looked at each time. */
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

    /** By peer, the association that probes took when answers were last counted anew. */
    private final Map<String, Long> probed = new HashMap<>();

    private final SortedMap<String, PeerPath> paths = new TreeMap<>();

    /** By fabric address, the largest packet that passes. */
    private final Map<IpAddress, Integer> limits = new HashMap<>();

    public PathLogic(ProbeLog probes) {
        this.probes = probes;
        this.edges = new EdgeRelays(probes);
    }

    /** What to do now. */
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
                lay(carried, "direct path answers", peer, routes);
            } else if (stands && (connector == null || connector.peer().equals(peer.peer()))) {
                lay(into, "its tunnel stands", peer, routes);
            } else if (peer.detours().elsewhere()) {
                lay(routesTo(peer), "it holds another connector", peer, routes);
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

    /** The peers without a tunnel whose packets take that of an edge, for no connector is left. */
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
                        "no connector is left, and %s relays".formatted(edge.name()),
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
     * Whether an association of another plan still connects beside a direct path that nobody needs
     * yet. The peer would send by it a moment before it stands here; without answers, it stays on
     * the relay.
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

    /** Probes take the tunnel's device before anything else does. */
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
        return new Planned<>(route, new Reason("its tunnel stands, and is probed", List.of()));
    }

    /** Notes the largest packet that passes to a peer; 0 when the device's own does. */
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

    /** Whether a route stands, for packets of whatever size. */
    private static boolean stands(PathRoute route, ObservedPaths observed) {
        var way = route.limited(0).key();
        var first = observed.routes().tailSet(way);
        return !first.isEmpty()
                && (first.getFirst().equals(way) || first.getFirst().startsWith(way + " mtu "));
    }

    /** Notes that a peer's daemon answered a knock. */
    public void answered(IkeProbe knock, long now) {
        silent.answered(knock);
        udp.recordReply(knock, now);
        workers.recordReply(knock, now);
    }

    /**
     * Notes that one of {@link PathDecision#watched} answered; true when the next step is due now.
     */
    public boolean watched(IpAddress connector, long now) {
        return relays.failover().answered(connector, now);
    }

    /** Notes that one of {@link PathDecision#watched} did not answer in time. */
    public void missed(IpAddress connector, long now) {
        relays.failover().missed(connector, now);
    }

    /** Notes what became of a probe that went to a connector as pods' packets do. */
    public void podsProbed(IpAddress connector, boolean answered, long now) {
        relays.failover().podsProbed(connector, answered, now);
    }

    /**
     * Notes an answer of one of {@link NatTraversalActions#reflectors}; true when the next step is
     * due now.
     */
    public boolean reflected(StunResult seen) {
        return mappings.reflected(seen);
    }

    /**
     * Whether the answer that a probe just got may change a path, so that the next step is due now:
     * it proves a direct path that does not carry yet, or it is the relay's and a direct tunnel has
     * been missing answers meanwhile. That all go on answering leads to nothing.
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

    /** Whether a direct path carried a peer's packets, as of the last step. */
    public boolean isCarried(PeerPlan peer) {
        var path = paths.get(peer.name());
        return path != null && (path.way() == Way.DIRECT || path.way() == Way.LAN);
    }

    /** How each peer is reached, as of the last step, by the peer's name. */
    public SortedMap<String, PeerPath> paths() {
        return new TreeMap<>(paths);
    }

    /** Which of a peer's routes its direct tunnels carry. */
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
            left.put(peer.name(), "its direct tunnel is gone");
        } else if (routed && state == State.HOLD_DOWN) {
            left.put(peer.name(), "direct path silent, relay answers");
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

    /** Whether what was planned with a peer before is needed no more. */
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
                    .initiator(); // The narrow child of before takes all that could prove it.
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
