// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.NatTraversalActions;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.liveness.ProbeTargetSelector;
import io.selvedge.paths.liveness.StaleSaDetector;
import io.selvedge.paths.nat.HolePuncher;
import io.selvedge.paths.nat.NatDiscovery;
import io.selvedge.paths.sa.EndToEndSaManager;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.paths.select.DirectOrRelayStateMachine.State;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the path from one node to each of its peers and decides which IKE SAs to initiate or
 * delete.
 *
 * <p>A direct path is used only after probes through it are answered, because only then is the
 * tunnel known to be installed at both ends. The path is abandoned when it stops responding while
 * the peer responds through the relay, so a stall at either end changes no path. When the planned
 * connection to a peer changes, traffic stays on the old SA until probes verify the new SA. If the
 * two ends have different plans and no relay is available, the traffic common to both plans still
 * passes, including the records that bring the plans into agreement.
 *
 * <p>Each step evaluates the full observed state, so a lost action is requested again. Not
 * thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class TunnelPathSelector {
  /**
   * The number of probe replies that a direct tunnel may miss before the paths are re-evaluated on
   * every reply from the relay, which speeds up failover.
   */
  static final int TOLERATED_MISSES = 2;

  private final ProbeReplyLog probes;
  private final StaleSaDetector staleSas;
  private final ProbeTargetSelector probeSchedule;
  private final RelaySelector relays;
  private final EdgeRelayFallback edgeRelays;
  private final NatDiscovery natDiscovery;
  private final HolePuncher holePuncher = new HolePuncher();
  private final ConnectorEndpointSelector endpoints;
  private final SaReconciler tunnels;
  private final Map<String, DirectOrRelayStateMachine> machines = new HashMap<>();
  private final Map<String, EndToEndSaManager> endToEnd = new HashMap<>();

  /**
   * For each peer, the id of the IKE SA that probes were using when the reply count was last reset.
   */
  private final Map<String, Long> probedSaIds = new HashMap<>();

  /** The time since which the probes of each direct path time out, by fabric address. */
  private final Map<IpAddress, Long> failingSince = new HashMap<>();

  private final SortedMap<String, PeerPath> paths = new TreeMap<>();

  /** The path MTU to each peer that has a reduced MTU, by fabric address. */
  private final Map<IpAddress, Integer> pathMtus = new HashMap<>();

  public TunnelPathSelector(ProbeReplyLog probes) {
    this.probes = probes;
    this.staleSas = new StaleSaDetector(probes);
    this.natDiscovery = new NatDiscovery(probes);
    this.tunnels = new SaReconciler(staleSas);
    this.probeSchedule = new ProbeTargetSelector(probes);
    this.endpoints = new ConnectorEndpointSelector(probes);
    this.relays = new RelaySelector(probes);
    this.edgeRelays = new EdgeRelayFallback(probes);
  }

  /** Computes the routes and actions that are needed now, given the plan and the observed state. */
  public PathSelectionResult step(NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, long now) {
    var actions = new ArrayList<IkeDaemonAction>();
    staleSas.step(plan, observed, now, actions);
    var unresponsive = staleSas.unresponsivePeers();
    relays.step(plan, observed, unresponsive, now, actions);
    var abandoned = new TreeMap<String, String>();
    var healthyPeers = new HashSet<String>();
    var routes = routes(plan, observed, now, abandoned, healthyPeers);
    var probedPeers = probeSchedule.step(plan, observed, now);
    edgeRelays.step(plan, observed, healthyPeers, now, actions);
    var edge =
        relays.isIsolated()
            ? edgeRelays.takeOver(plan, observed, peer -> !mayBeStalled(peer, now), now, actions)
            : null;
    var byEdge = relayByEdge(edge, plan, observed, routes);
    for (var peer : plan.peers().values()) {
      relayEndToEnd(peer, observed, healthyPeers, byEdge, now, routes, actions);
    }
    var connector = relays.connector();
    var link = connector == null ? PathQuality.UNKNOWN : probes.quality(connector.address());
    var punches = holePuncher.step(plan, observed, isRelayUp(), link, now, actions);
    var chosen = endpoints.step(plan, observed, unresponsive, now, actions);
    actions.addAll(
        tunnels.step(
            plan,
            observed,
            peer -> isReplaced(peer, observed, now),
            peer ->
                holePuncher.backingOff(peer, now)
                    || endpoints.isSuspended(peer)
                    || (edge != null && edgeRelays.backingOff(peer, now)),
            now));
    updatePaths(plan, observed, healthyPeers, byEdge, now);

    var natTraversal =
        new NatTraversalActions(
            punches,
            natDiscovery.step(plan, observed, unresponsive, link, now),
            NatDiscovery.stunClients(plan, observed),
            endpoints.forwards(),
            endpoints.serverNames(),
            relays.connectors().stream()
                .flatMap(peer -> Stream.ofNullable(peer.alternates().endpoints()))
                .flatMap(each -> Stream.ofNullable(each.source()))
                .collect(Collectors.toSet()));
    var localRecords =
        Stream.<Payload>concat(
                Stream.ofNullable(relays.failover().activeConnectors()),
                Stream.ofNullable(natDiscovery.mapping()))
            .toList();
    return new PathSelectionResult(
        routes,
        abandoned,
        actions,
        staleSas.ikeProbeTargets(),
        unresponsive,
        probedPeers,
        probeSchedule.unanswered(),
        tunnels.isDriftSuspected(),
        relays.failover().monitored(),
        natTraversal,
        localRecords,
        chosen,
        relays.isSettled()
            && endpoints.isSettled()
            && staleSas.isSettled()
            && edgeRelays.isSettled()
            && natDiscovery.isSettled()
            && holePuncher.isSettled());
  }

  private SortedMap<String, PlannedHostResource<KernelIpResource>> routes(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      long now,
      Map<String, String> abandoned,
      Set<String> healthyPeers) {
    var routes = new TreeMap<String, PlannedHostResource<KernelIpResource>>();
    var connector = relays.connector();
    for (var peer : plan.peers().values()) {
      var tunnels = PeerIkeSas.with(peer, observed);
      boolean established = tunnels.isEstablished();
      var daemonRoutes = tunnels.routeToDaemon(routesTo(peer), plan.ownAddress());
      if (peer.daemon() == IkeDaemon.DIRECT) {
        var directRoutes = directRoutes(plan, peer, observed, now, abandoned);
        if (!directRoutes.isEmpty()
            && (directRoutes.size() == peer.routes().size() || !isRelayUp())) {
          healthyPeers.add(peer.name());
        }
        addRoutes(directRoutes, "the direct path responds to probes", peer, routes);
      } else if (established
          && (connector == null || connector.peer().equals(peer.peer()))
          && !tunnels.all().map(IkeSa::id).allMatch(relays::isReleased)) {
        addRoutes(daemonRoutes, "the tunnel to the peer is established", peer, routes);
      }
      if (established && !hasPendingOrphanSa(peer, observed)) {
        probeRoutes(plan, peer, daemonRoutes)
            .forEach(route -> routes.put(route.key(), route(route)));
      }
    }
    return routes;
  }

  private static void addRoutes(
      List<Route> toAdd,
      String cause,
      PeerTunnelPlan peer,
      Map<String, PlannedHostResource<KernelIpResource>> routes) {
    var reason = new PlanEntryExplanation(cause + "; " + peer.reason().rule(), List.of());
    toAdd.forEach(route -> routes.put(route.key(), new PlannedHostResource<>(route, reason)));
  }

  /**
   * Adds routes through the relay edge for peers that have no tunnel while no connector is
   * reachable. Returns the relay edge for each such peer, by peer name.
   */
  private static Map<String, PeerTunnelPlan> relayByEdge(
      @Nullable PeerTunnelPlan edge,
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Map<String, PlannedHostResource<KernelIpResource>> routes) {
    var relayed = new HashMap<String, PeerTunnelPlan>();
    for (var peer : plan.peers().values()) {
      if (edge != null
          && !peer.relayed().edgeRelayRoutes().isEmpty()
          && !PeerIkeSas.with(peer, observed).isEstablished()) {
        addRoutes(
            peer.relayed().edgeRelayRoutes(),
            "no connector is reachable, so edge %s relays".formatted(edge.name()),
            peer,
            routes);
        relayed.put(peer.name(), edge);
      }
    }
    return relayed;
  }

  /**
   * Maintains the end-to-end tunnel to an edge, and routes the pod CIDRs into it that have no
   * direct route.
   */
  private void relayEndToEnd(
      PeerTunnelPlan peer,
      IkeSaAndRouteSnapshot observed,
      Set<String> healthyPeers,
      Map<String, PeerTunnelPlan> byEdge,
      long now,
      Map<String, PlannedHostResource<KernelIpResource>> routes,
      List<IkeDaemonAction> actions) {
    var tunnel = peer.relayed().endToEnd();
    if (tunnel == null || !observed.has(tunnel.daemon())) {
      return;
    }
    var other = healthyPeers.contains(peer.name()) ? peer : byEdge.get(peer.name());
    var via = other == null ? relays.connector() : other;
    var path =
        new EndToEndSaManager.Path(
            via == null ? null : via.name(), other != null || !relays.isIsolated());
    endToEnd
        .computeIfAbsent(peer.name(), _ -> new EndToEndSaManager())
        .step(tunnel, observed, path, now, actions);
    if (PeerIkeSas.with(tunnel, observed).isEstablished()) {
      var direct =
          routesTo(peer).stream()
              .filter(route -> routes.containsKey(route.key()))
              .map(Route::to)
              .toList();
      int outerMtu =
          via == null
              ? HostNetworkSettings.TUNNEL_MTU
              : pathMtus.getOrDefault(via.address(), HostNetworkSettings.TUNNEL_MTU);
      addRoutes(
          tunnel.routes().stream()
              .filter(route -> !direct.contains(route.to()))
              .map(route -> route.withRoomForEsp(outerMtu, peer.address()))
              .toList(),
          "the traffic is relayed, and encrypted end to end",
          tunnel,
          routes);
    }
  }

  /**
   * Returns whether an IKE SA that this node initiated under an earlier plan is still connecting
   * while traffic to the peer uses the relay. The peer would install that SA first and send packets
   * that this node cannot decrypt yet. The caller therefore omits the probe routes, so that the
   * peer's probes fail and the peer stays on the relay.
   */
  private boolean hasPendingOrphanSa(PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed) {
    var planned = peer.connection();
    return peer.daemon() == IkeDaemon.DIRECT
        && planned != null
        && observed.with(peer).stream()
            .filter(IkeSaQueries::isConnecting)
            .filter(IkeSa::initiator)
            .anyMatch(each -> !each.connection().equals(planned.name()))
        && routesTo(peer).stream().noneMatch(observed::isInstalled)
        && isRelayUp();
  }

  /**
   * Returns the route that sends probes through the tunnel's device before other traffic uses the
   * tunnel.
   */
  private static List<Route> probeRoutes(
      NodeNetworkPlan plan, PeerTunnelPlan peer, List<Route> daemonRoutes) {
    var own = plan.ownAddress();
    return own == null
        ? List.of()
        : daemonRoutes.stream()
            .filter(route -> route.to().contains(peer.address()))
            .limit(1)
            .map(route ->
                Route.probe(
                    peer.address(),
                    Objects.requireNonNull(route.device()),
                    peer.isRemoteEdge() ? Objects.requireNonNull(route.source()) : own))
            .toList();
  }

  private static PlannedHostResource<KernelIpResource> route(Route route) {
    return new PlannedHostResource<>(
        route,
        new PlanEntryExplanation(
            "the tunnel to the peer is established and is being probed", List.of()));
  }

  /**
   * Sets the path MTU to a peer, in bytes. A value of 0 means that the tunnel device's MTU applies.
   */
  public void setPathMtu(IpAddress peer, int mtu) {
    if (mtu == 0) {
      pathMtus.remove(peer);
    } else {
      pathMtus.put(peer, mtu);
    }
  }

  private List<Route> routesTo(PeerTunnelPlan peer) {
    int mtu = pathMtus.getOrDefault(peer.address(), 0);
    return mtu == 0
        ? peer.routes()
        : peer.routes().stream()
            .map(route -> route.mtu() == 0 || mtu < route.mtu() ? route.withMtu(mtu) : route)
            .toList();
  }

  /** Records that a peer's IKE daemon replied to an IKE probe. */
  public void onIkeProbeReply(IkeEndpoint endpoint, long now) {
    staleSas.answered(endpoint);
    endpoints.onIkeProbeReply(endpoint, now);
  }

  public ConnectorEndpointSelector endpoints() {
    return endpoints;
  }

  /**
   * Records a probe reply from one of the {@link PathSelectionResult#monitoredConnectors}, and
   * returns whether the next step should run immediately.
   */
  public boolean onConnectorReply(IpAddress connector, long now) {
    return relays.failover().answered(connector, now);
  }

  /** Records a probe timeout for one of the {@link PathSelectionResult#monitoredConnectors}. */
  public void onConnectorTimeout(IpAddress connector, long now) {
    relays.failover().missed(connector, now);
  }

  /** Records the result of a health probe to the pod network behind a connector. */
  public void podsProbed(IpAddress connector, boolean replied, long now) {
    relays.failover().podsProbed(connector, replied, now);
  }

  /**
   * Records a response from one of the {@link NatTraversalActions#stunServers}, and returns whether
   * the next step should run immediately.
   */
  public boolean onStunResult(StunResult result) {
    return natDiscovery.onStunResult(result);
  }

  /**
   * Returns whether a probe reply may change the path to a peer, in which case the caller should
   * call {@link #step} immediately. This applies to a reply on a direct path that is not in use
   * yet, and to a reply from the relay while a direct tunnel is missing replies.
   */
  public boolean mayChangePath(NodeNetworkPlan plan, IpAddress answering, long now) {
    var direct = plan.peersOf(IkeDaemon.DIRECT).toList();
    return direct.stream().anyMatch(peer -> peer.address().equals(answering))
        ? direct.stream()
            .filter(peer -> peer.address().equals(answering))
            .noneMatch(this::usesDirectPath)
        : direct.stream()
            .filter(peer -> probedSaIds.containsKey(peer.name()))
            .anyMatch(peer -> probes.missed(peer.address(), answering, now) >= TOLERATED_MISSES);
  }

  /** Returns whether traffic to the peer used a direct or LAN path as of the last step. */
  public boolean usesDirectPath(PeerTunnelPlan peer) {
    var path = paths.get(peer.name());
    return path != null && (path.type() == PathType.DIRECT || path.type() == PathType.LAN);
  }

  /** Returns the state of the tunnels to an edge as of the last step. */
  public PeerUsageTracker.Link link(PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, long now) {
    var tunnel = peer.relayed().endToEnd();
    var manager = endToEnd.get(peer.name());
    if (usesDirectPath(peer)) {
      return PeerUsageTracker.Link.UP;
    }
    if (tunnel == null || manager == null || !PeerIkeSas.with(tunnel, observed).isEstablished()) {
      return PeerUsageTracker.Link.MISSING;
    }
    return manager.isUnresponsive(now)
        ? PeerUsageTracker.Link.UNRESPONSIVE
        : PeerUsageTracker.Link.UP;
  }

  /** Returns whether no connector responded as of the last step. */
  public boolean isIsolated() {
    return relays.isIsolated();
  }

  /** Returns the connector that relayed this node's traffic as of the last step, or null. */
  public @Nullable PeerTunnelPlan activeConnector() {
    return relays.connector();
  }

  /** Returns the path to each peer as of the last step, by peer name. */
  public SortedMap<String, PeerPath> paths() {
    return new TreeMap<>(paths);
  }

  public int pathCount() {
    return paths.size();
  }

  /** Returns the routes to a peer that should use its direct tunnels. */
  private List<Route> directRoutes(
      NodeNetworkPlan plan,
      PeerTunnelPlan peer,
      IkeSaAndRouteSnapshot observed,
      long now,
      Map<String, String> abandoned) {
    var before = routesTo(peer).stream().filter(observed::isInstalled).toList();
    var tunnels = PeerIkeSas.with(peer, observed);
    if (!tunnels.isEstablished()) {
      probedSaIds.remove(peer.name());
      probes.forget(peer.address(), now);
    } else if (!Objects.equals(
        probedSaIds.put(peer.name(), tunnels.activeSaId()), tunnels.activeSaId())) {
      probes.forget(peer.address(), now);
    }
    failingSince.compute(
        peer.address(),
        (address, since) ->
            probes.hasTimedOut(address) ? Objects.requireNonNullElse(since, now) : null);
    boolean routed = !before.isEmpty();
    boolean canRelay = plan.clusterPaths().canRelayTo(peer);
    if (!canRelay) {
      machines.remove(peer.name()); // A hold-down would only prolong the outage.
    }
    var inputs =
        new DirectOrRelayStateMachine.Inputs(
            tunnels.isEstablished(),
            routed,
            // isDownWhileRelayResponds starts counting missed replies on its first
            // call, so call it only once the direct path is in use.
            tunnels.isEstablished()
                && routed
                && isDownWhileRelayResponds(plan, peer, now)
                && !mayBeStalled(peer, now),
            recentReplies(peer, now),
            tunnels.isPlannedInUse(),
            isRelayUp() && canRelay);
    var machine = machines.computeIfAbsent(peer.name(), _ -> new DirectOrRelayStateMachine());
    var state = machine.step(inputs, now);
    if (routed && state == State.NO_TUNNEL) {
      abandoned.put(peer.name(), "the direct tunnel is no longer established");
    } else if (routed && state == State.HOLD_DOWN) {
      abandoned.put(peer.name(), "the direct path does not respond to probes, but the relay does");
      probes.forget(peer.address(), now);
    }
    return switch (state) {
      case NO_TUNNEL, PROBING, HOLD_DOWN -> List.of();
      case DIRECT -> routesTo(peer);
      case RETAINED -> before;
      case PARTIAL ->
          routesTo(peer).stream()
              .filter(route -> before.contains(route) || tunnels.onlyUnplannedCovers(route))
              .toList();
    };
  }

  /**
   * Returns whether the planned IKE SA with a peer has taken over, so that SAs from earlier plans
   * are no longer needed.
   */
  private boolean isReplaced(PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, long now) {
    var tunnels = PeerIkeSas.with(peer, observed);
    var connection = Objects.requireNonNull(peer.connection());
    if (peer.daemon() == IkeDaemon.DIRECT) {
      return tunnels.isPlannedInUse()
          && recentReplies(peer, now) >= DirectOrRelayStateMachine.REQUIRED_REPLIES;
    }
    if (connection.transit() == null
        && tunnels.unplanned().stream().anyMatch(each -> !each.transit().isEmpty())) {
      return connection.initiator(); // Do not wait for packets on the new SA: the old CHILD_SA has
      // narrower selectors and gets them all.
    }
    return tunnels.isPlannedInUse()
        && tunnels.planned().stream().anyMatch(each -> IkeSaQueries.hasTransit(each, connection));
  }

  private long recentReplies(PeerTunnelPlan peer, long now) {
    return probes.answers(peer.address(), now) ? probes.count(peer.address()) : 0;
  }

  private boolean isDownWhileRelayResponds(NodeNetworkPlan plan, PeerTunnelPlan direct, long now) {
    return plan.peersOf(IkeDaemon.RELAY)
        .anyMatch(relay -> probes.isUnresponsive(direct.address(), relay.address(), now));
  }

  /**
   * Returns whether a peer may only have paused, or lost the few probes that a slow path gets in
   * that time. Remote edges get no probes through the relay.
   */
  private boolean mayBeStalled(PeerTunnelPlan peer, long now) {
    return !peer.isRemoteEdge()
        && !probes.answersOnlyThroughRelay(peer.address())
        && now - failingSince.getOrDefault(peer.address(), now)
            < PathQuality.STALL_MILLIS + 2 * probes.quality(peer.address()).roundTripMillis();
  }

  private void updatePaths(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Set<String> healthyPeers,
      Map<String, PeerTunnelPlan> byEdge,
      long now) {
    var seen = new HashSet<String>();
    var addresses = new HashSet<IpAddress>();
    for (var peer : plan.peers().values()) {
      seen.add(peer.name());
      addresses.add(peer.address());
      var relay = byEdge.containsKey(peer.name()) ? byEdge.get(peer.name()) : relays.connector();
      var tunnel = endToEnd.get(peer.name());
      var next =
          PeerPathBuilder.of(
              peer,
              observed,
              healthyPeers.contains(peer.name()),
              tunnel != null && tunnel.isBlocked(now),
              relay,
              now);
      var known = paths.get(peer.name());
      paths.put(
          peer.name(),
          known != null && known.isSamePath(next) ? next.withSince(known.sinceMillis()) : next);
    }
    paths.keySet().retainAll(seen);
    machines.keySet().retainAll(seen);
    endToEnd.keySet().retainAll(seen);
    probedSaIds.keySet().retainAll(seen);
    failingSince.keySet().retainAll(addresses);
    probes.retainOnly(addresses);
  }

  private boolean isRelayUp() {
    return relays.connector() != null;
  }
}
