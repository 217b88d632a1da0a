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
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeEffect.Pass;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.health.HealthActor;
import io.selvedge.node.paths.PathsActor;
import io.selvedge.node.replication.FabricActor;
import io.selvedge.node.report.ReportsActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.status.ChangeTimes;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.Plan;
import io.selvedge.replication.trust.View;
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

/**
 * Tests the flow of messages between the actors of the node agent.
 */
class NodeGuardianTest {
    private static final Duration MOMENT = Duration.ofMillis(200);
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
    private final ManualTime time = ManualTime.get(kit.system());
    private final TestProbe<FabricActor.Command> fabric = kit.createTestProbe();
    private final TestProbe<NodeEffect.Reconcile> machine = kit.createTestProbe();
    private final TestProbe<PathsActor.Command> paths = kit.createTestProbe();
    private final TestProbe<HealthActor.Command> health = kit.createTestProbe();
    private final TestProbe<ReportsActor.Command> reports = kit.createTestProbe();
    private final AtomicBoolean pathsFail = new AtomicBoolean();
    private final List<Report> reported = new CopyOnWriteArrayList<>();
    private final AtomicReference<StatusRegistry.Decided> decided = new AtomicReference<>();
    private final ChangeTimes changes = new ChangeTimes(() -> false);
    private final SmallFabric small = new SmallFabric("127.0.85.0/24", 2);

    @AfterEach
    void shutDown() {
        kit.shutdownTestKit();
    }

    @Test
    void recordsLeadToAPlanAndAPlanToPathsAndGossip() {
        var guardian = spawn();
        guardian.tell(happened(new NodeInput.Believed(small.view())));
        var plan = machine.receiveMessage().plan();
        guardian.tell(happened(new NodeInput.MachineHolds(plan)));
        expect(paths, new PathsActor.Keep(plan));
        expect(fabric, new FabricActor.Bindable(small.address(1)));
        expect(reports, new ReportsActor.Believe(small.view()));
        expect(reports, new ReportsActor.Bindable(small.address(1)));
        await().untilAsserted(() ->
                assertThat(decided).hasValue(new StatusRegistry.Decided(small.view(), plan)));
        assertThat(reported).hasAtLeastOneElementOfType(Report.PlanChanged.class);
    }

    @Test
    void anActorThatFailedIsToldAgain() {
        var guardian = spawn();
        guardian.tell(happened(new NodeInput.Believed(small.view())));
        var plan = machine.receiveMessage().plan();
        pathsFail.set(true);
        guardian.tell(happened(new NodeInput.MachineHolds(plan)));
        await().untilAsserted(() -> {
            time.timePasses(Duration.ofSeconds(1)); // let the restart backoff elapse
            paths.expectMessage(MOMENT, new PathsActor.Keep(plan));
        });
        assertThat(pathsFail).isFalse();
    }

    @Test
    void theMachineIsLookedAtAgainWhenItIsTime() {
        var guardian = spawn();
        guardian.tell(happened(new NodeInput.Believed(small.view())));
        var plan = machine.receiveMessage().plan();
        guardian.tell(happened(new NodeInput.MachineFailed()));
        guardian.tell(happened(new NodeInput.MachineDoubted()));
        machine.expectMessage(new NodeEffect.Reconcile(plan, Pass.CHANGE));
        guardian.tell(happened(new NodeInput.MachineHolds(plan)));
        paths.expectMessage(new PathsActor.Doubt());
        paths.expectMessage(new PathsActor.Keep(plan));
        health.expectMessage(new HealthActor.Keep(plan));
        time.timePasses(INTERVAL.minusMillis(1));
        machine.expectNoMessage(MOMENT);
        time.timePasses(Duration.ofMillis(1));
        machine.expectMessage(new NodeEffect.Reconcile(plan, Pass.DRIFT));
    }

    /**
     * Neither a failed reconciliation nor a reconciliation without changes records a latency sample.
     */
    @Test
    void newsAreTimedUntilTheMachineHoldsThem() {
        var guardian = spawn();
        long came = System.nanoTime();
        guardian.tell(new NodeGuardian.Happened(new NodeInput.Believed(small.view()), came));
        var plan = machine.receiveMessage().plan();
        guardian.tell(happened(new NodeInput.MachineFailed()));
        guardian.tell(happened(new NodeInput.MachineDoubted()));
        machine.receiveMessage();
        var held = new NodeInput.MachineHolds(plan);
        guardian.tell(new NodeGuardian.Happened(held, came + 2_000_000_000));
        guardian.tell(happened(new NodeInput.MachineDoubted()));
        machine.receiveMessage();
        guardian.tell(happened(new NodeInput.MachineHolds(plan)));
        guardian.tell(happened(new NodeInput.MachineDoubted()));
        machine.receiveMessage();
        assertThat(changes.toKernel().upTo()).endsWith(1);
        assertThat(changes.toKernel().seconds()).isEqualTo(2);
    }

    @Test
    void whatTheAuthorityPublishedIsRepeated() {
        var guardian = spawn();
        guardian.tell(happened(new NodeInput.Published(small.records())));
        fabric.expectMessage(new FabricActor.Publish(small.records()));
        time.timePasses(NodeCore.PUBLISH_AGAIN);
        fabric.expectMessage(new FabricActor.Publish(small.records()));
    }

    @Test
    void withoutSettingsNothingIsTakenAway() {
        var guardian = spawn();
        var nothing = View.of(List.of(), small.signer(0).key());
        guardian.tell(happened(new NodeInput.Believed(nothing)));
        machine.expectNoMessage(MOMENT);
    }

    private ActorRef<NodeGuardian.Message> spawn() {
        var core =
                new NodeCore(
                        new IncrementalPlanner(SmallFabric.subject(1), SmallFabric.DEFAULTS)::next,
                        INTERVAL,
                        Backoff.between(Duration.ofSeconds(1), INTERVAL));
        return kit.spawn(NodeGuardian.create(core, new Probes()));
    }

    /**
     * Waits for the expected message and ignores other messages, because an actor that starts late receives some messages twice.
     */
    private static <T> void expect(TestProbe<T> probe, T wanted) {
        probe.fishForMessage(
                Duration.ofSeconds(5),
                message ->
                        message.equals(wanted)
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore());
    }

    private static NodeGuardian.Message happened(NodeInput what) {
        return new NodeGuardian.Happened(what);
    }

    /**
     * Replaces the guardian's child actors with test probes.
     */
    private final class Probes implements NodeGuardian.Family {
        @Override
        public Behavior<FabricActor.Command> fabric(Consumer<NodeInput> core) {
            return forward(fabric);
        }

        @Override
        public Behavior<NodeEffect.Reconcile> machine(Consumer<NodeInput> core) {
            return forward(machine);
        }

        @Override
        public Behavior<PathsActor.Command> paths(Consumer<NodeInput> core) {
            return Behaviors.receiveMessage(message -> {
                if (pathsFail.getAndSet(false)) {
                    throw new AssertionError("injected Error, which is not an Exception");
                }
                paths.ref().tell(message);
                return Behaviors.same();
            });
        }

        @Override
        public Behavior<HealthActor.Command> health(Consumer<NodeInput> core) {
            return forward(health);
        }

        @Override
        public Behavior<ServicesActor.Command> services(Consumer<NodeInput> core) {
            return Behaviors.ignore();
        }

        @Override
        public Behavior<UplinksActor.RoundOver> uplinks(Consumer<NodeInput> core) {
            return Behaviors.ignore();
        }

        @Override
        public Behavior<ReportsActor.Command> reports(Consumer<NodeInput> core) {
            return forward(reports);
        }

        @Override
        public ChangeTimes changes() {
            return changes;
        }

        @Override
        public void unplanned(@Nullable RuntimeException why) {}

        @Override
        public void overlapping(SortedMap<Cidr, Cidr> prefixes) {}

        @Override
        public void decided(View view, Plan plan) {
            decided.set(new StatusRegistry.Decided(view, plan));
        }

        @Override
        public void report(List<Report> told) {
            reported.addAll(told);
        }

        @Override
        public void cluster(View view, ActorRef<NodeGuardian.Message> guardian) {}
    }

    private static <T> Behavior<T> forward(TestProbe<T> probe) {
        return Behaviors.receiveMessage(message -> {
            probe.ref().tell(message);
            return Behaviors.same();
        });
    }
}
