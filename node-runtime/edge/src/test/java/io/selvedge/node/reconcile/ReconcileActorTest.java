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
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeEffect.ReconcileKind;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.IpResource.Route;
import io.selvedge.plan.Plan;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the actor that runs the reconciler. The actor must run each requested pass, send the result
 * to the node core, and publish the result in the status registry.
 */
class ReconcileActorTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final MemoryDriver<IpResource> ip = new MemoryDriver<>("ip");
  private final AtomicBoolean injectBug = new AtomicBoolean();
  private final StatusRegistry statusRegistry = new StatusRegistry();
  private final TestProbe<NodeInput> core = kit.createTestProbe();
  private final Plan plan = new SmallFabric("127.0.82.0/24", 2).plan(1);

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void reportsPlanAfterApplyingIt() {
    spawn().tell(new NodeEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeInput.PlanApplied(plan));
    assertThat(HostResource.keys(ip.observe())).isEqualTo(plan.ip().keySet());
    assertThat(statusRegistry.host().fullyApplied()).isTrue();
  }

  @Test
  void reportsFaultUntilPassSucceeds() {
    ip.failNext(1);
    var actor = spawn();
    actor.tell(new NodeEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeInput.ReconcileFailed());
    assertThat(statusRegistry.problems().faults().get("routes")).contains("apply again");
    actor.tell(new NodeEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeInput.PlanApplied(plan));
    assertThat(statusRegistry.problems().all()).isEmpty();
  }

  @Test
  void repairsDrift() {
    var actor = spawn();
    actor.tell(new NodeEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeInput.PlanApplied(plan));
    ip.drift(Route.unreachable(Cidr.parse("10.244.0.0/16")));
    actor.tell(new NodeEffect.Reconcile(plan, ReconcileKind.DRIFT));
    core.expectMessage(new NodeInput.PlanApplied(plan));
    assertThat(HostResource.keys(ip.observe()))
        .contains("route unreachable 10.244.0.0/16 metric 4278198272");
  }

  @Test
  void runsNextPassAfterUnexpectedException() {
    injectBug.set(true);
    var actor = spawn();
    actor.tell(new NodeEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeInput.ReconcileFailed());
    assertThat(statusRegistry.host().fullyApplied()).isFalse();
    actor.tell(new NodeEffect.Reconcile(plan, ReconcileKind.CHANGE));
    core.expectMessage(new NodeInput.PlanApplied(plan));
  }

  private ActorRef<NodeEffect.Reconcile> spawn() {
    var stage =
        ReconcileStage.protective(
            "routes",
            ip,
            desired -> {
              if (injectBug.getAndSet(false)) {
                throw new IllegalStateException("planted");
              }
              return desired.ip();
            });
    var reconciler =
        new Reconciler(
            List.of(stage),
            new DriverOperationCounter(),
            statusRegistry.problems(),
            statusRegistry.heartbeats(),
            InstantSource.system());
    var behavior = ReconcileActor.create(reconciler, statusRegistry, core.ref()::tell);
    return kit.spawn(Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart()));
  }
}
