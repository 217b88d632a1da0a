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
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeEffect.Pass;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the actor that runs the reconciler. The actor must run each requested pass, send the result to the node core, and publish the result in the status registry.
 */
class MachineActorTest {
    private final ActorTestKit kit = ActorTestKit.create();
    private final MemoryDriver<IpResource> ip = new MemoryDriver<>("ip");
    private final AtomicBoolean bug = new AtomicBoolean();
    private final StatusRegistry board = new StatusRegistry();
    private final TestProbe<NodeInput> core = kit.createTestProbe();
    private final Plan plan = new SmallFabric("127.0.82.0/24", 2).plan(1);

    @AfterEach
    void shutDown() {
        kit.shutdownTestKit();
    }

    @Test
    void tellsThePlanOnceTheMachineHoldsIt() {
        spawn().tell(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        core.expectMessage(new NodeInput.MachineHolds(plan));
        assertThat(ip.observe()).isEqualTo(plan.ip().keySet());
        assertThat(board.machine().clean()).isTrue();
    }

    @Test
    void saysWhatItFailedAtUntilAPassSucceeds() {
        ip.failNext(1);
        var actor = spawn();
        actor.tell(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        core.expectMessage(new NodeInput.MachineFailed());
        assertThat(board.faults().standing().get("routes")).contains("apply again");
        actor.tell(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        core.expectMessage(new NodeInput.MachineHolds(plan));
        assertThat(board.faults().standing()).isEmpty();
    }

    @Test
    void healsDrift() {
        var actor = spawn();
        actor.tell(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        core.expectMessage(new NodeInput.MachineHolds(plan));
        ip.drift("unreachable 10.244.0.0/16");
        actor.tell(new NodeEffect.Reconcile(plan, Pass.DRIFT));
        core.expectMessage(new NodeInput.MachineHolds(plan));
        assertThat(ip.observe()).contains("unreachable 10.244.0.0/16");
    }

    @Test
    void aBugEndsAPassAndTheNextIsMade() {
        bug.set(true);
        var actor = spawn();
        actor.tell(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        core.expectMessage(new NodeInput.MachineFailed());
        assertThat(board.machine().clean()).isFalse();
        actor.tell(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        core.expectMessage(new NodeInput.MachineHolds(plan));
    }

    private ActorRef<NodeEffect.Reconcile> spawn() {
        var part =
                ReconcileStage.closing(
                        "routes",
                        ip,
                        wanted -> {
                            if (bug.getAndSet(false)) {
                                throw new IllegalStateException("planted");
                            }
                            return wanted.ip();
                        });
        var reconciler =
                new Reconciler(
                        List.of(part),
                        new OperationLedger(),
                        board.faults(),
                        board.heartbeats(),
                        InstantSource.system());
        var behavior = MachineActor.create(reconciler, board, core.ref()::tell);
        return kit.spawn(Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart()));
    }
}
