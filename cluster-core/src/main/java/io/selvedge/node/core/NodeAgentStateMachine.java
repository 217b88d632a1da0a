// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.Backoff;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.Report;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerReachability;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.LocalConditions;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerUsage;
import io.selvedge.plan.SelectedUplinks;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.report.PlanAndPathChangeReporter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that coordinates a node's components. It turns each event from one component
 * ({@link NodeAgentInputEvent}) into actions for the others ({@link NodeAgentEffect}).
 *
 * <pre>
 * records --ViewUpdated--> plan --Reconcile--> host --PlanApplied--> paths --PathsObserved--> gossip
 *                                               ^                      |
 *                                               +----DriftSuspected----+
 * </pre>
 *
 * <p>Plan and path changes are also reported to the authority. A restarted component has lost its
 * state, so the current state is then sent to all components again; the others ignore the
 * duplicates.
 *
 * <p>Not thread-safe. The effects do not depend on each other, so they may be executed on other
 * threads.
 */
public final class NodeAgentStateMachine {
  /**
   * The interval between {@link NodeAgentInputEvent.RepublishDue} events. It is long because a
   * write that failed on a full disk is likely to fail again, and each failed attempt restarts
   * gossip.
   */
  public static final Duration REPUBLISH_INTERVAL = Duration.ofMinutes(1);

  /** Unless a component has restarted, republishing waits one interval for this many records. */
  private static final int RECORDS_PER_INTERVAL = 1_000;

  private static final int LARGE_FLEET = 256;

  private final BiFunction<TrustedFabricView, LocalConditions, NodeNetworkPlan> planner;
  private final ReconcileScheduler scheduler;
  private final PlanAndPathChangeReporter reporter = new PlanAndPathChangeReporter();
  private final Map<RecordSlotKey, SignedRecord> published = new LinkedHashMap<>();
  private final List<NodeAgentEffect> effects = new ArrayList<>();
  private final Map<RecordType, Payload> localRecords = new TreeMap<>();
  private @Nullable TrustedFabricView view;
  private @Nullable TrustedServices services;
  private @Nullable TrustedPolicies policies;
  private TrustedServiceExports exports = TrustedServiceExports.NONE;
  private Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> probed = Map.of();
  private NodeAgentInputEvent.@Nullable PathsObserved lastPaths;
  private @Nullable IpAddress boundAddress;
  private boolean planningFailed;
  private int intervalsUntilRepublish;
  private Set<IpAddress> unresponsive = Set.of();
  private Map<String, ConnectorChoice> connectors = Map.of();
  private @Nullable PeerUsage usage;
  private SelectedUplinks uplinkChoice = SelectedUplinks.HOST_ROUTES;
  private UnderlayPrefixesAndRoutes underlay = UnderlayPrefixesAndRoutes.UNKNOWN;
  private SortedMap<Cidr, Cidr> overlapping = new TreeMap<>();
  private SortedSet<RecordSubjectId> reachablePeers = new TreeSet<>();
  private Set<IpAddress> remoteConnectors = Set.of();
  private NodeAgentEffect.@Nullable PublishExports localExports;

  /**
   * Creates a core without a view or a plan.
   *
   * @param planner computes the plan for each new view, for example {@link
   *     io.selvedge.plan.IncrementalPlanner}
   * @param interval the time between drift checks once the plan is applied
   * @param backoff the retry delay after a failed reconcile pass
   */
  public NodeAgentStateMachine(
      BiFunction<TrustedFabricView, LocalConditions, NodeNetworkPlan> planner,
      Duration interval,
      Backoff backoff) {
    this.planner = planner;
    this.scheduler = new ReconcileScheduler(interval, backoff, effects::add);
  }

  /** Returns the current view, or null until the fabric settings are known. */
  public @Nullable TrustedFabricView currentView() {
    return view;
  }

  /** Returns the plan for the current view, or null until the fabric settings are known. */
  public @Nullable NodeNetworkPlan desiredPlan() {
    return scheduler.desired();
  }

  /**
   * Returns the plan that was last applied to the host, or null if no plan has been applied yet.
   */
  public @Nullable NodeNetworkPlan appliedPlan() {
    return scheduler.applied();
  }

  /** Handles one event and returns the actions that the caller must execute. */
  public List<NodeAgentEffect> on(NodeAgentInputEvent input) {
    switch (input) {
      case NodeAgentInputEvent.ViewUpdated(var view) -> updateView(view);
      case NodeAgentInputEvent.ServicesUpdated(var now) -> {
        services = now;
        if (hasPolicies()) {
          updatePolicies();
        }
        updateServices();
      }
      case NodeAgentInputEvent.PoliciesUpdated(var now) -> {
        policies = now;
        updatePolicies();
      }
      case NodeAgentInputEvent.ExportsUpdated(var now) -> {
        exports = now;
        updateServices();
      }
      case NodeAgentInputEvent.PeersProbed(var peers) -> {
        probed = peers;
        updateServices();
      }
      case NodeAgentInputEvent.RelayedPathsVerified(var paths) -> {
        reporter.verifiedRelays(paths);
        reportPaths();
      }
      case NodeAgentInputEvent.LocalRecordChanged(var payload) -> {
        localRecords.put(payload.type(), payload);
        effects.add(new NodeAgentEffect.PublishLocalRecord(payload));
      }
      case NodeAgentInputEvent.LocalExportsChanged(var parts) -> {
        localExports = new NodeAgentEffect.PublishExports(parts);
        effects.add(localExports);
      }
      case NodeAgentInputEvent.RemoteConnectorsChanged(var reachable) ->
          setRemoteConnectors(reachable);
      case NodeAgentInputEvent.HostNetworkChanged(var now) -> updateHostNetwork(now);
      case NodeAgentInputEvent.ConnectorUnresponsive(var addresses) -> {
        unresponsive = addresses;
        replan();
      }
      case NodeAgentInputEvent.ConnectorsChosen(var choices) -> {
        connectors = choices;
        replan();
      }
      case NodeAgentInputEvent.PeerUsageChanged(var now) -> {
        usage = now;
        replan();
      }
      case NodeAgentInputEvent.UplinkChanged(var other) -> {
        uplinkChoice = other;
        replan();
      }
      case NodeAgentInputEvent.PlanApplied(var plan) -> onPlanApplied(plan);
      case NodeAgentInputEvent.PlanPartlyApplied(var plan) -> {
        if (scheduler.onPartlyApplied(plan)) {
          activate(plan);
        }
      }
      case NodeAgentInputEvent.ReconcileFailed _ -> scheduler.onFailed();
      case NodeAgentInputEvent.DriftSuspected _ -> {
        scheduler.resync(true);
        effects.add(new NodeAgentEffect.RecheckPaths());
      }
      case NodeAgentInputEvent.PathRoutesLost _ -> effects.add(new NodeAgentEffect.RecheckPaths());
      case NodeAgentInputEvent.ResyncDue _ -> scheduler.resync(false);
      case NodeAgentInputEvent.PathMtuMeasured(var peer, var mtu) ->
          effects.add(new NodeAgentEffect.SetPathMtu(peer, mtu));
      case NodeAgentInputEvent.ConnectorForwardingProbed(var connector, var answered) ->
          effects.add(new NodeAgentEffect.DeliverForwardingProbeResult(connector, answered));
      case NodeAgentInputEvent.PathsObserved seen -> onPathsObserved(seen);
      case NodeAgentInputEvent.FellBackToRelay(var peer) ->
          effects.add(new NodeAgentEffect.AnnounceRelayFallback(peer));
      case NodeAgentInputEvent.PeerFellBackToRelay(var peer) ->
          effects.add(new NodeAgentEffect.RecheckPath(peer));
      case NodeAgentInputEvent.AuthorityRecordsPublished(var records) -> {
        records.forEach(record ->
            published.merge(
                record.slot(),
                record,
                (old, now) -> old.version().compareTo(now.version()) > 0 ? old : now));
        effects.add(new NodeAgentEffect.PublishAuthorityRecords(records));
      }
      case NodeAgentInputEvent.ReportsDelivered(var lossless) ->
          report(reporter.delivered(lossless));
      case NodeAgentInputEvent.HealthChanged(var peer, var change) ->
          report(reporter.onHealthChanged(peer, change));
      case NodeAgentInputEvent.RepublishDue _ -> republish();
      case NodeAgentInputEvent.ComponentStarted _ -> {
        intervalsUntilRepublish = 0;
        resendState();
      }
    }
    var result = List.copyOf(effects);
    effects.clear();
    return result;
  }

  private void updateView(TrustedFabricView newView) {
    if (newView.settings() == null) {
      return; // The fabric settings have not arrived yet, so leave the host's configuration
      // unchanged.
    }
    view = newView;
    report(reporter.onEpoch(newView.epoch()));
    plan(newView);
    effects.add(new NodeAgentEffect.UpdateReportingView(newView));
    updatePolicies();
    updateServices();
    join();
  }

  /**
   * Requests an update of the Service load-balancing rules, but only once the services have been
   * loaded. An earlier update would delete the working rules that the previous process left in the
   * kernel.
   */
  private void updateServices() {
    var plan = scheduler.applied();
    if (services != null && view != null && plan != null) {
      effects.add(new NodeAgentEffect.UpdateServices(services, view, plan, probed, exports));
    }
  }

  /**
   * Passes the desired plan until a plan with a pod network is applied. The ports of a new node
   * must be closed before its first pod starts. After a reboot they are closed already, and must
   * not wait for the routes, the firewall or the IKE daemons, any of which may fail.
   */
  private void updatePolicies() {
    var plan = scheduler.applied();
    var desired = scheduler.desired();
    if (desired != null && !desired.cni().isEmpty() && (plan == null || plan.cni().isEmpty())) {
      plan = desired;
    }
    // The rules of a policy depend on the Services that have endpoints in a host network.
    var used = hasPolicies() ? services : TrustedServices.NONE;
    if (policies != null && view != null && plan != null && used != null) {
      effects.add(new NodeAgentEffect.UpdatePolicies(policies, view, plan, used));
    }
  }

  private boolean hasPolicies() {
    var snapshot = policies == null ? null : policies.snapshot();
    return snapshot != null && !snapshot.policies().isEmpty();
  }

  private void replan() {
    if (view != null) {
      plan(view);
    }
  }

  private void plan(TrustedFabricView newView) {
    try {
      var plan =
          planner.apply(
              newView,
              new LocalConditions(
                  connectors, uplinkChoice, underlay, reachablePeers, unresponsive, usage));
      var overlaps = underlay.overlaps(newView);
      if (!overlaps.equals(overlapping)) {
        overlapping = overlaps;
        effects.add(new NodeAgentEffect.WarnAddressOverlaps(overlaps));
      }
      if (planningFailed) {
        planningFailed = false;
        effects.add(new NodeAgentEffect.SetPlanningFault(null));
      }
      scheduler.setDesired(plan);
      report(reporter.planned(plan));
    } catch (RuntimeException bug) {
      planningFailed = true;
      effects.add(new NodeAgentEffect.SetPlanningFault(bug));
    }
  }

  private void updateHostNetwork(UnderlayPrefixesAndRoutes now) {
    boolean changed = !now.equals(underlay);
    underlay = now;
    if (changed && view != null) {
      plan(view);
    }
  }

  private void onPlanApplied(NodeNetworkPlan plan) {
    if (scheduler.onApplied(plan)) {
      activate(plan);
    }
  }

  private void activate(NodeNetworkPlan plan) {
    effects.add(new NodeAgentEffect.UpdatePaths(plan));
    updatePolicies();
    updateServices();
    if (plan.ownAddress() != null) {
      boundAddress = plan.ownAddress();
      effects.add(new NodeAgentEffect.BindFabricAddress(plan.ownAddress()));
      join();
    }
  }

  private void join() {
    if (boundAddress != null && view != null) {
      effects.add(new NodeAgentEffect.JoinAkkaCluster(view));
    }
  }

  private void onPathsObserved(NodeAgentInputEvent.PathsObserved seen) {
    var reachability = PeerReachability.of(seen.plan(), seen.observed(), seen.paths());
    if (!reachability.peers().equals(reachablePeers)) {
      boolean hopsChanged =
          seen.plan().isForwarding()
              && seen.plan().assignment().preferred().stream()
                  .anyMatch(
                      each -> reachability.peers().contains(each) != reachablePeers.contains(each));
      reachablePeers = reachability.peers();
      effects.add(new NodeAgentEffect.SetReachablePeers(reachablePeers));
      if (hopsChanged || !seen.plan().cloud().connectorsByRemotePrefix().isEmpty()) {
        replan();
      }
    }
    if (!reachability.observedEndpoints().isEmpty()) {
      effects.add(new NodeAgentEffect.SetObservedEndpoints(reachability.observedEndpoints()));
    }
    lastPaths = seen;
    reportPaths();
  }

  private void setRemoteConnectors(Set<IpAddress> reachable) {
    if (!reachable.equals(remoteConnectors)) {
      remoteConnectors = reachable;
      effects.add(new NodeAgentEffect.SetRemoteConnectors(reachable));
    }
  }

  private void reportPaths() {
    if (lastPaths != null) {
      report(
          reporter.onPathsObserved(
              lastPaths.plan(), lastPaths.observed(), lastPaths.paths(), this::isDown));
    }
  }

  private boolean isDown(RecordSubjectId peer) {
    return probed.get(peer) instanceof PeerHealthFlapDamper.ProbeResult(var health, _)
        && health == PathHealth.DOWN;
  }

  /** Returns whether a report only shows that a large fleet has a node that never was online. */
  private boolean isAboutUnusedNode(Report report) {
    return report instanceof Report.Tunnel tunnel
        && tunnel.stage() == Report.TunnelStage.PLANNED
        && view != null
        && view.grants().size() > LARGE_FLEET
        && view.endpoint(tunnel.peer()) == null;
  }

  private void report(List<Report> all) {
    var reports = all.stream().filter(each -> !isAboutUnusedNode(each)).toList();
    if (!reports.isEmpty()) {
      effects.add(new NodeAgentEffect.EnqueueReports(reports));
    }
  }

  private void resendState() {
    updatePolicies();
    if (scheduler.applied() != null) {
      effects.add(new NodeAgentEffect.UpdatePaths(scheduler.applied()));
    }
    if (boundAddress != null) {
      effects.add(new NodeAgentEffect.BindFabricAddress(boundAddress));
    }
    if (view != null) {
      effects.add(new NodeAgentEffect.UpdateReportingView(view));
      effects.add(new NodeAgentEffect.SetReachablePeers(reachablePeers));
    }
    if (!remoteConnectors.isEmpty()) {
      effects.add(new NodeAgentEffect.SetRemoteConnectors(remoteConnectors));
    }
    if (localExports != null) {
      effects.add(localExports);
    }
    localRecords
        .values()
        .forEach(payload -> effects.add(new NodeAgentEffect.PublishLocalRecord(payload)));
    updateServices();
  }

  private void republish() {
    if (--intervalsUntilRepublish <= 0 && !published.isEmpty()) {
      intervalsUntilRepublish = 1 + published.size() / RECORDS_PER_INTERVAL;
      effects.add(new NodeAgentEffect.PublishAuthorityRecords(published.values()));
    }
  }
}
