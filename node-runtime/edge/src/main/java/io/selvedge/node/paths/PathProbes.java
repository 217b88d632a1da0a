// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.select.TunnelPathSelector;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
 * Sends the path probes and IKE probes that {@link TunnelPathSelector} requests, and passes the
 * results back to it. Used only by the thread of the owning {@link TunnelPathController}.
 */
final class PathProbes implements AutoCloseable {
  /**
   * The number of IKE probes sent to each endpoint per second, so that a reply arrives soon even on
   * a lossy link.
   */
  private static final int IKE_PROBES_PER_TICK = 2;

  /** The time without a reply after which an idle node probes an IKE endpoint only rarely. */
  private static final long IKE_PROBING_MILLIS = 30_000;

  private static final int IDLE_IKE_PROBE_TICKS = 20;

  private final TunnelPathController.Dependencies deps;
  private final TunnelPathSelector logic;
  private final ProbeReplyLog log;
  private final LongSupplier millis;
  private final Consumer<BooleanSupplier> mailbox;
  private final IkeProber ikeProber;
  private @Nullable NodeNetworkPlan plan;
  private @Nullable Prober relayProber;
  private @Nullable Prober directProber;
  private @Nullable Prober connectorProber;

  private @Nullable Prober trialProber;

  /** Probes peers through the relay while their direct paths are in use and suspect. */
  private @Nullable Prober relayedProber;

  private final SortedSet<IpAddress> relayedTargets = new TreeSet<>();

  /** The fabric addresses of the peers in this cluster whose direct paths are in use. */
  private Set<IpAddress> directPaths = Set.of();

  /** The probers for the tunnels to remote edges, by the pod gateway address that they use. */
  private final Map<IpAddress, Prober> remoteEdgeProbers = new HashMap<>();

  /** The endpoints that get IKE probes, with the time of the first probe or of any reply. */
  private final Map<IkeEndpoint, Long> ikeProbeTargets = new TreeMap<>();

  private long ticks;
  private SortedSet<IpAddress> unresponsive = new TreeSet<>();
  private SortedSet<IpAddress> probedPeers = new TreeSet<>();
  private int repliesThisTick;
  private long tickedAt;
  private boolean wasFast;

  PathProbes(
      TunnelPathController.Dependencies deps,
      TunnelPathSelector logic,
      ProbeReplyLog log,
      LongSupplier millis,
      Consumer<BooleanSupplier> mailbox) {
    this.deps = deps;
    this.logic = logic;
    this.log = log;
    this.millis = millis;
    this.mailbox = mailbox;
    this.ikeProber = deps.ikeProbers().open(endpoint -> mailbox.accept(() -> answered(endpoint)));
  }

  void setPlan(NodeNetworkPlan next) {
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
    boolean all = ++ticks % IDLE_IKE_PROBE_TICKS == 0 || !deps.activity().isIdle();
    ikeProbeTargets.forEach((endpoint, since) -> {
      if (all || tickedAt - since < IKE_PROBING_MILLIS) {
        sendIkeProbes(endpoint);
      }
    });
  }

  Set<IpAddress> unresponsive() {
    return unresponsive;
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
    return repliesThisTick > 0 && repliesThisTick > seconds * logic.pathCount();
  }

  @Override
  public void close() {
    ikeProber.close();
    remoteEdgeProbers.values().forEach(Prober::close);
    Stream.of(relayProber, directProber, connectorProber, relayedProber, trialProber)
        .filter(Objects::nonNull)
        .forEach(Prober::close);
  }

  /**
   * Starts and stops probes according to the latest path selection decision. An unresponsive peer
   * is probed both through its tunnel and outside it with IKE probes.
   */
  void applyDecision(PathSelectionResult decision, NodeNetworkPlan current) {
    decision.ikeProbeTargets().stream()
        .filter(endpoint -> ikeProbeTargets.putIfAbsent(endpoint, millis.getAsLong()) == null)
        .forEach(this::sendIkeProbes);
    ikeProbeTargets.keySet().retainAll(decision.ikeProbeTargets());
    directPaths =
        current
            .peersOf(IkeDaemon.DIRECT)
            .filter(peer -> !peer.isRemoteEdge() && logic.usesDirectPath(peer))
            .map(PeerTunnelPlan::address)
            .collect(Collectors.toSet());
    List.copyOf(relayedTargets).forEach(this::updateRelayedProbes);
    var own = current.ownAddress();
    if (connectorProber == null && own != null && !decision.monitoredConnectors().isEmpty()) {
      connectorProber = deps.connectorProbers().open(own, 0, new ConnectorListener());
    }
    var trial = new TreeSet<>(Stream.ofNullable(decision.endpoints().trialAddress()).toList());
    if (trialProber == null && own != null && !trial.isEmpty()) {
      trialProber =
          deps.connectorProbers()
              .open(
                  own,
                  0,
                  (_, _) ->
                      mailbox.accept(() -> {
                        logic.endpoints().onTrialReply();
                        return false;
                      }));
    }
    if (trialProber != null) {
      trialProber.watch(trial, trial);
    }
    if (connectorProber != null) {
      connectorProber.watch(decision.monitoredConnectors(), decision.monitoredConnectors());
    }
    if (!unresponsive.equals(decision.unresponsive())
        || !probedPeers.equals(decision.probedPeers())) {
      var suspects = new TreeSet<>(decision.unresponsive());
      suspects.removeAll(unresponsive);
      if (deps.direct() == null) {
        // This node probes only during outages, so its estimate of the loss would grow with each.
        suspects.forEach(log::resetQuality);
      }
      unresponsive = decision.unresponsive();
      probedPeers = decision.probedPeers();
      updateTargets(current);
      suspects.retainAll(addresses(current, IkeDaemon.RELAY));
      if (relayProber != null && !suspects.isEmpty()) {
        relayProber.probeFast(suspects);
      }
    }
    probeNow(decision.unanswered());
  }

  /** Starts or stops the probes that distinguish a failed direct path from a stalled peer. */
  private void updateRelayedProbes(IpAddress peer) {
    boolean needed = directPaths.contains(peer) && log.quality(peer).isSuspect();
    if (relayedProber != null
        && (needed ? relayedTargets.add(peer) : relayedTargets.remove(peer))) {
      relayedProber.watch(relayedTargets, relayedTargets);
    }
  }

  /**
   * Updates the addresses that are probed to choose between direct paths and the relay. A node
   * without direct tunnels, such as a connector, probes only unresponsive peers.
   */
  private void updateTargets(NodeNetworkPlan next) {
    var source = next.ownAddress();
    if (source == null
        || (deps.direct() == null && relayProber == null && unresponsive.isEmpty())) {
      return;
    }
    if (relayProber == null || directProber == null) {
      relayProber = deps.probers().open(source, 0, new PathListener());
      directProber = deps.probers().open(source, KernelIpResource.PROBE_TOS, new PathListener());
      relayedProber =
          deps.probers().open(source, KernelIpResource.RELAY_PROBE_TOS, new RelayedReplyListener());
    }
    var peers = addresses(next, IkeDaemon.DIRECT);
    directProber.watch(peers, intersection(peers, probedPeers));
    var relays = addresses(next, IkeDaemon.RELAY);
    var probed = deps.direct() == null ? intersection(relays, unresponsive) : relays;
    watchRemoteEdges(next);
    relayProber.watch(probed, probed);
  }

  private void watchRemoteEdges(NodeNetworkPlan next) {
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
                _ -> deps.probers().open(source, KernelIpResource.PROBE_TOS, new PathListener()))
            .watch(edges, intersection(edges, probedPeers)));
  }

  void sendIkeProbe(IkeEndpoint endpoint) {
    ikeProber.probe(endpoint);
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
    // Endpoints are compared with each other, so they all return to the normal rate.
    ikeProbeTargets.replaceAll((_, _) -> millis.getAsLong());
    logic.onIkeProbeReply(endpoint, millis.getAsLong());
    return false;
  }

  /** Records a path probe reply and returns whether it may change a path. */
  private boolean answered(IpAddress address, long roundTrip) {
    long now = millis.getAsLong();
    repliesThisTick++;
    log.answered(address, roundTrip, now);
    updateRelayedProbes(address);
    return plan != null && logic.mayChangePath(plan, address, now);
  }

  private static SortedSet<IpAddress> intersection(
      SortedSet<IpAddress> addresses, SortedSet<IpAddress> chosen) {
    var intersection = new TreeSet<>(addresses);
    intersection.retainAll(chosen);
    return intersection;
  }

  private static SortedSet<IpAddress> addresses(NodeNetworkPlan plan, IkeDaemon daemon) {
    return plan.peersOf(daemon)
        .filter(peer -> !peer.isRemoteEdge())
        .map(PeerTunnelPlan::address)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Receives the results of the probes that compare direct paths with the relay. */
  private final class PathListener implements IcmpProber.Listener {

    @Override
    public void answered(IpAddress address, double roundTrip) {
      mailbox.accept(() -> PathProbes.this.answered(address, (long) roundTrip));
    }

    @Override
    public void missed(IpAddress address) {
      mailbox.accept(() -> {
        log.timedOut(address);
        updateRelayedProbes(address);
        return false;
      });
    }
  }

  /** Receives the replies that peers send through the relay. */
  private final class RelayedReplyListener implements IcmpProber.Listener {
    @Override
    public void answered(IpAddress peer, double roundTrip) {
      mailbox.accept(() -> {
        if (relayedTargets.contains(peer)) {
          log.answeredThroughRelay(peer, (long) roundTrip, millis.getAsLong());
        }
        return log.answersOnlyThroughRelay(peer);
      });
    }
  }

  /** Receives the results of the probes that compare connectors with each other. */
  private final class ConnectorListener implements IcmpProber.Listener {
    @Override
    public void answered(IpAddress connector, double roundTrip) {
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
