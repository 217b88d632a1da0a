// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.Payload;
import io.selvedge.model.PodSelector;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestKeys;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the effects that each input produces on node 1, while the membership of its Community
 * changes.
 */
class NodeAgentStateMachineTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final List<NodeShape> EDGES =
      List.of(
          new NodeShape(1, "a", Attachment.NATED),
          new NodeShape(2, "b", Attachment.PUBLIC),
          new NodeShape(3, "c", Attachment.PUBLIC));

  private final NodeAgentStateMachine core = core(1);
  private final TrustedFabricView alone = view(1);
  private final TrustedFabricView pair = view(1, 2);
  private final TrustedFabricView three = view(1, 2, 3);

  @Test
  void reconcilesNewPlanWhenViewChanges() {
    assertThat(core.on(new NodeAgentInputEvent.ViewUpdated(pair)))
        .contains(
            new NodeAgentEffect.Reconcile(plan(pair), ReconcileKind.CHANGE),
            new NodeAgentEffect.UpdateReportingView(pair));
    assertThat(core.desiredPlan()).isEqualTo(plan(pair));
    assertThat(core.appliedPlan()).isNull();
  }

  @Test
  void keepsPlanWhenFabricSettingsAreMissing() {
    applyView(pair);
    var nothing = TrustedFabricView.of(List.of(), Fabrics.AUTHORITY);
    assertThat(core.on(new NodeAgentInputEvent.ViewUpdated(nothing))).isEmpty();
    assertThat(core.desiredPlan()).isEqualTo(plan(pair));
  }

  @Test
  void updatesPathsAndBindsAddressWhenPlanIsApplied() {
    core.on(new NodeAgentInputEvent.ViewUpdated(pair));
    assertThat(core.on(new NodeAgentInputEvent.PlanApplied(plan(pair))))
        .containsExactlyInAnyOrder(
            new NodeAgentEffect.UpdatePaths(plan(pair)),
            new NodeAgentEffect.BindFabricAddress(Fabrics.fabricAddress(1)),
            new NodeAgentEffect.JoinAkkaCluster(pair),
            new NodeAgentEffect.ScheduleResync(INTERVAL));
    assertThat(core.appliedPlan()).isEqualTo(plan(pair));
  }

  @Test
  void updatesPoliciesWhileNoPlanCanBeApplied() {
    var policies = new NodeAgentInputEvent.PoliciesUpdated(TrustedPolicies.NONE);
    var update =
        new NodeAgentEffect.UpdatePolicies(
            TrustedPolicies.NONE, pair, plan(pair), TrustedServices.NONE);
    assertThat(core.on(policies)).isEmpty();
    assertThat(core.on(new NodeAgentInputEvent.ViewUpdated(pair))).contains(update);

    core.on(new NodeAgentInputEvent.ReconcileFailed());
    assertThat(core.on(policies)).containsExactly(update);
  }

  @Test
  void updatesExistingPoliciesWhenServicesChange() {
    var policy =
        new NetworkPolicy(
            NetworkPolicy.Tier.NAMESPACE,
            "shop",
            "p",
            0,
            PodSelector.inNamespace("shop", LabelSelector.of(Map.of())),
            new TreeMap<>());
    var snapshot =
        new TrustedPolicies.Snapshot(
            true, true, 0, Map.of(policy.id(), policy), Map.of(), Map.of(), Set.of());
    var policies = new TrustedPolicies(snapshot, false, Map.of(), Map.of());
    var services = new NodeAgentInputEvent.ServicesUpdated(TrustedServices.NONE);
    applyView(pair);
    core.on(new NodeAgentInputEvent.PoliciesUpdated(policies));

    assertThat(core.on(services))
        .contains(
            new NodeAgentEffect.UpdatePolicies(policies, pair, plan(pair), TrustedServices.NONE));

    core.on(new NodeAgentInputEvent.PoliciesUpdated(TrustedPolicies.NONE));
    assertThat(core.on(services)).noneMatch(NodeAgentEffect.UpdatePolicies.class::isInstance);
  }

  @Test
  void joinsAkkaClusterOnlyAfterAddressIsBound() {
    assertThat(core.on(new NodeAgentInputEvent.ViewUpdated(pair)))
        .doesNotContain(new NodeAgentEffect.JoinAkkaCluster(pair));
    core.on(new NodeAgentInputEvent.PlanApplied(plan(pair)));
    assertThat(core.on(new NodeAgentInputEvent.ViewUpdated(three)))
        .contains(new NodeAgentEffect.JoinAkkaCluster(three));
  }

  @Test
  void appliesOnlyLatestPlanQueuedDuringPass() {
    core.on(new NodeAgentInputEvent.ViewUpdated(alone));
    assertThat(passes(core.on(new NodeAgentInputEvent.ViewUpdated(pair)))).isEmpty();
    assertThat(passes(core.on(new NodeAgentInputEvent.ViewUpdated(three)))).isEmpty();
    assertThat(passes(core.on(new NodeAgentInputEvent.PlanApplied(plan(alone)))))
        .containsExactly(new NodeAgentEffect.Reconcile(plan(three), ReconcileKind.CHANGE));
  }

  @Test
  void checksAppliedPlanForDriftEveryInterval() {
    applyView(pair);
    assertThat(core.on(new NodeAgentInputEvent.ResyncDue()))
        .containsExactly(new NodeAgentEffect.Reconcile(plan(pair), ReconcileKind.DRIFT));
    assertThat(core.on(new NodeAgentInputEvent.PlanApplied(plan(pair))))
        .containsExactly(new NodeAgentEffect.ScheduleResync(INTERVAL));
  }

  @Test
  void retriesFailedPassWithBackoff() {
    core.on(new NodeAgentInputEvent.ViewUpdated(pair));
    for (int seconds : new int[] {1, 2, 4, 8, 10, 10}) {
      assertThat(core.on(new NodeAgentInputEvent.ReconcileFailed()))
          .containsExactly(new NodeAgentEffect.ScheduleResync(SECOND.multipliedBy(seconds)));
      assertThat(passes(core.on(new NodeAgentInputEvent.ResyncDue()))).hasSize(1);
    }
    core.on(new NodeAgentInputEvent.PlanApplied(plan(pair)));
    core.on(new NodeAgentInputEvent.ResyncDue());
    assertThat(core.on(new NodeAgentInputEvent.ReconcileFailed()))
        .containsExactly(new NodeAgentEffect.ScheduleResync(SECOND));
  }

  /** If one IKE daemon fails to start, the tunnels of the other daemon must still be managed. */
  @Test
  void usesPartlyAppliedPlanAndRetries() {
    core.on(new NodeAgentInputEvent.ViewUpdated(pair));
    assertThat(core.on(new NodeAgentInputEvent.PlanPartlyApplied(plan(pair))))
        .contains(
            new NodeAgentEffect.UpdatePaths(plan(pair)),
            new NodeAgentEffect.BindFabricAddress(Fabrics.fabricAddress(1)),
            new NodeAgentEffect.ScheduleResync(SECOND));
    assertThat(core.on(new NodeAgentInputEvent.ResyncDue()))
        .containsExactly(new NodeAgentEffect.Reconcile(plan(pair), ReconcileKind.CHANGE));
    assertThat(core.on(new NodeAgentInputEvent.PlanApplied(plan(pair))))
        .containsExactly(new NodeAgentEffect.ScheduleResync(INTERVAL));
  }

  /** The failed plan may be partly applied, so a difference was not caused by another program. */
  @Test
  void doesNotReportDriftAfterAnotherPlanFailed() {
    applyView(pair);
    core.on(new NodeAgentInputEvent.ViewUpdated(three));
    core.on(new NodeAgentInputEvent.ReconcileFailed());
    assertThat(passes(core.on(new NodeAgentInputEvent.ViewUpdated(pair))))
        .containsExactly(new NodeAgentEffect.Reconcile(plan(pair), ReconcileKind.CHANGE));
  }

  @Test
  void resyncsOnSuspectedDriftNowOrAfterRunningPass() {
    applyView(pair);
    assertThat(passes(core.on(new NodeAgentInputEvent.DriftSuspected()))).hasSize(1);
    assertThat(core.on(new NodeAgentInputEvent.DriftSuspected()))
        .containsExactly(new NodeAgentEffect.RecheckPaths());
    assertThat(core.on(new NodeAgentInputEvent.PlanApplied(plan(pair))))
        .containsExactly(new NodeAgentEffect.Reconcile(plan(pair), ReconcileKind.DRIFT));
    assertThat(core.on(new NodeAgentInputEvent.PlanApplied(plan(pair))))
        .containsExactly(new NodeAgentEffect.ScheduleResync(INTERVAL));
  }

  @Test
  void keepsLastPlanWhenPlannerThrows() {
    var bug = new IllegalStateException("planted");
    var planner = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
    var failingCore =
        new NodeAgentStateMachine(
            (view, _) -> {
              if (view.equals(three)) {
                throw bug;
              }
              return planner.next(view);
            },
            INTERVAL,
            Backoff.between(SECOND, INTERVAL));
    failingCore.on(new NodeAgentInputEvent.ViewUpdated(pair));
    assertThat(failingCore.on(new NodeAgentInputEvent.ViewUpdated(three)))
        .contains(
            new NodeAgentEffect.SetPlanningFault(bug),
            new NodeAgentEffect.UpdateReportingView(three));
    assertThat(failingCore.desiredPlan()).isEqualTo(plan(pair));
    assertThat(failingCore.on(new NodeAgentInputEvent.ViewUpdated(alone)))
        .contains(new NodeAgentEffect.SetPlanningFault(null));
    assertThat(failingCore.desiredPlan()).isEqualTo(plan(alone));
  }

  @Test
  void resendsStateToRestartedComponent() {
    assertThat(core.on(new NodeAgentInputEvent.ComponentStarted())).isEmpty();
    applyView(pair);
    core.on(pathsObserved(plan(pair), PeerPath.State.UP));
    assertThat(core.on(new NodeAgentInputEvent.ComponentStarted()))
        .containsExactlyInAnyOrder(
            new NodeAgentEffect.UpdatePaths(plan(pair)),
            new NodeAgentEffect.BindFabricAddress(Fabrics.fabricAddress(1)),
            new NodeAgentEffect.UpdateReportingView(pair),
            reach(Fabrics.subject(2)));
  }

  @Test
  void reportsReachablePeersOnlyOnChange() {
    applyView(pair);
    assertThat(core.on(pathsObserved(plan(pair), PeerPath.State.UP)))
        .contains(reach(Fabrics.subject(2)));
    assertThat(core.on(pathsObserved(plan(pair), PeerPath.State.UP))).isEmpty();
    assertThat(core.on(pathsObserved(plan(pair), PeerPath.State.DOWN))).contains(reach());
  }

  @Test
  void connectorPublishesObservedPeerEndpoints() {
    var connector = core(0);
    var plan = Fabrics.plan(0, pair);
    connector.on(new NodeAgentInputEvent.ViewUpdated(pair));
    var peer = Objects.requireNonNull(plan.peers().get(Fabrics.subject(1)));
    var from = IpAddress.parse("203.0.113.7");
    var sa =
        new IkeSa(
            1,
            Objects.requireNonNull(peer.connection()).name(),
            "node1",
            IkeSa.State.ESTABLISHED,
            false,
            Fabrics.underlay(0),
            from,
            4500,
            Duration.ZERO,
            false,
            List.of());
    var observed = new IkeSaAndRouteSnapshot(List.of(sa), List.of(), new TreeSet<>());
    assertThat(connector.on(new NodeAgentInputEvent.PathsObserved(plan, observed, new TreeMap<>())))
        .containsExactly(
            new NodeAgentEffect.SetObservedEndpoints(
                new TreeMap<>(Map.of(Fabrics.subject(1), new ObservedEndpoint(from, 4500)))));
  }

  @Test
  void reportsPlanAndTunnelChanges() {
    assertThat(reports(core.on(new NodeAgentInputEvent.ViewUpdated(pair))))
        .hasAtLeastOneElementOfType(Report.PlanChanged.class);
    assertThat(reports(core.on(new NodeAgentInputEvent.ViewUpdated(pair)))).isEmpty();
    core.on(new NodeAgentInputEvent.RelayedPathsVerified(Map.of(Fabrics.subject(2), 0L)));
    assertThat(reports(core.on(pathsObserved(plan(pair), PeerPath.State.UP))))
        .hasOnlyElementsOfType(Report.Tunnel.class)
        .hasSize(1);
  }

  @Test
  void republishesLatestAuthorityRecords() {
    assertThat(core.on(new NodeAgentInputEvent.RepublishDue())).isEmpty();
    var old = record("a", 1);
    var other = record("b", 1);
    var latest = record("a", 2);
    for (var update : List.of(old, other, latest)) {
      assertThat(core.on(new NodeAgentInputEvent.AuthorityRecordsPublished(List.of(update))))
          .containsExactly(new NodeAgentEffect.PublishAuthorityRecords(List.of(update)));
    }
    assertThat(core.on(new NodeAgentInputEvent.RepublishDue()))
        .containsExactly(new NodeAgentEffect.PublishAuthorityRecords(List.of(latest, other)));
  }

  private void applyView(TrustedFabricView view) {
    core.on(new NodeAgentInputEvent.ViewUpdated(view));
    core.on(new NodeAgentInputEvent.PlanApplied(plan(view)));
  }

  private static NodeAgentStateMachine core(int node) {
    return new NodeAgentStateMachine(
        new IncrementalPlanner(Fabrics.subject(node), Fabrics.DEFAULTS)::next,
        INTERVAL,
        Backoff.between(SECOND, Duration.ofSeconds(10)));
  }

  private static TrustedFabricView view(Integer... members) {
    return Fabrics.view(Fabrics.of(EDGES, Map.of("line", List.of(members))));
  }

  private static NodeNetworkPlan plan(TrustedFabricView view) {
    return Fabrics.plan(1, view);
  }

  /** Returns a path observation that contains only node 2, in the given state. */
  private static NodeAgentInputEvent pathsObserved(NodeNetworkPlan plan, PeerPath.State state) {
    var type = state == PeerPath.State.UP ? PeerPath.PathType.RELAY : PeerPath.PathType.NONE;
    var path = new PeerPath("node2", state, type, List.of(), List.of(), 0, PeerPath.Details.NONE);
    return new NodeAgentInputEvent.PathsObserved(
        plan,
        new IkeSaAndRouteSnapshot(List.of(), List.of(), new TreeSet<>()),
        new TreeMap<>(Map.of("node2", path)));
  }

  private static NodeAgentEffect reach(RecordSubjectId... peers) {
    return new NodeAgentEffect.SetReachablePeers(new TreeSet<>(List.of(peers)));
  }

  private static Stream<NodeAgentEffect> passes(List<NodeAgentEffect> effects) {
    return effects.stream().filter(NodeAgentEffect.Reconcile.class::isInstance);
  }

  private static List<Report> reports(List<NodeAgentEffect> effects) {
    return effects.stream()
        .filter(NodeAgentEffect.EnqueueReports.class::isInstance)
        .flatMap(effect -> ((NodeAgentEffect.EnqueueReports) effect).reports().stream())
        .toList();
  }

  private static SignedRecord record(String community, long sequence) {
    return TestKeys.signer(1)
        .sign(
            new RecordSubjectId("beijing", "community:" + community),
            new ReplicationScope.OfCommunity(community),
            new RecordVersion(1, sequence),
            new Payload.Community(community, new TreeSet<>()));
  }
}
