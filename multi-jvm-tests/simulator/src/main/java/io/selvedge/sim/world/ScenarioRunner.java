// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.sim.host.InjectedFaults;
import io.selvedge.sim.ike.IkeDaemon;
import io.selvedge.sim.scenario.ScenarioEvent;
import io.selvedge.sim.scenario.ScenarioEvent.ClockDrifts;
import io.selvedge.sim.scenario.ScenarioEvent.ClockJumps;
import io.selvedge.sim.scenario.ScenarioEvent.Crash;
import io.selvedge.sim.scenario.ScenarioEvent.Cut;
import io.selvedge.sim.scenario.ScenarioEvent.DaemonRestarts;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFills;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFrees;
import io.selvedge.sim.scenario.ScenarioEvent.DiskRots;
import io.selvedge.sim.scenario.ScenarioEvent.DriverFaults;
import io.selvedge.sim.scenario.ScenarioEvent.DriverHangs;
import io.selvedge.sim.scenario.ScenarioEvent.Isolate;
import io.selvedge.sim.scenario.ScenarioEvent.Joins;
import io.selvedge.sim.scenario.ScenarioEvent.JournalFails;
import io.selvedge.sim.scenario.ScenarioEvent.Leaves;
import io.selvedge.sim.scenario.ScenarioEvent.LosesDisk;
import io.selvedge.sim.scenario.ScenarioEvent.Mend;
import io.selvedge.sim.scenario.ScenarioEvent.Misuses;
import io.selvedge.sim.scenario.ScenarioEvent.Moves;
import io.selvedge.sim.scenario.ScenarioEvent.NatForgets;
import io.selvedge.sim.scenario.ScenarioEvent.PodsOfAll;
import io.selvedge.sim.scenario.ScenarioEvent.PodsOfNode;
import io.selvedge.sim.scenario.ScenarioEvent.Rejoin;
import io.selvedge.sim.scenario.ScenarioEvent.Removed;
import io.selvedge.sim.scenario.ScenarioEvent.Start;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Applies the events of a scenario to a simulated fabric.
 */
public final class ScenarioRunner {
    private final World world;
    private final HostileNode misuser;

    public ScenarioRunner(World world) {
        this.world = world;
        this.misuser = new HostileNode(world);
    }

    /**
     * Schedules the start of every node and all scenario events in virtual time.
     */
    public void begin() {
        var timeline = world.timeline();
        var members = world.scenario().members();
        for (int node = 0; node < members.size(); node++) {
            var begins = world.nodes().get(node);
            timeline.at(members.get(node).startMillis(), begins::start);
        }
        for (var act : world.scenario().acts()) {
            timeline.at(act.at(), () -> perform(act));
        }
    }

    /**
     * Stops all faults: restores all links, clears driver and disk faults, and starts the stopped nodes.
     * @param loss the packet loss rate that remains on all links, from 0 to 1
     */
    public void heal(double loss) {
        world.trace(0, () -> "all faults stopped");
        world.underlay().mendAll();
        world.links(world.scenario().links().onlyLosing(loss));
        for (var node : world.nodes()) {
            node.machine().mend();
            node.store().holdAtMost(Long.MAX_VALUE);
            node.endNoMore();
            node.start();
        }
        world.cloud().failNext(0);
        world.intentChanged();
    }

    private void perform(ScenarioEvent act) {
        world.trace(0, () -> "EVENT " + act);
        switch (act) {
            case Cut(_, var from, var to, var both) -> cut(from, to, both);
            case Mend(_, var from, var to, var both) -> mend(from, to, both);
            case Isolate(_, var node) -> others(node, other -> cut(node, other, true));
            case Rejoin(_, var node) -> others(node, other -> mend(node, other, true));
            case Crash(_, var node, var steps, var reboot) ->
                    world.nodes().get(node).crashAfter(steps, reboot);
            case Start(_, var node) -> world.nodes().get(node).start();
            case ClockJumps(_, var node, var millis) ->
                    world.nodes().get(node).clock().jump(millis);
            case ClockDrifts(_, var node, var perMille) ->
                    world.nodes().get(node).clock().drift(perMille);
            case NatForgets(_, var site) -> world.underlay().natForgets(site);
            case Moves(_, var node) -> world.underlay().move(node);
            case Joins(_, var community, var node) -> {
                world.cloud().join(community, node);
                world.intentChanged();
            }
            case Leaves(_, var community, var node) -> {
                world.cloud().leave(community, node);
                world.intentChanged();
            }
            case PodsOfAll(_, var more) -> {
                world.cloud().podsOfAll(more);
                world.intentChanged();
            }
            case PodsOfNode(_, var node, var more) -> {
                world.cloud().podsOf(node, more);
                world.intentChanged();
            }
            case ScenarioEvent.PodStarts(_, var node, var service) ->
                    world.workloads().start(node, service);
            case ScenarioEvent.PodEnds(_, var node, var service) ->
                    world.workloads().end(node, service);
            case Removed(_, var node) -> {
                world.cloud().remove(node);
                world.intentChanged();
            }
            case DriverFaults faults -> spoil(faults);
            case DriverHangs(_, var node, var millis) -> {
                var process = world.nodes().get(node).process();
                if (process != null) {
                    process.hang(millis);
                }
            }
            case DiskFills(_, var node, var bytes) ->
                    world.nodes().get(node).store().holdAtMost(bytes);
            case DiskFrees(_, var node) ->
                    world.nodes().get(node).store().holdAtMost(Long.MAX_VALUE);
            case LosesDisk(_, var node) -> world.nodes().get(node).loseDisk();
            case DiskRots(_, var node, var bits) -> world.nodes().get(node).rot(bits);
            case JournalFails(_, var times) -> world.cloud().failNext(times);
            case DaemonRestarts(_, var node, var direct) ->
                    befall(node, direct, IkeDaemon::restart);
            case ScenarioEvent.Rekeys(_, var node, var direct) ->
                    befall(node, direct, IkeDaemon::rekeyAll);
            case Misuses(_, var node, var kind) -> misuser.misuse(world.nodes().get(node), kind);
        }
    }

    private void cut(int from, int to, boolean both) {
        world.underlay().cut(from, to);
        if (both) {
            world.underlay().cut(to, from);
        }
    }

    private void mend(int from, int to, boolean both) {
        world.underlay().mend(from, to);
        if (both) {
            world.underlay().mend(to, from);
        }
    }

    private void others(int node, IntConsumer what) {
        var underlay = world.underlay();
        for (int other = 0; other < world.nodes().size(); other++) {
            if (underlay.siteOf(other) != underlay.siteOf(node)) {
                what.accept(other);
            }
        }
    }

    private void spoil(DriverFaults wrong) {
        var machine = world.nodes().get(wrong.node()).machine();
        InjectedFaults faults =
                switch (wrong.part()) {
                    case IP -> machine.ip().faults();
                    case FILTER -> machine.filter().faults();
                    case CNI -> machine.cni().faults();
                    case PATHS -> machine.paths().faults();
                    case RELAY -> machine.relayFaults();
                    case DIRECT -> machine.directFaults();
                };
        switch (wrong.wrong()) {
            case FAILS -> faults.failNext(wrong.times());
            case LIES -> faults.lieNext(wrong.times());
            case IS_BLIND -> faults.blindNext(wrong.times());
        }
    }

    private void befall(int node, boolean direct, Consumer<IkeDaemon> what) {
        var machine = world.nodes().get(node).machine();
        var daemon = direct ? machine.direct() : machine.relay();
        if (daemon != null && machine.isOn()) {
            what.accept(daemon);
        }
    }
}
