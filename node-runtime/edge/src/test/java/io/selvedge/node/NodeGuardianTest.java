// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.FishingOutcomes;
import akka.actor.testkit.typed.javadsl.ManualTime;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.model.Backoff;
import io.selvedge.model.Cidr;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.core.NodeAgentStateMachine;
import io.selvedge.node.health.PeerHealthProbeActor;
import io.selvedge.node.paths.PathControllerActor;
import io.selvedge.node.policy.PolicyActor;
import io.selvedge.node.replication.ReplicationActor;
import io.selvedge.node.report.ReportOutboxActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.status.ChangeLatencyTracker;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the flow of messages between the actors of the node agent. */
class NodeGuardianTest {
  private static final Duration SHORT_WAIT = Duration.ofMillis(200);
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
  private final ManualTime time = ManualTime.get(kit.system());
  private final TestProbe<ReplicationActor.Command> fabric = kit.createTestProbe();
  private final TestProbe<NodeAgentEffect.Reconcile> machine = kit.createTestProbe();
  private final TestProbe<PathControllerActor.Command> paths = kit.createTestProbe();
  private final TestProbe<PeerHealthProbeActor.Command> health = kit.createTestProbe();
  private final TestProbe<ReportOutboxActor.Command> reports = kit.createTestProbe();
  private final AtomicBoolean pathsFail = new AtomicBoolean();
  private final List<Report> reported = new CopyOnWriteArrayList<>();
  private final AtomicReference<NodeStatusRegistry.ViewAndPlan> decided = new AtomicReference<>();
  private final TestProbe<PolicyActor.Command> policies = kit.createTestProbe();
  private final ChangeLatencyTracker changes = new ChangeLatencyTracker(() -> false);
  private final SmallFabric smallFabric = new SmallFabric("127.0.85.0/24", 2);

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void viewTriggersPlanAndAppliedPlanReachesOtherActors() {
    var guardian = spawn();
    guardian.tell(inputMessage(new NodeAgentInputEvent.ViewUpdated(smallFabric.view())));
    var plan = machine.receiveMessage().plan();
    guardian.tell(inputMessage(new NodeAgentInputEvent.PlanApplied(plan)));
    expect(paths, new PathControllerActor.PlanApplied(plan));
    expect(fabric, new ReplicationActor.AddressAssigned(smallFabric.address(1)));
    expect(reports, new ReportOutboxActor.UpdateView(smallFabric.view()));
    expect(reports, new ReportOutboxActor.AddressAssigned(smallFabric.address(1)));
    await()
        .untilAsserted(() ->
            assertThat(decided)
                .hasValue(new NodeStatusRegistry.ViewAndPlan(smallFabric.view(), plan)));
    assertThat(reported).hasAtLeastOneElementOfType(Report.PlanChanged.class);
  }

  @Test
  void policyActorStartsBeforePlanIsApplied() {
    var guardian = spawn();
    guardian.tell(inputMessage(new NodeAgentInputEvent.PoliciesUpdated(TrustedPolicies.NONE)));
    guardian.tell(inputMessage(new NodeAgentInputEvent.ViewUpdated(smallFabric.view())));
    var plan = machine.receiveMessage().plan();
    assertThat(policies.expectMessageClass(PolicyActor.Update.class).update().plan())
        .isSameAs(plan);
  }

  @Test
  void resendsPlanToRestartedActor() {
    var guardian = spawn();
    guardian.tell(inputMessage(new NodeAgentInputEvent.ViewUpdated(smallFabric.view())));
    var plan = machine.receiveMessage().plan();
    pathsFail.set(true);
    guardian.tell(inputMessage(new NodeAgentInputEvent.PlanApplied(plan)));
    await()
        .untilAsserted(() -> {
          time.timePasses(Duration.ofSeconds(1)); // let the restart backoff elapse
          paths.expectMessage(SHORT_WAIT, new PathControllerActor.PlanApplied(plan));
        });
    assertThat(pathsFail).isFalse();
  }

  @Test
  void resyncsHostAfterInterval() {
    var guardian = spawn();
    guardian.tell(inputMessage(new NodeAgentInputEvent.ViewUpdated(smallFabric.view())));
    var plan = machine.receiveMessage().plan();
    guardian.tell(inputMessage(new NodeAgentInputEvent.ReconcileFailed()));
    guardian.tell(inputMessage(new NodeAgentInputEvent.DriftSuspected()));
    machine.expectMessage(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    guardian.tell(inputMessage(new NodeAgentInputEvent.PlanApplied(plan)));
    paths.expectMessage(new PathControllerActor.RecheckRoutes());
    paths.expectMessage(new PathControllerActor.PlanApplied(plan));
    health.expectMessage(new PeerHealthProbeActor.PlanApplied(plan));
    time.timePasses(INTERVAL.minusMillis(1));
    machine.expectNoMessage(SHORT_WAIT);
    time.timePasses(Duration.ofMillis(1));
    machine.expectMessage(new NodeAgentEffect.Reconcile(plan, ReconcileKind.DRIFT));
  }

  /**
   * Neither a failed reconciliation nor a reconciliation without changes records a latency sample.
   */
  @Test
  void measuresLatencyFromViewUpdateToAppliedPlan() {
    var guardian = spawn();
    long receivedAt = System.nanoTime();
    guardian.tell(
        new NodeGuardian.InputReceived(
            new NodeAgentInputEvent.ViewUpdated(smallFabric.view()), receivedAt));
    var plan = machine.receiveMessage().plan();
    guardian.tell(inputMessage(new NodeAgentInputEvent.ReconcileFailed()));
    guardian.tell(inputMessage(new NodeAgentInputEvent.DriftSuspected()));
    machine.receiveMessage();
    var applied = new NodeAgentInputEvent.PlanApplied(plan);
    guardian.tell(new NodeGuardian.InputReceived(applied, receivedAt + 2_000_000_000));
    guardian.tell(inputMessage(new NodeAgentInputEvent.DriftSuspected()));
    machine.receiveMessage();
    guardian.tell(inputMessage(new NodeAgentInputEvent.PlanApplied(plan)));
    guardian.tell(inputMessage(new NodeAgentInputEvent.DriftSuspected()));
    machine.receiveMessage();
    assertThat(changes.toKernel().cumulativeCounts()).endsWith(1);
    assertThat(changes.toKernel().sumSeconds()).isEqualTo(2);
  }

  @Test
  void republishesAuthorityRecordsPeriodically() {
    var guardian = spawn();
    guardian.tell(
        inputMessage(new NodeAgentInputEvent.AuthorityRecordsPublished(smallFabric.records())));
    fabric.expectMessage(new ReplicationActor.PublishAuthorityRecords(smallFabric.records()));
    time.timePasses(NodeAgentStateMachine.REPUBLISH_INTERVAL);
    fabric.expectMessage(new ReplicationActor.PublishAuthorityRecords(smallFabric.records()));
  }

  @Test
  void doesNotReconcileWhenViewHasNoSettings() {
    var guardian = spawn();
    var emptyView = TrustedFabricView.of(List.of(), smallFabric.signer(0).key());
    guardian.tell(inputMessage(new NodeAgentInputEvent.ViewUpdated(emptyView)));
    machine.expectNoMessage(SHORT_WAIT);
  }

  private ActorRef<NodeGuardian.Message> spawn() {
    var core =
        new NodeAgentStateMachine(
            new IncrementalPlanner(SmallFabric.subject(1), SmallFabric.DEFAULTS)::next,
            INTERVAL,
            Backoff.between(Duration.ofSeconds(1), INTERVAL));
    return kit.spawn(NodeGuardian.create(core, new ProbeChildren()));
  }

  /**
   * Waits for the expected message and ignores other messages, because an actor that starts late
   * receives some messages twice.
   */
  private static <T> void expect(TestProbe<T> probe, T expected) {
    probe.fishForMessage(
        Duration.ofSeconds(5),
        message ->
            message.equals(expected)
                ? FishingOutcomes.complete()
                : FishingOutcomes.continueAndIgnore());
  }

  private static NodeGuardian.Message inputMessage(NodeAgentInputEvent input) {
    return new NodeGuardian.InputReceived(input);
  }

  /** Replaces the guardian's child actors with test probes. */
  private final class ProbeChildren implements NodeGuardian.ChildActorFactory {
    @Override
    public Behavior<ReplicationActor.Command> replication(Consumer<NodeAgentInputEvent> core) {
      return forward(fabric);
    }

    @Override
    public Behavior<NodeAgentEffect.Reconcile> reconciler(Consumer<NodeAgentInputEvent> core) {
      return forward(machine);
    }

    @Override
    public Behavior<PathControllerActor.Command> paths(Consumer<NodeAgentInputEvent> core) {
      return Behaviors.receiveMessage(message -> {
        if (pathsFail.getAndSet(false)) {
          throw new AssertionError("injected Error, which is not an Exception");
        }
        paths.ref().tell(message);
        return Behaviors.same();
      });
    }

    @Override
    public Behavior<PeerHealthProbeActor.Command> health(Consumer<NodeAgentInputEvent> core) {
      return forward(health);
    }

    @Override
    public Behavior<ServicesActor.Command> services(Consumer<NodeAgentInputEvent> core) {
      return Behaviors.ignore();
    }

    @Override
    public Behavior<PolicyActor.Command> policies(Consumer<NodeAgentInputEvent> core) {
      return forward(policies);
    }

    @Override
    public Behavior<UplinksActor.Tick> uplinks(Consumer<NodeAgentInputEvent> core) {
      return Behaviors.ignore();
    }

    @Override
    public Behavior<ReportOutboxActor.Command> reports(Consumer<NodeAgentInputEvent> core) {
      return forward(reports);
    }

    @Override
    public ChangeLatencyTracker changes() {
      return changes;
    }

    @Override
    public void onPlanFailure(@Nullable RuntimeException cause) {}

    @Override
    public void onOverlap(SortedMap<Cidr, Cidr> prefixes) {}

    @Override
    public void onPlanned(TrustedFabricView view, NodeNetworkPlan plan) {
      decided.set(new NodeStatusRegistry.ViewAndPlan(view, plan));
    }

    @Override
    public void report(List<Report> batch) {
      reported.addAll(batch);
    }

    @Override
    public void cluster(TrustedFabricView view, ActorRef<NodeGuardian.Message> guardian) {}
  }

  private static <T> Behavior<T> forward(TestProbe<T> probe) {
    return Behaviors.receiveMessage(message -> {
      probe.ref().tell(message);
      return Behaviors.same();
    });
  }
}
