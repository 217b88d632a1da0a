// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.service.EndpointReachabilitySnapshot;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.report.AuditReportOutbox;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the latest status snapshot that each of the node agent's actors has published. Readers
 * never wait for an actor.
 */
public final class NodeStatusRegistry {
  private final AtomicReference<Supplier<Map<String, Long>>> espDrops =
      new AtomicReference<>(Map::of);
  private final AtomicReference<Supplier<Map<String, Long>>> traffic =
      new AtomicReference<>(Map::of);
  private final AtomicReference<Map<String, Map<ConnectorEndpoint, String>>> connectorFailures =
      new AtomicReference<>(Map.of());
  private final AtomicReference<Consumer<IpAddress>> peerPackets = new AtomicReference<>(_ -> {});
  private final AtomicLong uplinkRate = new AtomicLong();
  private final AtomicBoolean gossipRequested = new AtomicBoolean();
  private volatile Callable<byte[]> supportBundle =
      () -> {
        throw new IllegalStateException("the node is starting");
      };

  /**
   * The status of record replication: the node's grant, the digests of its records, and whether a
   * cloud node was recently reachable.
   *
   * @param rejections the number of rejected messages since the replication actor started, by cause
   */
  public record ReplicationStatus(
      @Nullable NodeGrant grant,
      SortedMap<ReplicationScope, Bytes> digests,
      boolean inSync,
      boolean cloudReachable,
      SortedMap<GossipRejectionReason, Long> rejections,
      GossipStats gossipStats) {}

  /**
   * The number and size of the stored records, and the gossip traffic since the replication actor
   * started.
   */
  public record GossipStats(
      long records,
      long recordBytes,
      long sent,
      long sentBytes,
      long received,
      long receivedBytes) {
    public static final GossipStats EMPTY = new GossipStats(0, 0, 0, 0, 0, 0);
  }

  /**
   * The plan of the last reconcile pass, and whether it was applied completely. {@link
   * ActiveProblems} describe the stages that failed.
   *
   * @param plan the plan, or null before the first pass
   */
  public record LastReconcileResult(@Nullable NodeNetworkPlan plan, boolean fullyApplied) {}

  /**
   * The current path to each peer, by peer name. {@code complete} is true if every peer in the plan
   * is reachable.
   */
  public record PeerPaths(SortedMap<String, PeerPath> peers, boolean complete) {}

  /** The current path to each remote cluster, by cluster name. */
  public record RemoteClusterPaths(SortedMap<String, RemoteClusterPath> paths) {}

  /** The number of rejected messages and records, by the sender's cluster and by reason. */
  public record RemoteClusterRejections(
      SortedMap<String, SortedMap<GossipRejectionReason, Long>> counts) {}

  /** The health of pod traffic through each tunnel, by peer name. */
  public record TunnelHealthByPeer(SortedMap<String, PeerHealth> health) {
    public TunnelHealthByPeer {
      health = PersistentSortedMap.copyOf(health);
    }

    /**
     * Returns the time of the last successful probe, by peer name. Peers that have never responded
     * are omitted.
     *
     * @param millis the current time of the monotonic clock, in milliseconds
     */
    public SortedMap<String, Instant> lastProbeSuccess(Instant now, long millis) {
      var times = new TreeMap<String, Instant>();
      health.forEach((peer, known) -> {
        if (known.lastReplyAt() != HealthProbeHistory.ProbeSummary.NEVER) {
          times.put(peer, now.minusMillis(millis - known.lastReplyAt()));
        }
      });
      return times;
    }
  }

  /** The fabric addresses of the peers whose tunnels are throttled because they flood this node. */
  public record ThrottledPeers(Set<IpAddress> peers) {}

  /**
   * The status of the report outbox. {@code failure} is the error message if the outbox cannot be
   * written to disk.
   */
  public record OutboxStatus(AuditReportOutbox.@Nullable Status outbox, @Nullable String failure) {}

  /**
   * The node's current view (the trusted state derived from its records) and the plan (its desired
   * host state) that was computed from that view.
   */
  public record ViewAndPlan(TrustedFabricView view, NodeNetworkPlan plan) {
    public RecordSubjectId self() {
      return plan.self();
    }

    /** Returns the grant of this node, or null if the view has none. */
    public @Nullable NodeGrant ownGrant() {
      return view.nodeGrant(plan.self());
    }

    /**
     * Returns the name of the node whose pods use a prefix. If no single node is known to own the
     * prefix, returns the prefix as text.
     */
    public String owner(Cidr prefix) {
      var node = view.podCidrOwner(prefix);
      var grant = view.nodeGrant(node);
      return grant == null ? prefix.toString() : grant.name();
    }
  }

  /**
   * The inputs from which the service rules were last computed.
   *
   * @param locality the node's locality data for selecting endpoints, or null if there are no
   *     service rules
   * @param podSource the name of the source of the running pods, or empty if there is none
   * @param inputs the inputs of DNS answers, which also exist without service rules; null until the
   *     services have been loaded
   */
  public record ServiceRuleInputs(
      TrustedServices services,
      @Nullable EndpointReachabilitySnapshot locality,
      String podSource,
      @Nullable ServiceDnsSnapshot inputs) {}

  /**
   * The key in {@link #problems()} of the fault that is raised when this node is no longer admitted
   * to the fabric, because it was revoked or removed.
   */
  public static final String GRANT_FAULT = "grant";

  private volatile SortedMap<String, Long> podAddresses = Collections.emptySortedMap();

  private static final ReplicationStatus EMPTY =
      new ReplicationStatus(
          null, new TreeMap<>(), false, false, new TreeMap<>(), GossipStats.EMPTY);

  private final TunnelFlightRecorder flightRecorder =
      new TunnelFlightRecorder(MonotonicClock::nowMillis);
  private final FloodDetector floodDetector = new FloodDetector(this::rateClassOf);
  private final Map<String, Runnable> changeListeners = new ConcurrentSkipListMap<>();
  private final ActiveProblems problems = new ActiveProblems();
  private final ComponentHeartbeats heartbeats = new ComponentHeartbeats(System::nanoTime);
  private final ChangeLatencyTracker changeLatencies =
      new ChangeLatencyTracker(() -> health() == PathHealth.HEALTHY);
  private volatile Supplier<@Nullable Long> dropped = () -> null;
  private volatile Supplier<Optional<StaleDesiredStateReasons>> intentSource = Optional::empty;
  private volatile Supplier<Optional<Instant>> lastBackup = Optional::empty;
  private volatile FabricHealthSummary fabricHealth = FabricHealthSummary.NONE;
  private volatile Supplier<@Nullable Intent> intent = () -> null;
  private volatile Supplier<RolloutReport> rollout = () -> RolloutReport.NONE;
  private final ConcurrentSkipListMap<String, Supplier<QueueStats>> queues =
      new ConcurrentSkipListMap<>();
  private volatile OutboxStatus reports = new OutboxStatus(null, null);
  private volatile ThrottledPeers throttled = new ThrottledPeers(Set.of());
  private volatile DnsServerState dnsState = new DnsServerState.Off();
  private volatile long dnsGapSeconds;
  private volatile @Nullable HeapUsage heap;
  private volatile PolicyEnforcementState policyState = PolicyEnforcementState.INITIAL;
  private final PolicyLatencyTracker policyLatencies = new PolicyLatencyTracker();
  private volatile Supplier<Map<String, Long>> policyDrops = Map::of;
  private volatile @Nullable Instant offlineSince = Instant.now();
  private volatile List<UplinkInterfaceState> uplinks = List.of();
  private volatile ReplicationStatus replication = EMPTY;
  private volatile ServiceRuleInputs serviceState =
      new ServiceRuleInputs(TrustedServices.NONE, null, "", null);
  private volatile @Nullable ServiceDnsSnapshot serviceInputs;
  private volatile @Nullable ViewAndPlan viewAndPlan;
  private volatile LastReconcileResult host = new LastReconcileResult(null, false);
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private volatile TunnelHealthByPeer tunnels = new TunnelHealthByPeer(new TreeMap<>());
  private volatile RemoteClusterRejections clusterRejections =
      new RemoteClusterRejections(new TreeMap<>());
  private volatile RemoteClusterPaths clusters = new RemoteClusterPaths(new TreeMap<>());
  private volatile PeerPaths paths = new PeerPaths(new TreeMap<>(), false);

  public TunnelFlightRecorder flightRecorder() {
    return flightRecorder;
  }

  /** Returns the node's faults and warnings, which any component may set or clear. */
  public ActiveProblems problems() {
    return problems;
  }

  /** Returns the latest inputs for resolving Services, or null before the node has any. */
  public @Nullable ServiceDnsSnapshot serviceInputs() {
    return serviceInputs;
  }

  public void publish(ServiceDnsSnapshot snapshot) {
    serviceInputs = snapshot;
  }

  public ServiceRuleInputs serviceState() {
    return serviceState;
  }

  public void publish(ServiceRuleInputs snapshot) {
    serviceState = snapshot;
  }

  public PolicyEnforcementState policyState() {
    return policyState;
  }

  public void publish(PolicyEnforcementState snapshot) {
    policyState = snapshot;
  }

  public PolicyLatencyTracker policyLatencies() {
    return policyLatencies;
  }

  /** Sets the source of {@link #policyDrops}. */
  public void setPolicyDrops(Supplier<Map<String, Long>> packets) {
    policyDrops = packets;
  }

  /** Returns the number of packets that network policies have dropped, by reason. May block. */
  public Map<String, Long> policyDrops() {
    return policyDrops.get();
  }

  /**
   * Returns the time since which no cloud node has been reachable, or null if one is reachable or
   * this node runs the authority. The time is never before the start of the node agent.
   */
  public @Nullable Instant offlineSince() {
    return offlineSince;
  }

  /** Returns the state of the configured uplinks, in order of preference. */
  public List<UplinkInterfaceState> uplinks() {
    return uplinks;
  }

  /** Returns the bits per second to which the active uplink is shaped, or 0. */
  public AtomicLong uplinkRate() {
    return uplinkRate;
  }

  public void publish(List<UplinkInterfaceState> snapshot) {
    uplinks = List.copyOf(snapshot);
  }

  /** Returns the numbers of "used" and "free" pod addresses, or nothing if they are unknown. */
  public SortedMap<String, Long> podAddresses() {
    return podAddresses;
  }

  public void setPodAddresses(long used, long free) {
    podAddresses =
        Collections.unmodifiableSortedMap(new TreeMap<>(Map.of("used", used, "free", free)));
  }

  /** Returns the use of the heap, or null before the first measurement. */
  public @Nullable HeapUsage heap() {
    return heap;
  }

  /** Raises a fault for the components without a recent heartbeat. */
  public void reportHung(Duration timeout) {
    var hung = new TreeSet<>(heartbeats().overdue(timeout).keySet());
    if (problems.get("records") != null) {
      hung.remove("fabric"); // Replication pauses while it cannot write.
    }
    problems.set(
        "threads",
        hung.isEmpty()
            ? null
            : Problem.error(
                "no recent heartbeat from the components " + hung, "restart the node agent"));
  }

  public void publish(HeapUsage snapshot) {
    heap = snapshot;
    problems.set("memory", snapshot.warning());
  }

  public FloodDetector floodDetector() {
    return floodDetector;
  }

  private @Nullable GossipRateLimitTier rateClassOf(IpAddress sender) {
    var now = viewAndPlan();
    var node = now == null ? null : now.view().nodeAt(sender);
    if (now == null || node == null) {
      return null;
    }
    var own = now.view().nodeGrant(now.plan().self());
    var grant = now.view().nodeGrant(node);
    return (own != null && own.isConnectorOrAuthority() && grant != null)
        ? GossipRateLimitTier.of(grant)
        : null;
  }

  public ThrottledPeers throttled() {
    return throttled;
  }

  public void publish(ThrottledPeers snapshot) {
    boolean changed = !snapshot.equals(throttled);
    throttled = snapshot;
    if (changed) {
      notifyChange();
    }
  }

  /**
   * Registers a listener for the changes that idle components must react to: those of the paths,
   * the faults, the throttled peers and the host's network. The listener runs on any thread and
   * must return quickly. It replaces the listener that the component registered before a restart.
   */
  public void onChange(String component, Runnable listener) {
    changeListeners.put(component, listener);
  }

  /** Runs the listeners of {@link #onChange}. */
  public void notifyChange() {
    changeListeners.values().forEach(Runnable::run);
  }

  public DnsServerState dnsState() {
    return dnsState;
  }

  public void publish(DnsServerState snapshot) {
    dnsState = snapshot;
  }

  /**
   * Returns the time for which DNS was not served between a crash and the start of this agent, or 0
   * if the previous agent stopped cleanly.
   */
  public long dnsGapSeconds() {
    return dnsGapSeconds;
  }

  public void setDnsGapSeconds(long seconds) {
    dnsGapSeconds = seconds;
  }

  /** Returns the heartbeats of the node agent's components. */
  public ComponentHeartbeats heartbeats() {
    return heartbeats;
  }

  /** Returns the tracker for the time that changes take to be applied. */
  public ChangeLatencyTracker changeLatencies() {
    return changeLatencies;
  }

  /**
   * Registers a queue whose backlog is read on demand. Replaces an earlier registration with the
   * same name.
   */
  public void registerQueue(String queue, Supplier<QueueStats> backlog) {
    queues.put(queue, backlog);
  }

  /** Returns the source of the total bytes of {@code pods} and of {@code selvedge} itself. */
  public AtomicReference<Supplier<Map<String, Long>>> traffic() {
    return traffic;
  }

  /** Returns the source of the number of packets that ESP has dropped, by reason. */
  public AtomicReference<Supplier<Map<String, Long>>> espDrops() {
    return espDrops;
  }

  /** Sets the source of the number of packets that the firewall has dropped. */
  public void setDropCounter(Supplier<@Nullable Long> packets) {
    dropped = packets;
  }

  public @Nullable Long dropped() {
    return dropped.get();
  }

  /** Sets the supplier of {@link #intent}. */
  public void setIntent(Supplier<@Nullable Intent> supplier) {
    intent = supplier;
  }

  /** Returns the intent in effect, or null if this node has not read any manifests. */
  public @Nullable Intent intent() {
    return intent.get();
  }

  /** Sets the supplier of {@link #rollout}. */
  public void setRollout(Supplier<RolloutReport> supplier) {
    rollout = supplier;
  }

  public RolloutReport rollout() {
    return rollout.get();
  }

  public void publish(FabricHealthSummary health) {
    fabricHealth = health;
  }

  public FabricHealthSummary fabricHealth() {
    return fabricHealth;
  }

  public void setLastBackup(Supplier<Optional<Instant>> time) {
    lastBackup = time;
  }

  /** Returns the time of the last successful backup, or empty if this node reads no manifests. */
  public Optional<Instant> lastBackup() {
    return lastBackup.get();
  }

  /** Sets the supplier of {@link #intentSource}. */
  public void setIntentSource(Supplier<Optional<StaleDesiredStateReasons>> state) {
    intentSource = state;
  }

  /** Returns the state of the manifest source, or empty if this node reads no manifests. */
  public Optional<StaleDesiredStateReasons> intentSource() {
    return intentSource.get();
  }

  /** Returns the current backlog of each registered queue, by name. */
  public SortedMap<String, QueueStats> backlogs() {
    var backlogs = new TreeMap<String, QueueStats>();
    queues.forEach((queue, backlog) -> backlogs.put(queue, backlog.get()));
    return backlogs;
  }

  public ReplicationStatus replication() {
    return replication;
  }

  public void publish(ReplicationStatus snapshot) {
    replication = snapshot;
    if (snapshot.cloudReachable()
        || (snapshot.grant() != null && snapshot.grant().hasAuthority())) {
      offlineSince = null;
    } else if (offlineSince == null) {
      offlineSince = Instant.now();
    }
  }

  /** Returns the current view and plan, or null before the fabric's settings are known. */
  public @Nullable ViewAndPlan viewAndPlan() {
    return viewAndPlan;
  }

  public void publish(ViewAndPlan snapshot) {
    viewAndPlan = snapshot;
    if (snapshot.plan().ownAddress() == null) {
      problems.set(
          GRANT_FAULT,
          Problem.error(
              "this node was revoked, or its Node was removed from the manifests",
              "to join again, use new keys and a new invitation"));
    } else {
      problems.clear(GRANT_FAULT);
    }
    notifyIfApplied();
  }

  @SuppressWarnings("ReferenceEquality") // the core returns the same plan instance until the plan
  // changes
  private void notifyIfApplied() {
    var latest = viewAndPlan;
    var hostState = host;
    if (latest != null
        && hostState.fullyApplied()
        && hostState.plan() == latest.plan()
        && changeLatencies.isPending()) {
      notifyChange(); // The measurement ends with the next health evaluation.
    }
  }

  public LastReconcileResult host() {
    return host;
  }

  public void publish(LastReconcileResult snapshot) {
    host = snapshot;
    notifyIfApplied();
    started.complete(null);
  }

  /**
   * Returns a stage that completes after the first reconcile pass, whether or not the pass
   * succeeded.
   */
  public CompletionStage<Void> started() {
    return started;
  }

  public PeerPaths paths() {
    return paths;
  }

  public void publish(PeerPaths snapshot) {
    boolean changed = !snapshot.equals(paths);
    paths = snapshot;
    if (changed) {
      notifyChange();
    }
  }

  public RemoteClusterPaths clusters() {
    return clusters;
  }

  public void publish(RemoteClusterPaths snapshot) {
    clusters = snapshot;
  }

  public RemoteClusterRejections clusterRejections() {
    return clusterRejections;
  }

  public void publish(RemoteClusterRejections snapshot) {
    clusterRejections = snapshot;
  }

  public TunnelHealthByPeer tunnels() {
    return tunnels;
  }

  public void publish(TunnelHealthByPeer snapshot) {
    tunnels = snapshot;
    if (changeLatencies.isPending() && health() == PathHealth.HEALTHY && isOfLatestPlan(snapshot)) {
      changeLatencies.tunnelsProbed(System.nanoTime());
    }
  }

  private boolean isOfLatestPlan(TunnelHealthByPeer snapshot) {
    var latest = viewAndPlan;
    return latest != null
        && latest.plan().peers().size() == snapshot.health().size()
        && latest.plan().peers().values().stream()
            .allMatch(peer -> snapshot.health().containsKey(peer.name()));
  }

  public OutboxStatus reports() {
    return reports;
  }

  public void publish(OutboxStatus snapshot) {
    reports = snapshot;
  }

  /**
   * Returns the overall health of the node. The node is down if its pods can reach no peer, and
   * degraded if any tunnel is unhealthy, a fault is active, or the plan is only partly applied.
   * {@link LocalNodeHealth} excludes the problems that peers cause.
   */
  public PathHealth health() {
    var peerHealth =
        tunnels.health().values().stream()
            .filter(each -> !each.isIdleSpare())
            .map(PeerHealth::health)
            .toList();
    var plan = host.plan();
    if (plan == null
        || (tunnels.health().isEmpty() && !(paths.peers().isEmpty() && plan.peers().isEmpty()))) {
      return PathHealth.UNKNOWN;
    }
    if (!peerHealth.isEmpty() && peerHealth.stream().allMatch(PathHealth.DOWN::equals)) {
      return PathHealth.DOWN;
    }
    if (peerHealth.contains(PathHealth.UNKNOWN) && !peerHealth.contains(PathHealth.DOWN)) {
      return PathHealth.UNKNOWN;
    }
    boolean faultFree = host.fullyApplied() && problems.faults().isEmpty();
    return faultFree && peerHealth.stream().allMatch(PathHealth.HEALTHY::equals)
        ? PathHealth.HEALTHY
        : PathHealth.DEGRADED;
  }

  /** Returns the receiver of the addresses for which a tunnel is needed. It does not block. */
  public AtomicReference<Consumer<IpAddress>> peerPackets() {
    return peerPackets;
  }

  /** Passes an address to the receiver of {@link #peerPackets}. */
  public void connect(IpAddress address) {
    Objects.requireNonNull(peerPackets.get()).accept(address);
  }

  /** Returns the flag with which a check asks an idle node for gossip that it can observe. */
  public AtomicBoolean gossipRequested() {
    return gossipRequested;
  }

  /** Returns the quality of the path to the named peer. */
  public PathQuality quality(String peer) {
    var health = tunnels().health().get(peer);
    return health == null || health.health() == PathHealth.DOWN
        ? PathQuality.UNKNOWN
        : health.quality();
  }

  /** Returns the quality of the fastest working tunnel to or from a connector. */
  public PathQuality link() {
    var state = viewAndPlan();
    if (state == null) {
      return PathQuality.UNKNOWN;
    }
    return state.plan().peers().values().stream()
        .filter(peer -> peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR)
        .map(peer -> quality(peer.name()))
        .filter(PathQuality::isMeasured)
        .min(Comparator.comparingDouble(PathQuality::roundTripMillis))
        .orElse(PathQuality.UNKNOWN);
  }

  /** Returns the task that collects this node's zipped support bundle. */
  public Callable<byte[]> supportBundle() {
    return supportBundle;
  }

  public void setSupportBundle(Callable<byte[]> collector) {
    supportBundle = collector;
  }

  /** Returns how each endpoint of an unreachable connector has failed, by connector name. */
  public AtomicReference<Map<String, Map<ConnectorEndpoint, String>>> connectorFailures() {
    return connectorFailures;
  }
}
