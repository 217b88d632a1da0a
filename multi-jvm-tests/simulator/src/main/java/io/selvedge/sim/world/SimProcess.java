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
 * The process of a node: drives the {@link NodeCore} that ships, as its guardian does. What one
 * part is to do because of another it does in an event of its own, as if by a mailbox. Ends with
 * the process.
 */
public final class SimProcess {
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final Backoff BACKOFF =
            Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(30));

    /** How often the authority asks what people want, though nobody said that it changed. */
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

    /** The fabric plane; null while it starts again, because its disk failed it. */
    @Nullable RecordReplica fabric() {
        return fabric.fabric();
    }

    /** The own address that datagrams are sent from; null while there is none. */
    @Nullable IpAddress bound() {
        return fabric.bound();
    }

    /** The plan of what is believed. */
    public @Nullable Plan planned() {
        return core.planned();
    }

    /** The plan that the machine was last brought to. */
    public @Nullable Plan held() {
        return core.held();
    }

    /** Operations given to the machine so far. */
    public long operations() {
        return machine.operations() + services.operations();
    }

    /** Its drivers do not answer for a while. */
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

    /** The authority beside it has published. */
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
            case NodeEffect.Believe _, NodeEffect.Note _ -> {} // nobody here takes reports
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

    /** The authority begins once the connector has an address, and says all that stands. */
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
