// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeInput;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.node.FabricEffect;
import io.selvedge.replication.node.FabricInput;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.ike.OverlayPacket;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production {@link RecordReplica} with a simulated disk and socket. After a disk failure it restarts from the stored records, as the real actor does. It then has no socket and no neighbors until the node core provides them again.
 */
final class SimReplicaDriver {
    private static final long TICK_MILLIS = GossipSettings.DEFAULT.tick().toMillis();
    private static final long RESTART_MILLIS = 500;

    private final SimNode node;
    private final World world;
    private final List<SignedRecord> enrolment;
    private final Consumer<NodeInput> core;

    /**
     * The inputs that arrived while the replica was restarting.
     */
    private final Deque<FabricInput> waiting = new ArrayDeque<>();

    private @Nullable RecordReplica fabric;
    private @Nullable IpAddress bound;
    private long life;

    SimReplicaDriver(SimNode node, List<SignedRecord> enrolment, Consumer<NodeInput> core) {
        this.node = node;
        this.world = node.world();
        this.enrolment = enrolment;
        this.core = core;
    }

    /**
     * Returns the record replica, or null while it is restarting.
     */
    @Nullable RecordReplica fabric() {
        return fabric;
    }

    /**
     * Returns the local address from which gossip datagrams are sent, or null if no socket is bound.
     */
    @Nullable IpAddress bound() {
        return bound;
    }

    void open() {
        long mine = ++life;
        core.accept(new NodeInput.PartStarted());
        try {
            var held = node.store().open(node.random(), world.verifier()::verify);
            fabric =
                    new RecordReplica(
                            new RecordReplica.Self(node.subject(), node.signer(), world.root()),
                            held,
                            node.store().reserved(),
                            world.verifier(),
                            GossipSettings.DEFAULT);
        } catch (IOException unreadable) {
            restart();
            return;
        }
        world.witness().opened(node);
        perform(fabric.start(enrolment, node.clock().steady(), node.random()));
        while (life == mine && !waiting.isEmpty()) {
            turn(waiting.remove());
        }
        tick(mine);
    }

    private void restart() {
        fabric = null;
        bound = null;
        life++;
        node.later(RESTART_MILLIS, this::open);
    }

    private void tick(long mine) {
        if (life == mine) {
            turn(new FabricInput.Underlay(List.of(world.underlay().addressOf(node.number()))));
            turn(new FabricInput.Tick());
            node.later(TICK_MILLIS, () -> tick(mine));
        }
    }

    void bind(IpAddress address) {
        if (fabric != null) {
            bound = address;
        }
    }

    /**
     * Processes an input immediately, or queues it if the replica is restarting.
     */
    void input(FabricInput input) {
        if (fabric == null) {
            waiting.add(input);
        } else {
            turn(input);
        }
    }

    /**
     * Processes a gossip datagram that has arrived for the node's address.
     */
    void receive(int from, IpAddress source, Bytes datagram) {
        var running = fabric;
        if (running != null && bound != null) {
            var input = new FabricInput.Datagram(source, datagram);
            var effects = running.on(input, node.clock().steady(), node.random());
            world.witness().received(node, from, effects);
            perform(effects);
        }
    }

    void overhear(Bytes announcement) {
        turn(new FabricInput.Overheard(announcement));
    }

    private void turn(FabricInput input) {
        var running = fabric;
        if (running != null) {
            perform(running.on(input, node.clock().steady(), node.random()));
        }
    }

    private void perform(List<FabricEffect> effects) {
        try {
            for (var effect : world.code().order(effects)) {
                node.fuse().step();
                if (world.code().does(effect)) {
                    perform(effect);
                }
            }
            if (fabric != null) {
                fabric.settle();
            }
        } catch (IOException failed) {
            world.trace(node.number(), () -> "disk operation failed: " + failed.getMessage());
            restart();
        }
    }

    private void perform(FabricEffect effect) throws IOException {
        var store = node.store();
        switch (effect) {
            case FabricEffect.Reserve(var upTo) -> store.reserve(upTo);
            case FabricEffect.Store(var records) -> {
                records.forEach(this::noteOwn);
                store.append(records);
                world.trace(node.number(), () -> "stored " + records);
                world.witness().stored(node, records);
            }
            case FabricEffect.Forget(var records) -> {
                world.witness().forgetting(node, records);
                store.drop(records);
            }
            case FabricEffect.Send(var to, var datagram) -> send(to, datagram);
            case FabricEffect.Announce(var bytes) -> world.announce(node.number(), bytes);
            case FabricEffect.Believe(var view) -> {
                world.witness().believed(node, view);
                core.accept(new NodeInput.Believed(view));
            }
            case FabricEffect.Serve(var services) -> core.accept(new NodeInput.Served(services));
            case FabricEffect.DetourHeard(var peer) -> core.accept(new NodeInput.DetourHeard(peer));
            case FabricEffect.Refused(var from, var cause, var detail) ->
                    world.trace(
                            node.number(),
                            () -> "rejected input from " + from + ", " + cause + ": " + detail);
            case FabricEffect.DuplicateIdentity(var seen) ->
                    alarm("wrongly reported a duplicate of its identity at version " + seen);
        }
    }

    /**
     * Registers a record that this node has signed. The record counts as signed only when it is written to disk, because it cannot be sent earlier.
     */
    private void noteOwn(SignedRecord record) {
        if (record.header().writer().equals(node.signer().key())) {
            world.notary().note(record);
        }
    }

    private void alarm(String what) {
        if (world.notary().isHonest(node.signer().key())) {
            throw new InvariantViolation("no false alarm", "node " + node.number() + " " + what);
        }
    }

    private void send(IpAddress to, Bytes datagram) {
        var own = bound;
        if (own != null) {
            world.witness().sent(node, datagram);
            var packet =
                    new OverlayPacket(
                            own, to, OverlayPacket.Kind.CONTROL, datagram.size() + 28, datagram);
            world.forward(node.number(), packet);
        }
    }
}
