// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.model.Cidr;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the actor that runs the reconciler. The actor must run each requested pass, send the result
 * to the node core, and publish the result in the status registry.
 */
class HostReconcileActorTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final MemoryDriver<KernelIpResource> ip = new MemoryDriver<>("ip");
  private final AtomicBoolean injectBug = new AtomicBoolean();
  private final NodeStatusRegistry statusRegistry = new NodeStatusRegistry();
  private final TestProbe<NodeAgentInputEvent> core = kit.createTestProbe();
  private final NodeNetworkPlan plan = new SmallFabric("127.0.82.0/24", 2).plan(1);

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void reportsPlanAfterApplyingIt() {
    spawn().tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeAgentInputEvent.PlanApplied(plan));
    assertThat(HostNetworkResource.keys(ip.observe())).isEqualTo(plan.ip().keySet());
    assertThat(statusRegistry.host().fullyApplied()).isTrue();
  }

  @Test
  void reportsFaultUntilPassSucceeds() {
    ip.failNext(1);
    var actor = spawn();
    actor.tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeAgentInputEvent.ReconcileFailed());
    assertThat(statusRegistry.problems().faults().get("routes")).contains("apply again");
    actor.tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeAgentInputEvent.PlanApplied(plan));
    assertThat(statusRegistry.problems().all()).isEmpty();
  }

  @Test
  void repairsDrift() {
    var actor = spawn();
    actor.tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeAgentInputEvent.PlanApplied(plan));
    ip.drift(Route.unreachable(Cidr.parse("10.244.0.0/16")));
    actor.tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.DRIFT));
    core.expectMessage(new NodeAgentInputEvent.PlanApplied(plan));
    assertThat(HostNetworkResource.keys(ip.observe()))
        .contains("route unreachable 10.244.0.0/16 metric 4278198272");
  }

  @Test
  void runsNextPassAfterUnexpectedException() {
    injectBug.set(true);
    var actor = spawn();
    actor.tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeAgentInputEvent.ReconcileFailed());
    assertThat(statusRegistry.host().fullyApplied()).isFalse();
    actor.tell(new NodeAgentEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeAgentInputEvent.PlanApplied(plan));
  }

  private ActorRef<NodeAgentEffect.Reconcile> spawn() {
    var stage =
        HostReconcileStage.protective(
            "routes",
            ip,
            desired -> {
              if (injectBug.getAndSet(false)) {
                throw new IllegalStateException("planted");
              }
              return desired.ip();
            });
    var reconciler =
        new HostNetworkReconciler(
            List.of(stage),
            new DriverOperationCounter(),
            statusRegistry.problems(),
            statusRegistry.heartbeats(),
            InstantSource.system());
    var behavior = HostReconcileActor.create(reconciler, statusRegistry, core.ref()::tell);
    return kit.spawn(Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart()));
  }
}
