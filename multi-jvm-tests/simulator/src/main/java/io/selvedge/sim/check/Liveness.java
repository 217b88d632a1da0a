// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Scope;
import io.selvedge.model.Slot;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.Verdict;
import io.selvedge.sim.world.World;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The conditions that a simulated fabric must eventually satisfy after faults have stopped. Each check returns a description of the first problem that it finds, or null if the condition is satisfied.
 */
public final class Liveness {
    private final World world;
    private final PacketInvariants passage;

    public Liveness(World world) {
        this.world = world;
        this.passage = new PacketInvariants(world);
    }

    /**
     * Checks that every false success report of a driver has been detected. Until then, the report counts as an ongoing fault. Returns the problem, or null if there is none.
     */
    public @Nullable String isTruthful() {
        for (var node : world.declaredNodes()) {
            if (node.machine().isUndetected()) {
                return ("a driver of node %d falsely reported success, and the node has not" + " detected it").formatted(node.number());
            }
        }
        return null;
    }

    /**
     * Checks that all nodes that replicate a scope store the same records for that scope. Returns the problem, or null if there is none.
     */
    public @Nullable String areRecordsEqual() {
        var holders = new TreeMap<Scope, SimNode>();
        for (var node : world.declaredNodes()) {
            var fabric = node.fabric();
            if (fabric == null) {
                return "the record store of node %d is not open".formatted(node.number());
            }
            var scopes = new TreeSet<>(fabric.records().scopes());
            var kept = fabric.view().subscriptions(node.subject());
            scopes.addAll(kept.all() ? holders.keySet() : kept.scopes());
            if (!kept.all() && !world.notary().isHonest(node.signer().key())) {
                // A hostile node retains its own unauthorized records, even in scopes that its
                // grant does not let it replicate.
                scopes.retainAll(kept.scopes());
            }
            for (var scope : scopes) {
                var other = holders.putIfAbsent(scope, node);
                if (other != null && !isEqual(scope, node, other)) {
                    return "scope %s differs: node %d stores %s, but node %d stores %s"
                            .formatted(
                                    scope,
                                    node.number(),
                                    honest(node, scope).values(),
                                    other.number(),
                                    honest(other, scope).values());
                }
            }
        }
        return null;
    }

    /**
     * Checks that each node's endpoint record is trusted by the node itself and by all nodes that replicate its scope. Returns the problem, or null if there is none.
     */
    public @Nullable String areEndpointsBelieved() {
        for (var node : world.declaredNodes()) {
            var own = node.fabric();
            if (own == null || !world.notary().isHonest(node.signer().key())) {
                continue;
            }
            var said = own.view().endpoint(node.subject());
            var scope = new Scope.OfNode(node.subject());
            if (said == null) {
                return "node %d has no trusted endpoint record for itself".formatted(node.number());
            }
            for (var other : world.declaredNodes()) {
                var fabric = other.fabric();
                if (fabric != null
                        && fabric.view().subscriptions(other.subject()).covers(scope)
                        && !said.equals(fabric.view().endpoint(node.subject()))) {
                    return ("node %d disagrees with node %d about that node's endpoint, and" + " trusts %s")
                            .formatted(
                                    other.number(),
                                    node.number(),
                                    fabric.view().endpoint(node.subject()));
                }
            }
        }
        return null;
    }

    private boolean isEqual(Scope scope, SimNode a, SimNode b) {
        return a.held().digest(scope).equals(b.held().digest(scope))
                || honest(a, scope).equals(honest(b, scope));
    }

    /**
     * Returns a node's records in a scope that were written by honest writers. Records of hostile writers are excluded, because quotas may leave a different subset on each node.
     */
    private Map<Slot, Set<String>> honest(SimNode node, Scope scope) {
        var honest = new TreeMap<Slot, Set<String>>();
        for (SignedRecord record : node.held().records(scope)) {
            if (world.notary().isHonest(record.header().writer())) {
                honest.computeIfAbsent(record.slot(), _ -> new TreeSet<>())
                        .add(record + " #" + record.hash().hex().substring(0, 8));
            }
        }
        return honest;
    }

    /**
     * Checks that every node has applied its plan, and that both ends of each tunnel plan matching connections. Returns the problem, or null if there is none.
     */
    public @Nullable String arePlansMirrored() {
        var plans = new ArrayList<Plan>();
        for (var node : world.declaredNodes()) {
            var process = node.process();
            var plan = process == null ? null : process.planned();
            if (process == null || plan == null || !plan.equals(process.held())) {
                return "node %d has not applied its plan".formatted(node.number());
            }
            plans.add(plan);
        }
        for (var a : plans) {
            for (var b : plans) {
                var there = a.peers().get(b.self());
                var back = b.peers().get(a.self());
                if (!a.self().equals(b.self()) && !isMirrored(there, back)) {
                    return "%s plans %s, but the peer plans %s".formatted(a.self(), there, back);
                }
            }
        }
        return null;
    }

    private static boolean isMirrored(@Nullable PeerPlan there, @Nullable PeerPlan back) {
        if (there == null || back == null) {
            return there == null && back == null;
        }
        var a = there.connection();
        var b = back.connection();
        if (a == null || b == null) {
            return a == null && b == null;
        }
        return there.kind() == back.kind()
                && a.initiator() != b.initiator()
                && a.localSelectors().equals(b.remoteSelectors())
                && a.remoteSelectors().equals(b.localSelectors())
                && a.localKey().equals(b.remoteKey())
                && a.remoteKey().equals(b.localKey());
    }

    /**
     * Checks that pods reach each other wherever the desired state allows it. Returns the problem, or null if there is none.
     */
    public @Nullable String doPodsReach() {
        var nodes = world.declaredNodes();
        for (var from : nodes) {
            for (var to : nodes) {
                if (from.number() != to.number() && world.mayConnect(from.number(), to.number())) {
                    var packet = passage.packet(from.number(), to.number());
                    var verdict = world.packets().send(from.number(), packet);
                    if (!(verdict instanceof Verdict.Delivered)) {
                        return "pods of node %d cannot reach pods of node %d: %s"
                                .formatted(from.number(), to.number(), verdict);
                    }
                }
            }
        }
        return null;
    }

    /**
     * Returns the number of host operations that the running node agents have performed so far. Removed nodes are excluded, because they may try to reconnect forever.
     */
    public long operations() {
        return world.declaredNodes().stream()
                .map(SimNode::process)
                .mapToLong(process -> process == null ? 0 : process.operations())
                .sum();
    }
}
