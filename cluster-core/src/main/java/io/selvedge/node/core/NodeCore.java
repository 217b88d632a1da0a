// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.Backoff;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordType;
import io.selvedge.model.Report;
import io.selvedge.model.Slot;
import io.selvedge.model.Subject;
import io.selvedge.paths.Health;
import io.selvedge.paths.Reachability;
import io.selvedge.plan.HostNetwork;
import io.selvedge.plan.OverTcp;
import io.selvedge.plan.Plan;
import io.selvedge.plan.UplinkChoice;
import io.selvedge.plan.WorkerBypassPlan;
import io.selvedge.plan.service.FlapDamping;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import io.selvedge.report.ChangeReporter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What leads to what on a node, as a state machine: what one part learns, another has to act on.
 *
 * <pre>
 *  records ──Believed──> plan ──Reconcile──> machine ──MachineHolds──> paths ──PathsSeen──> gossip
 *                                               ^                        │          near peers,
 *                                               └─────MachineDoubted─────┘            sightings
 * </pre>
 *
 * What changes on the way is reported. A part that was restarted has forgotten what it was told, so
 * all is told again; the others shrug.
 *
 * <p>Owned by one thread. Its effects may be done by others, for none rests on another.
 */
public final class NodeCore {
    /**
     * Between two {@link NodeInput.PublishDue}. Not sooner, for what a full disk did not take it
     * does not take now, and to try costs gossip a restart.
     */
    public static final Duration PUBLISH_AGAIN = Duration.ofMinutes(1);

    private final Function<View, Plan> planner;
    private final ReconcileScheduler machine;
    private final ChangeReporter chronicle = new ChangeReporter();
    private final Map<Slot, SignedRecord> published = new LinkedHashMap<>();
    private final List<NodeEffect> effects = new ArrayList<>();
    private final Map<RecordType, Payload> said = new TreeMap<>();
    private @Nullable View view;
    private @Nullable Services services;
    private Map<Subject, FlapDamping.Probed> probed = Map.of();
    private NodeInput.@Nullable PathsSeen looked;
    private @Nullable IpAddress bound;
    private boolean unplanned;
    private Set<IpAddress> silent = Set.of();
    private Set<Subject> blocked = Set.of();
    private Set<Subject> pastWorkers = Set.of();
    private UplinkChoice way = UplinkChoice.PLAIN;
    private HostNetwork underlay = HostNetwork.UNKNOWN;
    private SortedMap<Cidr, Cidr> overlapping = new TreeMap<>();
    private SortedSet<Subject> near = new TreeSet<>();

    /**
     * Begins knowing nothing.
     *
     * @param planner the plan of each view that comes, as {@link
     *     io.selvedge.plan.IncrementalPlanner}
     * @param interval between two looks at a machine that holds its plan
     * @param backoff between two passes that fail
     */
    public NodeCore(Function<View, Plan> planner, Duration interval, Backoff backoff) {
        this.planner = planner;
        this.machine = new ReconcileScheduler(interval, backoff, effects::add);
    }

    /** What is believed; null before the fabric's settings are known. */
    public @Nullable View believed() {
        return view;
    }

    /** The plan of what is believed; null before the fabric's settings are known. */
    public @Nullable Plan planned() {
        return machine.wanted();
    }

    /** The plan that the machine was last brought to. */
    public @Nullable Plan held() {
        return machine.held();
    }

    /** What follows from what happened. */
    public List<NodeEffect> on(NodeInput input) {
        switch (input) {
            case NodeInput.Believed(var view) -> believe(view);
            case NodeInput.Served(var now) -> {
                services = now;
                serve();
            }
            case NodeInput.Probed(var peers) -> {
                probed = peers;
                serve();
            }
            case NodeInput.RelaysProven(var paths) -> {
                chronicle.proven(paths);
                notePaths();
            }
            case NodeInput.Said(var payload) -> {
                said.put(payload.type(), payload);
                effects.add(new NodeEffect.Say(payload));
            }
            case NodeInput.Surrounded(var now) -> surround(now);
            case NodeInput.ConnectorSilent(var addresses) -> {
                silent = addresses;
                planAgain();
            }
            case NodeInput.UdpBlocked(var connectors) -> {
                blocked = connectors;
                planAgain();
            }
            case NodeInput.WorkersAway(var connectors) -> {
                pastWorkers = connectors;
                planAgain();
            }
            case NodeInput.Steered(var other) -> {
                way = other;
                planAgain();
            }
            case NodeInput.MachineHolds(var plan) -> hold(plan);
            case NodeInput.MachineHoldsPart(var plan) -> {
                if (machine.holdsPart(plan)) {
                    open(plan);
                }
            }
            case NodeInput.MachineFailed _ -> machine.failed();
            case NodeInput.MachineDoubted _ -> {
                machine.look();
                effects.add(new NodeEffect.DoubtPaths());
            }
            case NodeInput.LookDue _ -> machine.look();
            case NodeInput.PathLimited(var peer, var mtu) ->
                    effects.add(new NodeEffect.LimitPath(peer, mtu));
            case NodeInput.ForwardingProbed(var connector, var answered) ->
                    effects.add(new NodeEffect.JudgeConnector(connector, answered));
            case NodeInput.PathsSeen seen -> see(seen);
            case NodeInput.Detoured(var peer) -> effects.add(new NodeEffect.TellDetour(peer));
            case NodeInput.DetourHeard(var peer) -> effects.add(new NodeEffect.DoubtPath(peer));
            case NodeInput.Published(var records) -> {
                records.forEach(record -> published.put(record.slot(), record));
                effects.add(new NodeEffect.Publish(records));
            }
            case NodeInput.ReportsDelivered(var whole) -> note(chronicle.delivered(whole));
            case NodeInput.PublishDue _ -> publishAgain();
            case NodeInput.PartStarted _ -> remind();
        }
        var taken = List.copyOf(effects);
        effects.clear();
        return taken;
    }

    private void believe(View believed) {
        if (believed.settings() == null) {
            return; // Nothing is known: what stands is closed, and stays.
        }
        view = believed;
        note(chronicle.heardIn(believed.epoch()));
        plan(believed);
        effects.add(new NodeEffect.Believe(believed));
        serve();
        join();
    }

    /**
     * Not before the services are read: the rules that a former process left are better than none.
     */
    private void serve() {
        var plan = machine.held();
        if (services != null && view != null && plan != null) {
            effects.add(new NodeEffect.KeepServices(services, view, plan, probed));
        }
    }

    private void planAgain() {
        if (view != null) {
            plan(view);
        }
    }

    private void plan(View believed) {
        try {
            var byUdp = WorkerBypassPlan.of(planner.apply(believed), pastWorkers);
            var byRecords = OverTcp.of(way.of(byUdp, underlay), blocked);
            var plan = underlay.routed(underlay.sparedBy(byRecords, believed), silent);
            var overlaps = underlay.overlaps(believed);
            if (!overlaps.equals(overlapping)) {
                overlapping = overlaps;
                effects.add(new NodeEffect.Overlapping(overlaps));
            }
            if (unplanned) {
                unplanned = false;
                effects.add(new NodeEffect.Unplanned(null));
            }
            machine.want(plan);
            note(chronicle.planned(plan));
        } catch (RuntimeException bug) {
            unplanned = true;
            effects.add(new NodeEffect.Unplanned(bug));
        }
    }

    private void surround(HostNetwork now) {
        boolean news = !now.equals(underlay);
        underlay = now;
        if (news && view != null) {
            plan(view);
        }
    }

    private void hold(Plan plan) {
        if (machine.holds(plan)) {
            open(plan);
        }
    }

    private void open(Plan plan) {
        effects.add(new NodeEffect.KeepPaths(plan));
        serve();
        if (plan.ownAddress() != null) {
            bound = plan.ownAddress();
            effects.add(new NodeEffect.Bind(plan.ownAddress()));
            join();
        }
    }

    private void join() {
        if (bound != null && view != null) {
            effects.add(new NodeEffect.Join(view));
        }
    }

    private void see(NodeInput.PathsSeen seen) {
        var reachability = Reachability.of(seen.plan(), seen.observed(), seen.paths());
        if (!reachability.peers().equals(near)) {
            near = reachability.peers();
            effects.add(new NodeEffect.Reach(near));
        }
        if (!reachability.sightings().isEmpty()) {
            effects.add(new NodeEffect.Sight(reachability.sightings()));
        }
        looked = seen;
        notePaths();
    }

    private void notePaths() {
        if (looked != null) {
            note(chronicle.seen(looked.plan(), looked.observed(), looked.paths(), this::isDead));
        }
    }

    private boolean isDead(Subject peer) {
        return probed.get(peer) instanceof FlapDamping.Probed(var health, _)
                && health == Health.DEAD;
    }

    private void note(List<Report> reports) {
        if (!reports.isEmpty()) {
            effects.add(new NodeEffect.Note(reports));
        }
    }

    private void remind() {
        if (machine.held() != null) {
            effects.add(new NodeEffect.KeepPaths(machine.held()));
        }
        if (bound != null) {
            effects.add(new NodeEffect.Bind(bound));
        }
        if (view != null) {
            effects.add(new NodeEffect.Believe(view));
            effects.add(new NodeEffect.Reach(near));
        }
        said.values().forEach(payload -> effects.add(new NodeEffect.Say(payload)));
        serve();
    }

    private void publishAgain() {
        if (!published.isEmpty()) {
            effects.add(new NodeEffect.Publish(published.values()));
        }
    }
}
