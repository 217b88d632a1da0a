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
 * The state machine that coordinates a node's components. It turns each event from one component ({@link NodeInput}) into actions for the others ({@link NodeEffect}).
 * <pre>
 * records --ViewUpdated--> plan --Reconcile--> host --PlanApplied--> paths --PathsObserved--> gossip
 *                                               ^                      |
 *                                               +----DriftSuspected----+
 * </pre>
 * <p>Plan and path changes are also reported to the authority. A restarted component has lost its state, so the current state is then sent to all components again; the others ignore the duplicates.
 * <p>Not thread-safe. The effects do not depend on each other, so they may be executed on other threads.
 */
public final class NodeCore {
    /**
     * The interval between {@link NodeInput.PublishDue} events. It is long because a write that failed on a full disk is likely to fail again, and each failed attempt restarts gossip.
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
     * Creates a core without a view or a plan.
     * @param planner computes the plan for each new view, for example {@link io.selvedge.plan.IncrementalPlanner}
     * @param interval the time between drift checks once the plan is applied
     * @param backoff the retry delay after a failed reconcile pass
     */
    public NodeCore(Function<View, Plan> planner, Duration interval, Backoff backoff) {
        this.planner = planner;
        this.machine = new ReconcileScheduler(interval, backoff, effects::add);
    }

    /**
     * Returns the current view, or null until the fabric settings are known.
     */
    public @Nullable View believed() {
        return view;
    }

    /**
     * Returns the plan for the current view, or null until the fabric settings are known.
     */
    public @Nullable Plan planned() {
        return machine.wanted();
    }

    /**
     * Returns the plan that was last applied to the host, or null if no plan has been applied yet.
     */
    public @Nullable Plan held() {
        return machine.held();
    }

    /**
     * Handles one event and returns the actions that the caller must execute.
     */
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
            return; // No settings yet: leave the host's fail-closed state unchanged.
        }
        view = believed;
        note(chronicle.heardIn(believed.epoch()));
        plan(believed);
        effects.add(new NodeEffect.Believe(believed));
        serve();
        join();
    }

    /**
     * Requests an update of the service rules, but only once the services have been loaded. Until then, the rules left by the previous process are better than none.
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
