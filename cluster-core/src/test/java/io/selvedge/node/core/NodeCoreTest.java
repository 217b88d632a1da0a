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
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Report;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeEffect.ReconcileKind;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.Plan;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.View;
import io.selvedge.testing.TestKeys;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the effects that each input produces on node 1, while the membership of its Community
 * changes.
 */
class NodeCoreTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final List<NodeShape> EDGES =
      List.of(
          new NodeShape(1, "a", Attachment.NATED),
          new NodeShape(2, "b", Attachment.PUBLIC),
          new NodeShape(3, "c", Attachment.PUBLIC));

  private final NodeCore core = core(1);
  private final View alone = view(1);
  private final View pair = view(1, 2);
  private final View three = view(1, 2, 3);

  @Test
  void reconcilesNewPlanWhenViewChanges() {
    assertThat(core.on(new NodeInput.ViewUpdated(pair)))
        .contains(
            new NodeEffect.Reconcile(plan(pair), ReconcileKind.CHANGE),
            new NodeEffect.UpdateReportingView(pair));
    assertThat(core.desiredPlan()).isEqualTo(plan(pair));
    assertThat(core.appliedPlan()).isNull();
  }

  @Test
  void keepsPlanWhenFabricSettingsAreMissing() {
    applyView(pair);
    var nothing = View.of(List.of(), Fabrics.AUTHORITY);
    assertThat(core.on(new NodeInput.ViewUpdated(nothing))).isEmpty();
    assertThat(core.desiredPlan()).isEqualTo(plan(pair));
  }

  @Test
  void updatesPathsAndBindsAddressWhenPlanIsApplied() {
    core.on(new NodeInput.ViewUpdated(pair));
    assertThat(core.on(new NodeInput.PlanApplied(plan(pair))))
        .containsExactlyInAnyOrder(
            new NodeEffect.UpdatePaths(plan(pair)),
            new NodeEffect.BindFabricAddress(Fabrics.fabricAddress(1)),
            new NodeEffect.JoinAkkaCluster(pair),
            new NodeEffect.ScheduleResync(INTERVAL));
    assertThat(core.appliedPlan()).isEqualTo(plan(pair));
  }

  @Test
  void updatesPoliciesWhileNoPlanCanBeApplied() {
    var policies = new NodeInput.PoliciesUpdated(TrustedPolicies.NONE);
    var update =
        new NodeEffect.UpdatePolicies(TrustedPolicies.NONE, pair, plan(pair), TrustedServices.NONE);
    assertThat(core.on(policies)).isEmpty();
    assertThat(core.on(new NodeInput.ViewUpdated(pair))).contains(update);

    core.on(new NodeInput.ReconcileFailed());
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
            true, true, 0, Map.of(policy.id(), policy), Map.of(), Map.of());
    var policies = new TrustedPolicies(snapshot, false, Map.of(), Map.of());
    var services = new NodeInput.ServicesUpdated(TrustedServices.NONE);
    applyView(pair);
    core.on(new NodeInput.PoliciesUpdated(policies));

    assertThat(core.on(services))
        .contains(new NodeEffect.UpdatePolicies(policies, pair, plan(pair), TrustedServices.NONE));

    core.on(new NodeInput.PoliciesUpdated(TrustedPolicies.NONE));
    assertThat(core.on(services)).noneMatch(NodeEffect.UpdatePolicies.class::isInstance);
  }

  @Test
  void joinsAkkaClusterOnlyAfterAddressIsBound() {
    assertThat(core.on(new NodeInput.ViewUpdated(pair)))
        .doesNotContain(new NodeEffect.JoinAkkaCluster(pair));
    core.on(new NodeInput.PlanApplied(plan(pair)));
    assertThat(core.on(new NodeInput.ViewUpdated(three)))
        .contains(new NodeEffect.JoinAkkaCluster(three));
  }

  @Test
  void appliesOnlyLatestPlanQueuedDuringPass() {
    core.on(new NodeInput.ViewUpdated(alone));
    assertThat(passes(core.on(new NodeInput.ViewUpdated(pair)))).isEmpty();
    assertThat(passes(core.on(new NodeInput.ViewUpdated(three)))).isEmpty();
    assertThat(passes(core.on(new NodeInput.PlanApplied(plan(alone)))))
        .containsExactly(new NodeEffect.Reconcile(plan(three), ReconcileKind.CHANGE));
  }

  @Test
  void checksAppliedPlanForDriftEveryInterval() {
    applyView(pair);
    assertThat(core.on(new NodeInput.ResyncDue()))
        .containsExactly(new NodeEffect.Reconcile(plan(pair), ReconcileKind.DRIFT));
    assertThat(core.on(new NodeInput.PlanApplied(plan(pair))))
        .containsExactly(new NodeEffect.ScheduleResync(INTERVAL));
  }

  @Test
  void retriesFailedPassWithBackoff() {
    core.on(new NodeInput.ViewUpdated(pair));
    for (int seconds : new int[] {1, 2, 4, 8, 10, 10}) {
      assertThat(core.on(new NodeInput.ReconcileFailed()))
          .containsExactly(new NodeEffect.ScheduleResync(SECOND.multipliedBy(seconds)));
      assertThat(passes(core.on(new NodeInput.ResyncDue()))).hasSize(1);
    }
    core.on(new NodeInput.PlanApplied(plan(pair)));
    core.on(new NodeInput.ResyncDue());
    assertThat(core.on(new NodeInput.ReconcileFailed()))
        .containsExactly(new NodeEffect.ScheduleResync(SECOND));
  }

  /** If one IKE daemon fails to start, the tunnels of the other daemon must still be managed. */
  @Test
  void usesPartlyAppliedPlanAndRetries() {
    core.on(new NodeInput.ViewUpdated(pair));
    assertThat(core.on(new NodeInput.PlanPartlyApplied(plan(pair))))
        .contains(
            new NodeEffect.UpdatePaths(plan(pair)),
            new NodeEffect.BindFabricAddress(Fabrics.fabricAddress(1)),
            new NodeEffect.ScheduleResync(SECOND));
    assertThat(core.on(new NodeInput.ResyncDue()))
        .containsExactly(new NodeEffect.Reconcile(plan(pair), ReconcileKind.CHANGE));
    assertThat(core.on(new NodeInput.PlanApplied(plan(pair))))
        .containsExactly(new NodeEffect.ScheduleResync(INTERVAL));
  }

  /** The failed plan may be partly applied, so a difference was not caused by another program. */
  @Test
  void doesNotReportDriftAfterAnotherPlanFailed() {
    applyView(pair);
    core.on(new NodeInput.ViewUpdated(three));
    core.on(new NodeInput.ReconcileFailed());
    assertThat(passes(core.on(new NodeInput.ViewUpdated(pair))))
        .containsExactly(new NodeEffect.Reconcile(plan(pair), ReconcileKind.CHANGE));
  }

  @Test
  void resyncsOnSuspectedDriftNowOrAfterRunningPass() {
    applyView(pair);
    assertThat(passes(core.on(new NodeInput.DriftSuspected()))).hasSize(1);
    assertThat(core.on(new NodeInput.DriftSuspected()))
        .containsExactly(new NodeEffect.RecheckPaths());
    assertThat(core.on(new NodeInput.PlanApplied(plan(pair))))
        .containsExactly(new NodeEffect.Reconcile(plan(pair), ReconcileKind.DRIFT));
    assertThat(core.on(new NodeInput.PlanApplied(plan(pair))))
        .containsExactly(new NodeEffect.ScheduleResync(INTERVAL));
  }

  @Test
  void keepsLastPlanWhenPlannerThrows() {
    var bug = new IllegalStateException("planted");
    var planner = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
    var failingCore =
        new NodeCore(
            view -> {
              if (view.equals(three)) {
                throw bug;
              }
              return planner.next(view);
            },
            INTERVAL,
            Backoff.between(SECOND, INTERVAL));
    failingCore.on(new NodeInput.ViewUpdated(pair));
    assertThat(failingCore.on(new NodeInput.ViewUpdated(three)))
        .contains(new NodeEffect.SetPlanningFault(bug), new NodeEffect.UpdateReportingView(three));
    assertThat(failingCore.desiredPlan()).isEqualTo(plan(pair));
    assertThat(failingCore.on(new NodeInput.ViewUpdated(alone)))
        .contains(new NodeEffect.SetPlanningFault(null));
    assertThat(failingCore.desiredPlan()).isEqualTo(plan(alone));
  }

  @Test
  void resendsStateToRestartedComponent() {
    assertThat(core.on(new NodeInput.ComponentStarted())).isEmpty();
    applyView(pair);
    core.on(pathsObserved(plan(pair), PeerPath.State.UP));
    assertThat(core.on(new NodeInput.ComponentStarted()))
        .containsExactlyInAnyOrder(
            new NodeEffect.UpdatePaths(plan(pair)),
            new NodeEffect.BindFabricAddress(Fabrics.fabricAddress(1)),
            new NodeEffect.UpdateReportingView(pair),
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
    connector.on(new NodeInput.ViewUpdated(pair));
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
    assertThat(connector.on(new NodeInput.PathsObserved(plan, observed, new TreeMap<>())))
        .containsExactly(
            new NodeEffect.SetObservedEndpoints(
                new TreeMap<>(Map.of(Fabrics.subject(1), new ObservedEndpoint(from, 4500)))));
  }

  @Test
  void reportsPlanAndTunnelChanges() {
    assertThat(reports(core.on(new NodeInput.ViewUpdated(pair))))
        .hasAtLeastOneElementOfType(Report.PlanChanged.class);
    assertThat(reports(core.on(new NodeInput.ViewUpdated(pair)))).isEmpty();
    core.on(new NodeInput.RelayedPathsVerified(Map.of(Fabrics.subject(2), 0L)));
    assertThat(reports(core.on(pathsObserved(plan(pair), PeerPath.State.UP))))
        .hasOnlyElementsOfType(Report.Tunnel.class)
        .hasSize(1);
  }

  @Test
  void republishesLatestAuthorityRecords() {
    assertThat(core.on(new NodeInput.RepublishDue())).isEmpty();
    var old = record("a", 1);
    var other = record("b", 1);
    var latest = record("a", 2);
    for (var update : List.of(old, other, latest)) {
      assertThat(core.on(new NodeInput.AuthorityRecordsPublished(List.of(update))))
          .containsExactly(new NodeEffect.PublishAuthorityRecords(List.of(update)));
    }
    assertThat(core.on(new NodeInput.RepublishDue()))
        .containsExactly(new NodeEffect.PublishAuthorityRecords(List.of(latest, other)));
  }

  private void applyView(View view) {
    core.on(new NodeInput.ViewUpdated(view));
    core.on(new NodeInput.PlanApplied(plan(view)));
  }

  private static NodeCore core(int node) {
    return new NodeCore(
        new IncrementalPlanner(Fabrics.subject(node), Fabrics.DEFAULTS)::next,
        INTERVAL,
        Backoff.between(SECOND, Duration.ofSeconds(10)));
  }

  private static View view(Integer... members) {
    return Fabrics.view(Fabrics.of(EDGES, Map.of("line", List.of(members))));
  }

  private static Plan plan(View view) {
    return Fabrics.plan(1, view);
  }

  /** Returns a path observation that contains only node 2, in the given state. */
  private static NodeInput pathsObserved(Plan plan, PeerPath.State state) {
    var type = state == PeerPath.State.UP ? PeerPath.PathType.RELAY : PeerPath.PathType.NONE;
    var path = new PeerPath("node2", state, type, List.of(), List.of(), 0, PeerPath.Details.NONE);
    return new NodeInput.PathsObserved(
        plan,
        new IkeSaAndRouteSnapshot(List.of(), List.of(), new TreeSet<>()),
        new TreeMap<>(Map.of("node2", path)));
  }

  private static NodeEffect reach(Subject... peers) {
    return new NodeEffect.SetReachablePeers(new TreeSet<>(List.of(peers)));
  }

  private static Stream<NodeEffect> passes(List<NodeEffect> effects) {
    return effects.stream().filter(NodeEffect.Reconcile.class::isInstance);
  }

  private static List<Report> reports(List<NodeEffect> effects) {
    return effects.stream()
        .filter(NodeEffect.EnqueueReports.class::isInstance)
        .flatMap(effect -> ((NodeEffect.EnqueueReports) effect).reports().stream())
        .toList();
  }

  private static SignedRecord record(String community, long sequence) {
    return TestKeys.signer(1)
        .sign(
            new Subject("beijing", "community:" + community),
            new Scope.OfCommunity(community),
            new RecordVersion(1, sequence),
            new Payload.Community(community, new TreeSet<>()));
  }
}
