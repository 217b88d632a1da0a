// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.disk.MemoryDisk;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.paths.IkeProbe;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.sim.host.CrashPoint;
import io.selvedge.sim.host.Crashed;
import io.selvedge.sim.ike.IkeDaemon;
import io.selvedge.sim.net.UdpEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node: a host, a disk, clocks and, while it is running, a node agent that executes the production code. The agent can crash before any step. The next agent then finds the state that was left on the host and on the disk.
 */
public final class SimNode {
    private final World world;
    private final int number;
    private final Subject subject;
    private final Signer signer;
    private final CrashPoint fuse = new CrashPoint();
    private final NodeStore store = new NodeStore();
    private final NodeClock clock;
    private final SplittableRandom random;
    private final Machine machine;
    private @Nullable List<SignedRecord> enrolment;
    private @Nullable SimProcess process;
    private boolean rebootsWhenCrashed;

    SimNode(World world, int number, Signer signer) {
        this.world = world;
        this.number = number;
        this.subject = new Subject(SimAuthority.CLUSTER, "u" + number);
        this.signer = signer;
        this.clock = new NodeClock(world.timeline());
        this.random = new SplittableRandom(world.scenario().seed() * 7_919 + number);
        boolean connector = world.scenario().isConnector(number);
        var timeline = world.timeline();
        this.machine =
                new Machine(
                        fuse,
                        new IkeDaemon(timeline, world.underlay(), number, connector ? 4500 : 4600),
                        connector ? null : new IkeDaemon(timeline, world.underlay(), number, 4500));
    }

    static IkeKey ikeKey(int node) {
        var bytes = new byte[40];
        bytes[0] = (byte) node;
        bytes[39] = 1;
        return new IkeKey(Bytes.of(bytes));
    }

    public int number() {
        return number;
    }

    public Subject subject() {
        return subject;
    }

    public Signer signer() {
        return signer;
    }

    public Machine machine() {
        return machine;
    }

    public NodeClock clock() {
        return clock;
    }

    NodeStore store() {
        return store;
    }

    CrashPoint fuse() {
        return fuse;
    }

    public World world() {
        return world;
    }

    SplittableRandom random() {
        return random;
    }

    /**
     * Returns whether the node agent is running.
     */
    public boolean isOn() {
        return process != null;
    }

    /**
     * Returns the running node agent, or null if it is not running.
     */
    public @Nullable SimProcess process() {
        return process;
    }

    /**
     * Returns the node's record replica, or null if the agent is not running or the replica is restarting after a disk failure.
     */
    public @Nullable RecordReplica fabric() {
        return process == null ? null : process.fabric();
    }

    /**
     * Starts the node agent unless it is already running, and powers on the host if necessary.
     */
    void start() {
        if (isOn()) {
            return;
        }
        if (!machine.isOn()) {
            machine.switchOn();
        }
        var known = enrolment;
        if (known == null) {
            known = world.cloud().enrolment(number);
            enrolment = known;
        }
        world.trace(number, () -> "node agent started");
        var begun = new SimProcess(this, known);
        process = begun;
        guarded(begun::start);
    }

    /**
     * Schedules a crash of the node agent after a number of steps. An idle agent takes a step within one second.
     */
    void crashAfter(int steps, boolean reboot) {
        if (isOn()) {
            rebootsWhenCrashed = reboot;
            fuse.light(steps);
            store.endAfter(steps);
            later(900, fuse::step);
        }
    }

    /**
     * Cancels a crash scheduled by {@link #crashAfter}, if it has not happened yet.
     */
    void endNoMore() {
        fuse.putOut();
        store.endNoMore();
    }

    private void die() {
        boolean reboot = rebootsWhenCrashed;
        world.trace(number, () -> reboot ? "host lost power" : "node agent crashed");
        process = null;
        fuse.putOut();
        machine.daemons().forEach(IkeDaemon::forgetListeners);
        store.close(reboot, random);
        loseWhatTheCodeDoesNotKeep();
        if (reboot) {
            machine.switchOff();
            world.workloads().reboot(number);
        }
    }

    /**
     * Erases the node's disk, and powers off the host if the node agent is running.
     */
    void loseDisk() {
        if (isOn()) {
            rebootsWhenCrashed = true;
            die();
        }
        store.loseRecords();
        store.loseReservations();
        world.notary().forgets(signer.key());
        world.witness().lostDisk(this);
    }

    /**
     * Flips random bits on the node's disk. Does nothing while the node agent is running.
     */
    void rot(int bits) {
        if (!isOn()) {
            try {
                store.rot(bits, random);
            } catch (IOException unreadable) {
                throw new UncheckedIOException(unreadable);
            }
            world.witness().lostDisk(this);
        }
    }

    private void loseWhatTheCodeDoesNotKeep() {
        if (!world.code().keepsRecords()) {
            store.loseRecords();
        }
        if (!world.code().keepsReservations()) {
            store.loseReservations();
        }
    }

    /**
     * Runs an action as part of the node agent, and handles a simulated crash during the action.
     */
    private void guarded(Runnable what) {
        try {
            what.run();
        } catch (Crashed | MemoryDisk.PowerCut ended) {
            die();
        }
    }

    /**
     * Schedules an action for the current node agent process. The action is skipped if that process has crashed by then.
     */
    void later(long millis, Runnable what) {
        var mine = process;
        if (mine != null) {
            world.timeline()
                    .after(
                            millis,
                            () -> {
                                if (mine.equals(process)) {
                                    guarded(what);
                                }
                            });
        }
    }

    /**
     * Passes new records to the node agent from the authority that runs on this node.
     */
    void publish(List<SignedRecord> records) {
        later(1, () -> with(running -> running.publish(records)));
    }

    /**
     * Delivers a gossip datagram that has arrived for one of the node's addresses.
     */
    void receive(int from, IpAddress source, Bytes datagram) {
        with(running -> running.receive(from, source, datagram));
    }

    void podsChanged() {
        later(100, () -> with(SimProcess::podsChanged));
    }

    void knocked(IkeProbe door) {
        with(running -> running.knocked(door));
    }

    void receive(UdpEndpoint from, SimTraversal.Binding binding) {
        with(running -> running.receive(from, binding));
    }

    void overhear(Bytes announcement) {
        with(running -> running.overhear(announcement));
    }

    private void with(Consumer<SimProcess> what) {
        var running = process;
        if (running != null) {
            guarded(() -> what.accept(running));
        }
    }

    /**
     * Returns the records of the running node agent, or an empty set if its replica is not running.
     */
    public RecordSet held() {
        var running = fabric();
        return running == null ? new RecordSet() : running.records();
    }
}
