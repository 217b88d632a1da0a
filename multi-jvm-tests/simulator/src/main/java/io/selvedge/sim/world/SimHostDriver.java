// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeEffect.Pass;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.paths.PathController;
import io.selvedge.node.paths.ProbeRate;
import io.selvedge.node.reconcile.ReconcileStage;
import io.selvedge.node.reconcile.Reconciler;
import io.selvedge.node.status.Faults;
import io.selvedge.node.status.FlightRecorder;
import io.selvedge.node.status.Heartbeats;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.paths.IkeProbe;
import io.selvedge.plan.Plan;
import io.selvedge.sim.ike.IkeBackend;
import io.selvedge.sim.net.UdpEndpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs the production reconciler and path controller on a simulated host, in place of the actors that normally run them.
 */
final class SimHostDriver {
    private static final long LOOK_MILLIS = 1_000;

    private final SimNode node;
    private final Consumer<NodeInput> core;
    private final OperationLedger ledger = new OperationLedger();
    private final Reconciler reconciler;
    private final PathController paths;
    private final SimIkeProber knocker;
    private final SimTraversal traversal;
    private long hangsUntil;
    private long said;
    private boolean pathsDue;

    SimHostDriver(SimNode node, Consumer<NodeInput> core) {
        this.node = node;
        this.core = core;
        var machine = node.machine();
        var key = SimNode.ikeKey(node.number());
        var relay = new IkeBackend(machine.relay(), key, machine.relayFaults());
        var directDaemon = machine.direct();
        var direct =
                directDaemon == null
                        ? null
                        : new IkeBackend(directDaemon, key, machine.directFaults());
        var parts = new ArrayList<ReconcileStage<?>>();
        parts.add(ReconcileStage.closing("routes", machine.ip(), Plan::ip));
        parts.add(ReconcileStage.closing("filter", machine.filter(), Plan::filter));
        parts.add(ReconcileStage.opening("cni", machine.cni(), Plan::cni));
        parts.add(ReconcileStage.opening("ipsec", relay, Plan::relay));
        if (direct != null) {
            parts.add(ReconcileStage.opening("ipsec-direct", direct, Plan::direct));
        }
        var alertness = new ProbeRate(node.clock()::steadyMillis, () -> false);
        reconciler =
                new Reconciler(
                        parts,
                        ledger,
                        new Faults(),
                        new Heartbeats(node.clock()::steadyMillis),
                        node.clock());
        var comparing = new ProbeRate(node.clock()::steadyMillis, () -> false);
        knocker = new SimIkeProber(node);
        traversal = new SimTraversal(node);
        paths =
                new PathController(
                        new PathController.Parts(
                                relay,
                                direct,
                                machine.paths(),
                                ledger,
                                new FlightRecorder(node.clock()::steadyMillis),
                                core,
                                (source, tos, listener) ->
                                        new SimProber(
                                                node,
                                                source,
                                                tos != 0,
                                                listener,
                                                alertness,
                                                SimProber.PATH_MILLIS),
                                (source, _, listener) ->
                                        new SimProber(
                                                node,
                                                source,
                                                false,
                                                listener,
                                                comparing,
                                                SimProber.CONNECTOR_MILLIS),
                                knocker::telling,
                                traversal::telling,
                                node.clock()),
                        node.clock()::steadyMillis,
                        this::answered);
        relay.onChange(this::pathsSoon);
        relay.onReturn(this::doubt);
        if (direct != null) {
            direct.onChange(this::pathsSoon);
            direct.onReturn(this::doubt);
        }
    }

    /**
     * Returns the number of operations applied to the host so far.
     */
    long operations() {
        return ledger.entries().values().stream().mapToLong(OperationLedger.Entry::count).sum();
    }

    void hang(long millis) {
        hangsUntil = node.world().timeline().now() + millis;
    }

    private void doubt() {
        node.later(0, () -> core.accept(new NodeInput.MachineDoubted()));
    }

    void reconcile(NodeEffect.Reconcile pass) {
        long wait = hangsUntil - node.world().timeline().now();
        if (wait > 0) {
            node.later(wait, () -> reconcile(pass));
            return;
        }
        if (pass.kind() == Pass.REASONS) {
            core.accept(new NodeInput.MachineHolds(pass.plan()));
            return;
        }
        try {
            boolean whole = reconciler.reconcile(pass.plan(), pass.kind() == Pass.DRIFT);
            sayWhatWasDone();
            if (!whole) {
                node.world().trace(node.number(), () -> "failed to apply part of the plan");
                core.accept(new NodeInput.MachineHoldsPart(pass.plan()));
                return;
            }
            node.world().witness().reached(node, pass.plan());
            core.accept(new NodeInput.MachineHolds(pass.plan()));
        } catch (IOException failed) {
            node.world().trace(node.number(), () -> "failed to apply the plan: " + failed.getMessage());
            core.accept(new NodeInput.MachineFailed());
        }
    }

    void keep(Plan plan) {
        if (paths.keep(plan)) {
            lookAtPaths();
        }
    }

    void doubtPaths() {
        paths.doubt();
        lookAtPaths();
    }

    void doubtPath(Subject peer) {
        paths.doubt(peer);
    }

    /**
     * Runs the path controller's periodic work and schedules the next run in one second.
     */
    void tick() {
        paths.tick();
        lookAtPaths();
        node.later(LOOK_MILLIS, this::tick);
    }

    private void answered(BooleanSupplier task) {
        if (task.getAsBoolean()) {
            lookAtPaths();
        }
    }

    void knocked(IkeProbe door) {
        knocker.receive(door);
    }

    void bound(UdpEndpoint from, SimTraversal.Binding binding) {
        traversal.receive(from, binding);
    }

    private void pathsSoon() {
        if (!pathsDue) {
            pathsDue = true;
            node.later(
                    1,
                    () -> {
                        pathsDue = false;
                        lookAtPaths();
                    });
        }
    }

    private void lookAtPaths() {
        var kept = paths.plan();
        if (kept == null) {
            return;
        }
        try {
            paths.look();
            sayWhatWasDone();
            node.world().witness().looked(node, kept);
        } catch (IOException failed) {
            node.world().trace(node.number(), () -> "failed to reconcile paths: " + failed.getMessage());
        }
    }

    private void sayWhatWasDone() {
        long operations = operations();
        if (operations != said) {
            said = operations;
            node.world().trace(node.number(), () -> "host operations: " + causes());
        }
    }

    private String causes() {
        return ledger.entries().entrySet().stream()
                .map(each -> each.getKey() + " " + each.getValue().lastCause())
                .collect(Collectors.joining("; "));
    }
}
