// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static io.selvedge.node.status.MonotonicClock.nowMillis;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.paths.IcmpProber;
import io.selvedge.node.paths.IkeProber;
import io.selvedge.node.paths.Prober;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.timer.AdaptiveTicker;
import io.selvedge.node.timer.TunnelPollingThrottle;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPollingSelector;
import io.selvedge.paths.liveness.LatencyClassifier;
import io.selvedge.paths.sa.RetryState;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Probes all peers from the pod network and publishes their health to the status registry. Also
 * diagnoses the cause when a path is down, and measures the path MTU when a path is up. Slow
 * diagnostic tasks run one at a time on a separate thread.
 */
public final class PeerHealthProbeActor extends AbstractBehavior<PeerHealthProbeActor.Command> {
  private static final Duration TICK = Duration.ofSeconds(1);

  /**
   * The longest time between two evaluations while the actor is idle. Every event that can change
   * the result ends the idle state.
   */
  private static final long IDLE_EVALUATION_MILLIS = 20_000;

  /**
   * The delay before health is re-evaluated after a reply on a path that was not healthy, so that a
   * recovery is reported quickly.
   */
  private static final Duration RECOVERY_DELAY = Duration.ofMillis(100);

  /**
   * The maximum number of peers for which health is re-evaluated immediately when an unhealthy path
   * replies. With so few peers, the evaluation costs less than scheduling a timer.
   */
  private static final int IMMEDIATE_MAX_PEERS = 8;

  /**
   * The peer count above which a recovery is reported only at the next tick, because each
   * evaluation covers all peers.
   */
  private static final int FAST_RECOVERY_MAX_PEERS = 256;

  /** A message that the {@link PeerHealthProbeActor} accepts. */
  public sealed interface Command {}

  /** Reports that a plan has been applied to the host, so that its peers must be probed. */
  public record PlanApplied(NodeNetworkPlan plan) implements Command {}

  private record ProbeAnswered(IpAddress address, double millis) implements Command {}

  private record ProbeMissed(IpAddress address) implements Command {}

  private record Tick() implements Command {}

  /** Delivers the result of a diagnostic task as a callback to run on the actor's thread. */
  private record TaskFinished(Runnable callback) implements Command {}

  /** Reports that another program has changed the host's firewall rules. */
  private record FirewallChanged() implements Command {}

  /** Reports that a pod has retransmitted a TCP SYN. */
  private record SynRetransmitted() implements Command {}

  /**
   * Creates probers. {@code inCloud} is true on a cloud agent. The {@code listener} may be called
   * from any thread.
   */
  @FunctionalInterface
  public interface ProberFactory {
    Prober open(
        CommandRunner commands, IpAddress source, boolean inCloud, IcmpProber.Listener listener);
  }

  /**
   * The dependencies of the {@link PeerHealthProbeActor}.
   *
   * @param host runs programs on the node
   * @param pod runs programs in the probe pod
   * @param ikeProbers creates probers that check whether IKE daemons respond
   * @param onFirewallChange registers a callback for when another program adds a firewall rule
   * @param onSynRetransmit registers a callback for when a pod's TCP connection attempt gets no
   *     response
   * @param probeFaster increases the probe rate briefly
   * @param busy reports whether the host is overloaded
   * @param idle reports whether the pods of an edge send no traffic
   * @param hostChecks checks the traffic that the probes do not cover
   * @param core receives probe results and path MTUs for the node's core logic
   */
  public record Dependencies(
      CommandRunner host,
      CommandRunner pod,
      ProberFactory probers,
      Function<Consumer<IkeEndpoint>, IkeProber> ikeProbers,
      Consumer<Runnable> onFirewallChange,
      Consumer<Runnable> onSynRetransmit,
      Runnable probeFaster,
      BooleanSupplier busy,
      BooleanSupplier idle,
      HostChecks hostChecks,
      Consumer<NodeAgentInputEvent> core,
      NodeStatusRegistry statusRegistry) {}

  /**
   * The key that assigns a probe target to a prober. Connectors get a separate prober, so that
   * their probe rate does not depend on the number of other peers. Equal rates are needed to
   * compare connectors with each other.
   */
  private record ProberKey(ProbeSource from, boolean forConnectors) {}

  private final Dependencies deps;
  private final TimerScheduler<Command> timers;
  private final AdaptiveTicker<Command> ticker;
  private final PathDiagnoser diagnoser;
  private final IcmpProber.Listener listener;
  private final HealthProbeHistory history = new HealthProbeHistory();
  private final LatencyClassifier latencies = new LatencyClassifier();
  private final PeerFaultDiagnosisCache diagnoses = new PeerFaultDiagnosisCache();
  private final DiagnosisQueue tasks;
  private final Map<ProberKey, Prober> probers = new HashMap<>();
  private final PathMtuTracker pathMtus;
  private final RemoteClusterMtuMonitor clusterMtus;
  private final TcpUdpProbe tcpUdpProbe = new TcpUdpProbe();
  private final ProbeTargetCache probeTargets;
  private final PeerHealthEvaluator evaluator;
  private final HealthChangeDetector changes = new HealthChangeDetector();

  private final PeerPollingSelector activePeers = new PeerPollingSelector();
  private final TunnelPollingThrottle throttle = new TunnelPollingThrottle();
  private PersistentSortedMap<String, PeerPath> lastPaths = PersistentSortedMap.empty();
  private PersistentSortedMap<String, PeerHealth> healths = PersistentSortedMap.empty();

  /**
   * The peers that are throttled for flooding this node. They are not probed, because the replies
   * would be dropped along with their other traffic.
   */
  private Set<IpAddress> throttled = Set.of();

  private @Nullable NodeNetworkPlan plan;

  /** The plan with only the {@link PeerPollingSelector}, which are probed. */
  private @Nullable NodeNetworkPlan probed;

  private long evaluatedAt;

  /** Limits the fast probes that confirm a latency change, which jitter requests constantly. */
  private @Nullable RetryState latencyCheck;

  /** Whether the published time of a peer's last reply is outdated. */
  private boolean hasNewReplies;

  private Map<IpAddress, IpAddress> connectors = Map.of();
  private @Nullable NodeAgentInputEvent lastConnectorReport;
  private @Nullable NodeAgentInputEvent lastRelayReport;
  private PersistentSortedMap<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> lastPeerReport =
      PersistentSortedMap.empty();

  private PeerHealthProbeActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies deps) {
    super(context);
    this.deps = deps;
    this.timers = timers;
    this.pathMtus = new PathMtuTracker(deps.statusRegistry().flightRecorder()::hasTraffic);
    this.clusterMtus =
        new RemoteClusterMtuMonitor(deps.host(), deps.statusRegistry(), deps.core(), deps.idle());
    this.probeTargets = new ProbeTargetCache(deps.host(), deps.pod());
    this.evaluator =
        new PeerHealthEvaluator(
            probeTargets,
            history,
            tcpUdpProbe,
            pathMtus,
            diagnoses,
            deps.statusRegistry().problems(),
            deps.hostChecks().firewall(),
            MonotonicClock::nowMillis);
    this.diagnoser = new PathDiagnoser(deps.host(), deps.ikeProbers(), deps.hostChecks().drops());
    var self = context.getSelf();
    this.tasks =
        new DiagnosisQueue(
            callback -> self.tell(new TaskFinished(callback)),
            deps.busy(),
            MonotonicClock::nowMillis);
    deps.onFirewallChange().accept(() -> self.tell(new FirewallChanged()));
    deps.onSynRetransmit().accept(() -> self.tell(new SynRetransmitted()));
    this.listener =
        new IcmpProber.Listener() {

          @Override
          public void answered(IpAddress address, double millis) {
            self.tell(new ProbeAnswered(address, millis));
          }

          @Override
          public void missed(IpAddress address) {
            self.tell(new ProbeMissed(address));
          }
        };
    ticker = new AdaptiveTicker<>(context, timers, new Tick(), TICK, AdaptiveTicker.IDLE_INTERVAL);
    deps.statusRegistry().onChange("health", ticker::wake);
  }

  public static Behavior<Command> create(Dependencies deps) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new PeerHealthProbeActor(context, timers, deps)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(PlanApplied.class, this::onPlanApplied)
        .onMessage(ProbeAnswered.class, this::onAnswered)
        .onMessage(ProbeMissed.class, this::onMissed)
        .onMessage(TaskFinished.class, this::onTaskFinished)
        .onMessage(FirewallChanged.class, _ -> onFirewallChanged())
        .onMessage(SynRetransmitted.class, _ -> onSynRetransmitted())
        .onMessage(Tick.class, _ -> onTick())
        .onSignal(PreRestart.class, _ -> stop())
        .onSignal(PostStop.class, _ -> stop())
        .build();
  }

  private Behavior<Command> onPlanApplied(PlanApplied applied) {
    if (!applied.plan().equals(plan)) {
      ticker.wake();
    }
    plan = applied.plan();
    updateProbed(applied.plan());
    return this;
  }

  /** Selects the peers to probe, and returns the plan with only those. */
  private NodeNetworkPlan updateProbed(NodeNetworkPlan applied) {
    var paths = PersistentSortedMap.copyOf(deps.statusRegistry().paths().peers());
    var connected =
        paths.values().stream()
            .filter(path -> path.state() == PeerPath.State.UP)
            .map(PeerPath::peer);
    var next = applied.withPeers(activePeers.update(applied.peers(), connected, nowMillis()));
    var flooding = deps.statusRegistry().throttled().peers();
    if (probed == null || !next.equals(probed) || !flooding.equals(throttled)) {
      probed = next;
      throttled = flooding;
      watch(next);
    }
    onPathsChanged(paths);
    return probed;
  }

  private void watch(NodeNetworkPlan current) {
    connectors = probeTargets.connectorsByTarget(current);
    boolean inCloud = !current.cloud().connectorAddresses().isEmpty();
    var targetsByProber = new HashMap<ProberKey, SortedSet<IpAddress>>();
    var all = new TreeSet<IpAddress>();
    for (var peer : current.peers().values()) {
      if (throttled.contains(peer.address())) {
        continue;
      }
      for (var probeTarget : probeTargets.of(current, peer)) {
        var key = new ProberKey(probeTarget.from(), connectors.containsKey(probeTarget.target()));
        targetsByProber.computeIfAbsent(key, _ -> new TreeSet<>()).add(probeTarget.target());
        all.add(probeTarget.target());
      }
    }
    probers
        .entrySet()
        .removeIf(each -> {
          boolean idle = !targetsByProber.containsKey(each.getKey());
          if (idle) {
            each.getValue().close();
          }
          return idle;
        });
    targetsByProber.forEach((key, targets) ->
        probers
            .computeIfAbsent(
                key,
                _ ->
                    deps.probers()
                        .open(key.from().commands(), key.from().source(), inCloud, listener))
            .watch(targets, targets));
    history.retain(all);
    latencies.retain(all);
  }

  private Behavior<Command> onAnswered(ProbeAnswered answer) {
    boolean wasHealthy = history.of(answer.address(), nowMillis()).health() == PathHealth.HEALTHY;
    history.answered(answer.address(), answer.millis(), nowMillis());
    hasNewReplies = true;
    int distance = latencies.of(answer.address());
    // Probe faster to confirm a latency change, unless the host is overloaded (which inflates
    // round-trip times) or has no services that use the latency.
    if (!deps.busy().getAsBoolean()
        && latencies.answered(answer.address(), answer.millis(), nowMillis())
        && deps.statusRegistry().serviceState().locality() != null
        && RetryState.isDue(latencyCheck, nowMillis())) {
      latencyCheck = RetryState.after(latencyCheck, nowMillis(), 1_000, 600_000);
      probers.values().forEach(prober -> prober.probeFast(new TreeSet<>(Set.of(answer.address()))));
    }
    if (distance != latencies.of(answer.address())) {
      latencyCheck = null;
    }
    if (!wasHealthy || distance != latencies.of(answer.address())) {
      ticker.wake();
    }
    reportConnector(answer.address(), true);
    if (!wasHealthy && plan != null && plan.peers().size() <= IMMEDIATE_MAX_PEERS) {
      return onTick();
    }
    if (!wasHealthy
        && plan != null
        && plan.peers().size() <= FAST_RECOVERY_MAX_PEERS
        && !timers.isTimerActive(RECOVERY_DELAY)) {
      timers.startSingleTimer(RECOVERY_DELAY, new Tick(), RECOVERY_DELAY);
    }
    return this;
  }

  private Behavior<Command> onMissed(ProbeMissed miss) {
    ticker.wake();
    history.missed(miss.address(), nowMillis());
    reportConnector(miss.address(), false);
    return this;
  }

  private void reportConnector(IpAddress target, boolean answered) {
    var connector = connectors.get(target);
    if (connector != null) {
      deps.core().accept(new NodeAgentInputEvent.ConnectorForwardingProbed(connector, answered));
    }
    if (plan == null || plan.cloud().connectorAddresses().isEmpty()) {
      return;
    }
    var report =
        new NodeAgentInputEvent.ConnectorUnresponsive(
            plan.cloud().connectorAddresses().stream()
                .filter(address -> history.of(address, nowMillis()).health() == PathHealth.DOWN)
                .collect(Collectors.toSet()));
    if (!report.equals(lastConnectorReport)) {
      lastConnectorReport = report;
      deps.core().accept(report);
    }
  }

  private Behavior<Command> onTaskFinished(TaskFinished finished) {
    ticker.wake();
    finished.callback().run();
    return this;
  }

  /** Repeats all diagnoses after a firewall change, which may have blocked or unblocked traffic. */
  private Behavior<Command> onFirewallChanged() {
    ticker.wake();
    diagnoses.invalidate();
    diagnoser.onFirewallChanged();
    pathMtus.invalidate(nowMillis());
    tcpUdpProbe.invalidate(nowMillis());
    return this;
  }

  /** Rechecks TCP to all peers, because the notification does not identify the destination. */
  private Behavior<Command> onSynRetransmitted() {
    ticker.wake();
    tcpUdpProbe.invalidate(nowMillis());
    return this;
  }

  private Behavior<Command> onTick() {
    deps.statusRegistry().heartbeats().beat("health");
    var applied = plan;
    if (applied == null) {
      return this;
    }
    if (!throttle.isRoutineDue(nowMillis())) {
      deps.hostChecks().tick(applied);
      return this;
    }
    if (ticker.isSlow() && !isEvaluationDue() && !clusterMtus.isDue(applied)) {
      deps.hostChecks().tick(applied);
      ticker.endTick(canChecksWait());
      return this;
    }
    evaluatedAt = nowMillis();
    hasNewReplies = false;
    var current = updateProbed(applied);
    var paths = lastPaths;
    var round = activePeers.nextRound();
    round.removed().forEach(peer -> healths = healths.with(peer.name(), null));
    for (var peer : round.examined().values()) {
      var health = evaluate(current, peer, paths.get(peer.name()));
      if (!health.equals(healths.get(peer.name()))) {
        healths = healths.with(peer.name(), health);
      }
      deps.statusRegistry().flightRecorder().observe(health);
    }
    pathMtus.retain(healths.keySet());
    clusterMtus.request(applied, tasks);
    requestTcpUdpCheck(current);
    requestDiagnosis(current);
    tasks.endRound(current.peers().size());
    deps.statusRegistry().publish(new NodeStatusRegistry.TunnelHealthByPeer(healths));
    deps.hostChecks().tick(applied);
    reportPeers(current, round);
    var own = LocalNodeHealth.of(deps.statusRegistry());
    changes
        .observe(round, current.peers().keySet(), healths, own, nowMillis())
        .forEach(deps.core());
    var verified =
        new NodeAgentInputEvent.RelayedPathsVerified(
            PeerHealthEvaluator.verifiedRelays(current, paths, healths));
    if (!verified.equals(lastRelayReport)) {
      lastRelayReport = verified;
      deps.core().accept(verified);
    }
    throttle.recordPoll(current.peers().size(), evaluatedAt, nowMillis());
    ticker.endTick(
        own.health() == PathHealth.HEALTHY
            && healths.values().stream()
                .allMatch(each -> each.health() == PathHealth.HEALTHY || each.isIdleSpare())
            && changes.isSettled()
            && canChecksWait());
    return this;
  }

  private PeerHealth evaluate(
      NodeNetworkPlan current, PeerTunnelPlan peer, @Nullable PeerPath path) {
    var state = deps.statusRegistry().viewAndPlan();
    var grant = state == null ? null : state.view().nodeGrant(peer.peer());
    var idle = grant != null && grant.isSpare() ? evaluator.ofIdleSpare(current, peer, path) : null;
    if (idle != null) {
      return idle;
    }
    if (!current.peers().containsKey(peer.peer())) {
      return PeerHealthEvaluator.ofInactivePeer(peer, path, healths.get(peer.name()));
    }
    var health =
        throttled.contains(peer.address()) && path != null && path.state() == PeerPath.State.UP
            ? PeerHealthEvaluator.ofFloodingPeer(peer)
            : evaluator.of(current, peer, path);
    if (path != null
        && (health.health() == PathHealth.HEALTHY || pathMtus.podFault(peer.name()) != null)) {
      requestMtuSearch(current, peer, path, health.quality());
    }
    return health;
  }

  private boolean isEvaluationDue() {
    long now = nowMillis();
    return hasNewReplies
        || now - evaluatedAt >= IDLE_EVALUATION_MILLIS
        || tcpUdpProbe.hasOutdatedResult(now)
        || deps.statusRegistry().paths().peers().values().stream()
            .anyMatch(path -> pathMtus.isDue(path, now));
  }

  /** Returns whether no host check and no diagnosis is due before the next idle tick. */
  private boolean canChecksWait() {
    long interval = AdaptiveTicker.IDLE_INTERVAL.toMillis();
    return deps.hostChecks().isIdleFor(interval) && diagnoses.nextDueAt() > nowMillis() + interval;
  }

  private void reportPeers(NodeNetworkPlan current, PeerPollingSelector.Round round) {
    var now = lastPeerReport;
    for (var peer : round.removed()) {
      now = now.with(peer.peer(), null);
    }
    for (var peer : round.examined().values()) {
      var target = probeTargets.of(current, peer).getFirst().target();
      var reported = Objects.requireNonNull(healths.get(peer.name())).health();
      // Services avoid a path that stalls or loses packets, if they have a choice.
      var immediate = history.of(target, nowMillis()).health();
      boolean worse = immediate != PathHealth.UNKNOWN && immediate.compareTo(reported) < 0;
      var result =
          new PeerHealthFlapDamper.ProbeResult(worse ? immediate : reported, latencies.of(target));
      if (!result.equals(now.get(peer.peer()))) {
        now = now.with(peer.peer(), result);
      }
    }
    if (!now.equals(lastPeerReport)) {
      lastPeerReport = now;
      deps.core().accept(new NodeAgentInputEvent.PeersProbed(now));
    }
  }

  /**
   * Increases the probe rate when any path has changed, so that a recovery is reported as quickly
   * as a failure.
   */
  private void onPathsChanged(PersistentSortedMap<String, PeerPath> paths) {
    boolean replaced = false;
    for (var peer : paths.changedKeys(lastPaths)) {
      var before = lastPaths.get(peer);
      var path = paths.get(peer);
      replaced |= before == null || path == null || before.sinceMillis() != path.sinceMillis();
      activePeers.examine(peer);
    }
    if (replaced) {
      deps.probeFaster().run();
    }
    lastPaths = paths;
  }

  private void requestDiagnosis(NodeNetworkPlan current) {
    var due = diagnoses.endRound(nowMillis());
    diagnoser.logDrops(diagnoses.keys());
    if (!due.isEmpty()) {
      tasks.request(
          true,
          DiagnosisQueue.NEVER,
          () -> {
            diagnoses.markStarted(due, nowMillis());
            return () -> diagnoser.of(due, current);
          },
          this::storeFaults);
    }
  }

  /**
   * Stores diagnosed faults. A fault on this host also triggers a drift check, because the cause
   * may be a change to managed state that the kernel did not report.
   */
  private void storeFaults(Map<String, Fault> faults) {
    diagnoses.storeFaults(faults);
    if (faults.values().stream()
        .anyMatch(each -> each.step() == FailureStage.NODE || each.step() == FailureStage.ROUTE)) {
      deps.core().accept(new NodeAgentInputEvent.DriftSuspected());
    }
  }

  /** Requests a TCP and UDP check for the peers that respond to pings from the pod network. */
  private void requestTcpUdpCheck(NodeNetworkPlan current) {
    var pinged = new TreeSet<IpAddress>();
    for (var peer : current.peers().values()) {
      for (var probeTarget : probeTargets.of(current, peer)) {
        if (probeTargets.isFromPod(probeTarget)
            && isAnswering(history.of(probeTarget.target(), nowMillis()).health())) {
          pinged.add(probeTarget.target());
        }
      }
    }
    var due = tcpUdpProbe.due(pinged, nowMillis());
    if (!due.isEmpty()) {
      int timeout =
          due.stream()
              .mapToInt(each -> history.of(each, nowMillis()).quality().timeoutMillis())
              .max()
              .orElse(0);
      tasks.request(
          tcpUdpProbe.isUrgent(due.getFirst()),
          tcpUdpProbe.checkedAt(due.getFirst()),
          () -> () -> TcpUdpProbe.unanswered(deps.pod(), due, timeout),
          unanswered -> {
            // Lost pings then distinguish a stall from a blocked protocol.
            if (unanswered.keySet().stream()
                .anyMatch(each ->
                    !tcpUdpProbe.hasFailed(each)
                        && history.of(each, nowMillis()).quality().attempts() == 1)) {
              deps.probeFaster().run();
            }
            tcpUdpProbe.storeResults(due, unanswered, nowMillis());
          });
    }
  }

  private static boolean isAnswering(PathHealth health) {
    return health == PathHealth.HEALTHY || health == PathHealth.DEGRADED;
  }

  /** Requests a path MTU measurement for the tunnel to a peer, if a measurement is due. */
  private void requestMtuSearch(
      NodeNetworkPlan current, PeerTunnelPlan peer, PeerPath path, PathQuality quality) {
    if (!quality.isSuspect() && pathMtus.isDue(path, nowMillis())) {
      tasks.request(
          false,
          pathMtus.measuredAt(path),
          () -> {
            pathMtus.markStarted(path, nowMillis());
            var podTargets =
                probeTargets.of(current, peer).stream().filter(probeTargets::isFromPod).toList();
            return () ->
                new PathMtuSearch(quality).of(probeTargets.betweenNodes(current, peer), podTargets);
          },
          mtus -> {
            if (pathMtus.store(path, mtus, nowMillis())) {
              deps.core()
                  .accept(new NodeAgentInputEvent.PathMtuMeasured(peer.address(), mtus.tunnel()));
            }
          });
    }
  }

  private Behavior<Command> stop() {
    probers.values().forEach(Prober::close);

    return this;
  }
}
