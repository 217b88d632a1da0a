// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Backoff;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.paths.IkeProbe;
import io.selvedge.plan.Plan;
import io.selvedge.replication.node.FabricInput;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.net.UdpEndpoint;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node agent process, which drives the production {@link NodeCore} as the guardian actor does. Work that one component triggers in another runs as a separate event, as if it went through a mailbox. A crash discards the instance.
 */
public final class SimProcess {
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final Backoff BACKOFF =
            Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(30));

    /**
     * The interval at which the authority rereads the desired state without a change notification.
     */
    private static final long AUTHORITY_MILLIS = 60_000;

    private final SimNode node;
    private final NodeCore core;
    private final SimReplicaDriver fabric;
    private final SimHostDriver machine;
    private final SimServiceDriver services;
    private long looks;
    private boolean hasAuthority;

    SimProcess(SimNode node, List<SignedRecord> enrolment) {
        this.node = node;
        this.core = new NodeCore(node.world().code().planner(node), INTERVAL, BACKOFF);
        this.fabric = new SimReplicaDriver(node, enrolment, this::happened);
        this.machine = new SimHostDriver(node, this::happened);
        this.services = new SimServiceDriver(node, this::happened);
    }

    void start() {
        machine.tick();
        fabric.open();
        publishAgain();
    }

    /**
     * Returns the record replica, or null while it is restarting after a disk failure.
     */
    @Nullable RecordReplica fabric() {
        return fabric.fabric();
    }

    /**
     * Returns the local address from which gossip datagrams are sent, or null if no socket is bound.
     */
    @Nullable IpAddress bound() {
        return fabric.bound();
    }

    /**
     * Returns the plan computed from the node's current view, or null if there is no plan yet.
     */
    public @Nullable Plan planned() {
        return core.planned();
    }

    /**
     * Returns the plan that was last applied to the host, or null if no plan has been applied yet.
     */
    public @Nullable Plan held() {
        return core.held();
    }

    /**
     * Returns the number of operations applied to the host so far, including service rule updates.
     */
    public long operations() {
        return machine.operations() + services.operations();
    }

    /**
     * Blocks reconciliation for the given number of milliseconds, as if the drivers hung.
     */
    void hang(long millis) {
        machine.hang(millis);
    }

    void receive(int from, IpAddress source, Bytes datagram) {
        fabric.receive(from, source, datagram);
    }

    void overhear(Bytes announcement) {
        fabric.overhear(announcement);
    }

    void podsChanged() {
        services.podsChanged();
    }

    void knocked(IkeProbe door) {
        machine.knocked(door);
    }

    void receive(UdpEndpoint from, SimTraversal.Binding binding) {
        machine.bound(from, binding);
    }

    /**
     * Passes records to the node core from the authority that runs on this node.
     */
    void publish(List<SignedRecord> records) {
        happened(new NodeInput.Published(records));
    }

    private void publishAgain() {
        happened(new NodeInput.PublishDue());
        node.later(NodeCore.PUBLISH_AGAIN.toMillis(), this::publishAgain);
    }

    private void happened(NodeInput what) {
        var before = core.planned();
        var effects = core.on(what);
        var plan = core.planned();
        if (plan != null && !plan.equals(before)) {
            node.world().witness().planned(node, plan);
        }
        effects.forEach(this::perform);
    }

    private void perform(NodeEffect effect) {
        switch (effect) {
            case NodeEffect.Reconcile pass -> node.later(1, () -> machine.reconcile(pass));
            case NodeEffect.LookAfter(var pause) -> lookAfter(pause);
            case NodeEffect.KeepPaths(var plan) -> node.later(0, () -> machine.keep(plan));
            case NodeEffect.Unplanned(var why) -> {
                if (why != null) {
                    throw why;
                }
            }
            case NodeEffect.LimitPath _, NodeEffect.JudgeConnector _, NodeEffect.Overlapping _ -> {}
            case NodeEffect.DoubtPaths _ -> node.later(0, machine::doubtPaths);
            case NodeEffect.DoubtPath(var peer) -> node.later(0, () -> machine.doubtPath(peer));
            case NodeEffect.TellDetour(var peer) -> input(new FabricInput.Detoured(peer));
            case NodeEffect.Bind(var address) -> node.later(0, () -> fabric.bind(address));
            case NodeEffect.Reach(var peers) -> input(new FabricInput.Reached(peers));
            case NodeEffect.Sight(var peers) -> input(new FabricInput.Sighted(peers));
            case NodeEffect.Publish(var records) -> input(new FabricInput.Published(records));
            case NodeEffect.KeepServices news -> services.keep(news);
            case NodeEffect.Say(var payload) -> input(new FabricInput.Said(payload));
            case NodeEffect.Join _ -> beginAuthority();
            case NodeEffect.Believe _, NodeEffect.Note _ -> {} // Reports are not simulated.
        }
    }

    private void input(FabricInput input) {
        node.later(0, () -> fabric.input(input));
    }

    private void lookAfter(Duration pause) {
        long mine = ++looks;
        node.later(
                pause.toMillis(),
                () -> {
                    if (mine == looks) {
                        happened(new NodeInput.LookDue());
                    }
                });
    }

    /**
     * Starts the authority on node 0 once that node has a fabric address, and publishes all current records.
     */
    private void beginAuthority() {
        if (node.number() == 0 && !hasAuthority) {
            hasAuthority = true;
            node.later(
                    0,
                    () -> {
                        node.world().decide();
                        publish(node.world().cloud().published());
                        node.later(AUTHORITY_MILLIS, this::askAuthority);
                    });
        }
    }

    private void askAuthority() {
        publish(node.world().decide());
        node.later(AUTHORITY_MILLIS, this::askAuthority);
    }
}
