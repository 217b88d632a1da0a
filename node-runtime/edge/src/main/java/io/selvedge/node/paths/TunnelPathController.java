// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.TunnelFlightRecorder;
import io.selvedge.paths.CloneDetector;
import io.selvedge.paths.ConnectorEndpointActions;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.State;
import io.selvedge.paths.PeerPollingSelector;
import io.selvedge.paths.RemoteClusterEdgePath;
import io.selvedge.paths.RemoteClusterEdgeTunnelReporter;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.paths.RemoteClusterPathSelection;
import io.selvedge.paths.RemoteClusterProbeKind;
import io.selvedge.paths.SaListDebouncer;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.select.OnDemandTunnelSelector;
import io.selvedge.paths.select.RemoteClusterPathSelector;
import io.selvedge.paths.select.TunnelPathSelector;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.OnDemandPeers;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the paths of the applied plan: reads the IKE SAs and routes, and executes the
 * decisions of {@link TunnelPathSelector}. {@link #reconcile} blocks on the drivers, and the caller
 * handles a failure by calling it again later. Not thread-safe.
 */
public final class TunnelPathController implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TunnelPathController.class);

  /** The time between two reads of the path routes when no change has been reported. */
  private static final long ROUTE_RESYNC_MILLIS = 30_000;

  /** Creates a prober that sends from a source address with an IP TOS value. */
  @FunctionalInterface
  public interface ProberFactory {
    Prober open(IpAddress source, int tos, IcmpProber.Listener listener);
  }

  /** Creates an IKE prober that reports replies to the given listener. */
  @FunctionalInterface
  public interface IkeProberFactory {
    IkeProber open(Consumer<IkeEndpoint> answered);
  }

  /**
   * The dependencies of the {@link TunnelPathController}.
   *
   * @param direct the IKE daemon for direct tunnels; null on a connector, which has only relay
   *     tunnels
   * @param endToEnd the IKE daemon for end-to-end tunnels; null on a connector
   * @param core receives the result of each reconciliation and reports of suspected drift
   * @param connectorProbers creates the probers that compare connectors
   * @param clusterProbers creates the probers for remote connectors, which probe at the constant
   *     rate of their kind
   * @param traversals creates the NAT traversal, given a listener for STUN results that may be
   *     called from any thread
   * @param activity is informed of path changes, after which the node probes at the normal rate
   */
  public record Dependencies(
      IpsecBackend relay,
      @Nullable IpsecBackend direct,
      @Nullable IpsecBackend endToEnd,
      HostConfigDriver<KernelIpResource> routes,
      DriverOperationCounter ledger,
      TunnelFlightRecorder flightRecorder,
      Consumer<NodeAgentInputEvent> core,
      ProberFactory probers,
      ProberFactory connectorProbers,
      Function<RemoteClusterProbeKind, ProberFactory> clusterProbers,
      IkeProberFactory ikeProbers,
      Function<Consumer<StunResult>, NatTraversal> traversals,
      ConnectorDiscovery discovery,
      UsedPeerStore usedPeers,
      ActiveProblems problems,
      PodTrafficIdleTracker activity,
      InstantSource clock) {}

  private final Dependencies deps;
  private final LongSupplier millis;
  private final Consumer<BooleanSupplier> mailbox;
  private final NatTraversal traversal;
  private Map<String, List<ConnectorEndpoint>> remembered;
  private @Nullable Map<String, ConnectorChoice> choices;
  private final Map<RecordType, Payload> published = new HashMap<>();
  private final TunnelPathSelector logic;
  private final PathProbes probes;
  private final OnDemandPeerController onDemand;
  private final CloneDetector clones = new CloneDetector();
  private final RemoteClusterPathSelector clusters = new RemoteClusterPathSelector();
  private final RemoteClusterProbers clusterProbers;
  private SortedMap<String, RemoteClusterPath> clusterPaths = new TreeMap<>();
  private Set<IpAddress> remoteConnectors = Set.of();
  private boolean clusterPathChanged;
  private @Nullable NodeNetworkPlan plan;

  /** Null until a plan contains a remote edge. */
  private @Nullable RemoteClusterEdgeTunnelReporter remoteEdges;

  private final OnDemandTunnelSelector unassigned = new OnDemandTunnelSelector();
  private final PeerPollingSelector activePeers = new PeerPollingSelector();
  private PersistentSortedMap<String, PeerPath> paths = PersistentSortedMap.empty();
  private @Nullable Collection<? extends HostNetworkResource> routes;
  private @Nullable SortedSet<String> appliedRoutes;
  private final Map<IkeDaemon, SaListDebouncer> debouncers = new EnumMap<>(IkeDaemon.class);
  private final Set<IkeDaemon> unavailable = EnumSet.noneOf(IkeDaemon.class);
  private long routesCheckedAt;

  /** Whether the next tick must come at the normal interval. */
  private boolean forceNext;

  private boolean settled;
  private boolean allUp;

  /**
   * Creates a controller that has no plan yet.
   *
   * @param millis a monotonic clock in milliseconds
   * @param mailbox accepts tasks from any thread and runs them on the controller's thread; if a
   *     task returns true, {@link #reconcile} must be called soon
   */
  public TunnelPathController(
      Dependencies deps, LongSupplier millis, Consumer<BooleanSupplier> mailbox) {
    this.deps = deps;
    this.millis = millis;
    var log = new ProbeReplyLog();
    this.logic = new TunnelPathSelector(log);
    this.mailbox = mailbox;
    this.remembered = deps.discovery().load();
    logic.endpoints().start(deps.discovery().transports(), remembered);
    this.onDemand = new OnDemandPeerController(deps, logic, millis);
    this.probes = new PathProbes(deps, logic, log, millis, mailbox);
    this.clusterProbers =
        new RemoteClusterProbers(
            deps.clusterProbers(),
            (kind, address, answered) -> {
              long at = millis.getAsLong();
              mailbox.accept(() -> {
                boolean changed = clusters.onProbe(kind, address, answered, at);
                clusterPathChanged |= changed;
                return changed;
              });
            });
    this.traversal =
        deps.traversals().apply(result -> mailbox.accept(() -> logic.onStunResult(result)));
  }

  /** Returns the plan whose paths are reconciled, or null before the first plan. */
  public @Nullable NodeNetworkPlan plan() {
    return plan;
  }

  /** Returns the path to each peer in this cluster as of the last reconciliation, by name. */
  public SortedMap<String, PeerPath> paths() {
    return paths;
  }

  /** Returns the path to each remote cluster as of the last reconciliation, by name. */
  public SortedMap<String, RemoteClusterPath> clusterPaths() {
    return clusterPaths;
  }

  /**
   * Returns whether a path to a remote cluster has failed or recovered since the last
   * reconciliation. The next reconciliation must then not be delayed.
   */
  public boolean hasClusterPathChanged() {
    return clusterPathChanged;
  }

  /**
   * Returns whether the node is probing several connectors to choose between them. Reconciliation
   * must not be delayed during that time, so that failover stays fast.
   */
  public boolean isComparing() {
    return probes.isComparing();
  }

  /**
   * Sets the plan that has been applied to the host, and returns whether it differs from the
   * previous plan.
   */
  public boolean setPlan(NodeNetworkPlan next) {
    if (next.equals(plan)) {
      return false;
    }
    plan = next;
    probes.setPlan(next.withRemoteEdgesAsPeers());
    return true;
  }

  /**
   * Makes the next reconciliation read the routes from the kernel again, because another program
   * may have changed them.
   */
  public void recheck() {
    routes = null;
  }

  /**
   * Probes the direct path to a peer immediately if this node still uses that path. Called when the
   * peer reports that it has fallen back to the relay.
   */
  public void recheck(RecordSubjectId peer) {
    var planned = plan == null ? null : plan.peers().get(peer);
    if (planned != null && logic.usesDirectPath(planned)) {
      probes.probeNow(new TreeSet<>(Set.of(planned.address())));
    }
  }

  /**
   * Sets the path MTU to a peer, in bytes, or removes the limit if {@code mtu} is 0. The next
   * reconciliation updates the routes.
   */
  public void setPathMtu(IpAddress peer, int mtu) {
    logic.setPathMtu(peer, mtu);
    clusters.setPathMtu(peer, mtu);
  }

  /** Connects the peer that has an address, if it is one of the {@link OnDemandPeers}. */
  public void onPacket(IpAddress address) {
    if (plan != null) {
      onDemand.onPacket(plan, address).forEach(probes::sendIkeProbe);
    }
  }

  /** Records the result of a health probe to the pod network behind a connector. */
  public void podsProbed(IpAddress connector, boolean answered) {
    logic.podsProbed(connector, answered, millis.getAsLong());
    forceNext |= !answered;
  }

  /**
   * Forces a reconciliation at the next tick, for an event that could not be handled immediately.
   */
  public void forceNextReconcile() {
    forceNext = true;
  }

  /** Advances the controller's timers. Must be called once per second unless {@link #isIdle}. */
  public void tick() {
    if (millis.getAsLong() - routesCheckedAt >= ROUTE_RESYNC_MILLIS) {
      routesCheckedAt = millis.getAsLong();
      recheck();
    }
    probes.tick();
    if (plan != null) {
      onDemand.save(plan);
    }
  }

  /** Reads the IKE SAs and routes and applies the necessary changes. */
  public void reconcile() throws IOException {
    forceNext = false;
    clusterPathChanged = false;
    var planned = Objects.requireNonNull(plan, "cannot reconcile paths before a plan is set");
    try {
      var listed = observe();
      var wanted = unassigned.addTo(planned, listed, probes.unresponsive(), millis.getAsLong());
      activePeers.update(wanted.peers(), listed.relayPeers(), millis.getAsLong());
      var round = activePeers.nextRound();
      var current = planned.withPeers(round.examined());
      var all = current.withRemoteEdgesAsPeers();
      var observed = listed.matchedTo(all);
      var decision = logic.step(all, observed, millis.getAsLong());
      updatePaths(round, logic.paths());
      var released = onDemand.step(current, observed);
      settled = decision.settled();
      if (!decision.unresponsive().isEmpty()
          || !decision.abandoned().isEmpty()
          || logic.activeConnector() == null
          || decision.actions().stream().anyMatch(IkeDaemonAction.AddTransitSa.class::isInstance)) {
        deps.activity().record();
      }
      probes.applyDecision(decision, all);
      if (decision.driftSuspected()) {
        deps.core().accept(new NodeAgentInputEvent.DriftSuspected());
      }
      var remote =
          clusters.step(
              current,
              observed,
              logic.activeConnector(),
              decision.unresponsive(),
              millis.getAsLong(),
              deps.clock().instant().getEpochSecond());
      var allRoutes = new TreeMap<>(decision.routes());
      allRoutes.putAll(remote.routes());
      onDemand.addRoutes(current, allRoutes);
      applyRoutes(observed, allRoutes, decision);
      applyClusterDecision(remote, current);
      addRemoteEdges(current, observed);
      for (var action :
          Stream.concat(decision.actions().stream(), remote.actions().stream()).toList()) {
        // A request for a tunnel would connect a released peer again.
        if (!unavailable.contains(action.daemon()) && !released.contains(action.peer())) {
          execute(action);
        }
      }
      notifyCore(decision, current);
      traversal.apply(decision.natTraversal());
      decision.endpoints().ikeProbes().forEach(probes::sendIkeProbe);
      applyEndpoints(decision.endpoints());
      reportClones(clones.step(current, observed, millis.getAsLong()));
      decision.abandoned().forEach(deps.flightRecorder()::note);
      deps.flightRecorder().observe(current, observed, paths);
      deps.core().accept(new NodeAgentInputEvent.PathsObserved(current, observed, paths));
    } catch (IOException failed) {
      routes = null;
      forceNext = true;
      throw failed;
    }
  }

  /** Stores the selected paths. Peers that were not examined keep theirs. */
  private void updatePaths(PeerPollingSelector.Round round, SortedMap<String, PeerPath> selected) {
    round.removed().forEach(peer -> paths = paths.with(peer.name(), null));
    for (var peer : round.examined().values()) {
      var known = paths.get(peer.name());
      var path = Objects.requireNonNull(selected.get(peer.name()));
      if (known != null && known.isSamePath(path)) {
        path = path.withSince(known.sinceMillis());
      }
      if (!path.equals(known)) {
        paths = paths.with(peer.name(), path);
      }
    }
    allUp =
        !selected.isEmpty()
            && selected.values().stream().allMatch(path -> path.state() == State.UP);
  }

  @Override
  public void close() {
    probes.close();
    clusterProbers.close();
    traversal.close();
  }

  private void applyClusterDecision(RemoteClusterPathSelection decision, NodeNetworkPlan current) {
    clusterProbers.watch(current.clusterPaths().controlAddress(), decision.probes());
    clusterPaths = Collections.unmodifiableSortedMap(decision.paths());
    var report = decision.report();
    if (report != null && !report.equals(published.put(report.type(), report))) {
      deps.core().accept(new NodeAgentInputEvent.LocalRecordChanged(report));
    }
    if (!decision.reachable().equals(remoteConnectors)) {
      remoteConnectors = decision.reachable();
      deps.core().accept(new NodeAgentInputEvent.RemoteConnectorsChanged(remoteConnectors));
    }
  }

  /** Adds the paths to remote edges to the status, and publishes those that are direct. */
  private void addRemoteEdges(NodeNetworkPlan current, IkeSaAndRouteSnapshot observed) {
    var planned = current.clusterPaths();
    if (remoteEdges == null) {
      if (planned.edges().isEmpty() && planned.relayedEdges().isEmpty()) {
        return;
      }
      remoteEdges = new RemoteClusterEdgeTunnelReporter();
    }
    var edges = RemoteClusterEdgePath.of(planned, observed, logic::usesDirectPath);
    var withEdges = new TreeMap<>(clusterPaths);
    withEdges.replaceAll((_, path) -> path.withEdges(edges));
    clusterPaths = Collections.unmodifiableSortedMap(withEdges);
    var report = remoteEdges.next(edges, millis.getAsLong());
    if (report != null) {
      deps.core().accept(new NodeAgentInputEvent.LocalRecordChanged(report));
    }
  }

  private void notifyCore(PathSelectionResult decision, NodeNetworkPlan current) {
    for (var peer : current.peers().values()) {
      if (decision.abandoned().containsKey(peer.name())) {
        deps.core().accept(new NodeAgentInputEvent.FellBackToRelay(peer.peer()));
      }
    }
    for (var payload : decision.localRecords()) {
      if (!payload.equals(published.put(payload.type(), payload))) {
        deps.activity().record();
        deps.core().accept(new NodeAgentInputEvent.LocalRecordChanged(payload));
      }
    }
  }

  private void applyEndpoints(ConnectorEndpointActions actions) {
    var endpoints = logic.endpoints();
    if (!actions.choices().equals(choices)) {
      choices = actions.choices();
      LOG.debug("chose the endpoints of the connectors: {}", choices);
      deps.core().accept(new NodeAgentInputEvent.ConnectorsChosen(choices));
    }
    if (!endpoints.remembered().equals(remembered)) {
      remembered = endpoints.remembered();
      deps.discovery().save(remembered);
    }
    actions
        .lookups()
        .forEach((connector, hosts) ->
            deps.discovery()
                .lookUp(
                    connector,
                    hosts,
                    found ->
                        mailbox.accept(() -> {
                          endpoints.onResolved(connector, found);
                          return false;
                        })));
    var failures = endpoints.failures(millis.getAsLong());
    failures.values().forEach(all -> all.replaceAll(traversal::explain));
    deps.discovery().publish(failures);
    deps.problems()
        .set(
            "connector-transport",
            endpoints.lacksTransport()
                ? Problem.warning(
                    "selvedge.node.connector.transport needs a TCP port, so the tunnels use UDP",
                    "set the Fabric's spec.connectorTCPPort")
                : null);
  }

  private void reportClones(SortedMap<String, List<IpAddress>> found) {
    var lines = new ArrayList<String>();
    found.forEach((node, addresses) -> {
      var origins = addresses.stream().map(traversal::origin).sorted().toList();
      lines.add(
          "two hosts use the keys of " + node + ", at " + TextFormatting.join(" and ", origins));
    });
    deps.problems()
        .set(
            CloneDetector.CODE,
            lines.isEmpty()
                ? null
                : Problem.error(lines.removeFirst(), CloneDetector.FIX)
                    .aboutNode(found.firstKey())
                    .withDetails(lines.toArray(String[]::new)));
  }

  /**
   * Returns whether the node is idle: all paths are up, pods send no traffic, and no prober runs at
   * the fast rate. Polls can then be rarer, because the daemon reports deleted tunnels by itself
   * and each poll costs a millisecond of CPU time in both processes.
   */
  public boolean isIdle() {
    return deps.direct() != null
        && isSettled()
        && routes != null
        && probes.isIdle()
        && deps.activity().isIdle()
        && allUp;
  }

  /** Returns whether only an event can make the next reconciliation necessary. */
  public boolean isSettled() {
    return !forceNext && settled && unavailable.isEmpty();
  }

  private IkeSaAndRouteSnapshot observe() throws IOException {
    var installed = routes == null ? deps.routes().observe() : routes;
    routes = installed;
    var sas = new EnumMap<IkeDaemon, List<IkeSa>>(IkeDaemon.class);
    for (var daemon : IkeDaemon.values()) {
      var backend = backend(daemon);
      if (backend != null) {
        sas.put(daemon, listSas(daemon, backend));
      }
    }
    return new IkeSaAndRouteSnapshot(sas, installed);
  }

  private @Nullable IpsecBackend backend(IkeDaemon daemon) {
    return switch (daemon) {
      case RELAY -> deps.relay();
      case DIRECT -> deps.direct();
      case END_TO_END -> deps.endToEnd();
    };
  }

  /**
   * Returns the IKE SAs of a daemon, or its last known SAs if the daemon does not respond.
   * Continuing with the last known SAs keeps the other daemon's paths reconciled. This is safe
   * because probes still detect broken paths, and the IPsec driver reports the daemon's failure.
   */
  private List<IkeSa> listSas(IkeDaemon daemon, IpsecBackend backend) throws IOException {
    try {
      var answer = backend.listSas();
      var listings = debouncers.computeIfAbsent(daemon, _ -> new SaListDebouncer());
      forceNext |= !listings.update(answer);
      unavailable.remove(daemon);
      return listings.debounced();
    } catch (IOException failed) {
      var known = debouncers.get(daemon);
      if (known == null) {
        throw failed;
      }
      markUnavailable(daemon, failed);
      return known.debounced();
    }
  }

  private void markUnavailable(IkeDaemon daemon, IOException failure) {
    if (unavailable.add(daemon)) {
      // The reconciler restarts the daemon, and raises a fault if that fails.
      LOG.atInfo().log("the {} IKE daemon is unavailable: {}", daemon, failure.getMessage());
      deps.core().accept(new NodeAgentInputEvent.DriftSuspected());
    }
  }

  private void applyRoutes(
      IkeSaAndRouteSnapshot observed,
      SortedMap<String, PlannedHostResource<KernelIpResource>> allRoutes,
      PathSelectionResult decision)
      throws IOException {
    var diff = HostResourceDiff.between(observed.routes(), allRoutes);
    var desired = new TreeSet<>(allRoutes.keySet());
    if (diff.isEmpty()) {
      appliedRoutes = desired;
      return;
    }
    var added = diff.add().stream().map(planned -> planned.resource().key()).toList();
    var cause = (desired.equals(appliedRoutes) ? "drift: " : "") + cause(diff, decision);
    LOG.atInfo()
        .addKeyValue("cause", cause)
        .addKeyValue("left", decision.abandoned())
        .log(
            "updating path routes: add [{}], remove [{}]",
            TextFormatting.abbreviate(added, 50),
            TextFormatting.abbreviate(HostNetworkResource.keys(diff.remove()), 50));
    var driver = deps.routes();
    deps.ledger().add(driver.name(), diff.size(), cause, deps.clock().instant());
    routes = null;
    driver.apply(diff);
    appliedRoutes = desired;
  }

  private static String cause(
      HostResourceDiff<KernelIpResource> diff, PathSelectionResult decision) {
    if (!diff.add().isEmpty()) {
      return diff.add().getFirst().reason().toString();
    }
    return decision.abandoned().isEmpty()
        ? "no longer planned: " + diff.remove().getFirst().key()
        : String.join("; ", decision.abandoned().values());
  }

  private void execute(IkeDaemonAction action) {
    var backend = Objects.requireNonNull(backend(action.daemon()));
    LOG.atInfo()
        .addKeyValue("connection", action.connectionName())
        .addKeyValue("cause", action.cause())
        .log(action.getClass().getSimpleName());
    deps.flightRecorder()
        .note(
            action.peer(),
            action.getClass().getSimpleName().toLowerCase(Locale.ROOT) + ": " + action.cause());
    deps.ledger().add(backend.name(), 1, action.cause(), deps.clock().instant());
    try {
      switch (action) {
        case IkeDaemonAction.Initiate(_, var connection, _) -> backend.initiate(connection);
        case IkeDaemonAction.AddTransitSa(_, var connection, _) ->
            backend.initiateTransit(connection);
        case IkeDaemonAction.Rekey(_, var child, _, _) -> backend.rekey(child);
        case IkeDaemonAction.Reauthenticate(_, var id, _, _) -> backend.reauthenticate(id);
        case IkeDaemonAction.Terminate(_, var id, _, _) -> backend.terminate(id);
      }
    } catch (IOException failed) {
      markUnavailable(action.daemon(), failed);
    }
  }
}
