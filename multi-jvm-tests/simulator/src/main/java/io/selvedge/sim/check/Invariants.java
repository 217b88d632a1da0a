// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Slot;
import io.selvedge.model.Version;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.plan.FilterResource.Pair;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Planned;
import io.selvedge.plan.Reason;
import io.selvedge.plan.service.ServiceFacts;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.node.FabricEffect;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import io.selvedge.sim.ike.Sa;
import io.selvedge.sim.world.InvariantObserver;
import io.selvedge.sim.world.InvariantViolation;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.World;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Checks the simulator's safety invariants after every event, on the nodes that the event affected. Throws {@link InvariantViolation} when an invariant is violated.
 */
public final class Invariants implements InvariantObserver {
    private final World world;
    private final Oracle oracle;
    private final NameChecks names;
    private final PacketInvariants passage;
    private final Continuity continuity;
    private final Addresses addresses = new Addresses();
    private final List<Watched> nodes = new ArrayList<>();
    private final Map<RecordKey, SimNode> byKey = new HashMap<>();

    /**
     * The state that the invariant checks track for one simulated node.
     */
    private static final class Watched {
        /**
         * The highest version of each record slot that the node has ever stored on disk.
         */
        private final Map<Slot, Version> held = new HashMap<>();

        private Oracle.Reading reading = new Oracle.Reading(Set.of(), Set.of(), Map.of());

        /**
         * The pod CIDR pairs that the node may currently forward. A pair that is no longer authorized is removed only after the node has applied its latest plan.
         */
        private final Set<Pair> allowed = new HashSet<>();

        private long changes;
    }

    public Invariants(World world) {
        this.world = world;
        this.oracle = new Oracle(world.authority());
        this.names = new NameChecks(world);
        this.passage = new PacketInvariants(world);
        this.continuity = new Continuity(world, passage);
        for (var node : world.nodes()) {
            nodes.add(new Watched());
            byKey.put(node.signer().key(), node);
        }
    }

    @Override
    public void opened(SimNode node) {
        var held = new HashMap<Slot, Version>();
        node.held().records().forEach(record -> held.put(record.slot(), record.version()));
        of(node).held
                .forEach((slot, version) -> {
                    var now = held.get(slot);
                    check(
                            now != null && now.compareTo(version) >= 0,
                            "record versions never decrease",
                            () ->
                                    ("node %d had stored %s at version %s, but has" + " version %s after its restart")
                                            .formatted(node.number(), slot, version, now));
                });
        of(node).held.putAll(held);
    }

    @Override
    public void lostDisk(SimNode node) {
        of(node).held.clear();
    }

    @Override
    public void decided() {
        addresses.check(world.cloud().decided());
    }

    @Override
    public void stored(SimNode node, List<SignedRecord> records) {
        var held = of(node).held;
        for (var record : records) {
            var before = held.put(record.slot(), record.version());
            check(
                    before == null || record.version().compareTo(before) >= 0,
                    "record versions never decrease",
                    () ->
                            ("node %d had stored version %s, but accepted the older" + " record %s")
                                    .formatted(node.number(), before, record));
            check(
                    world.notary().isKnown(record),
                    "no plan from forged records",
                    () -> "node %d accepted a forged record: %s".formatted(node.number(), record));
        }
        var proof = world.notary().equivocation();
        check(proof == null, "no version is signed twice", () -> String.valueOf(proof));
    }

    /**
     * Stops tracking records before the node deletes them, because the deletion may take effect even if the disk reports a failure.
     */
    @Override
    public void forgetting(SimNode node, List<SignedRecord> records) {
        records.forEach(record -> of(node).held.remove(record.slot()));
    }

    /**
     * Checks that a node sends only records that it has stored. Otherwise the node could contradict itself after a crash.
     */
    @Override
    public void sent(SimNode node, Bytes datagram) {
        var held = of(node).held;
        for (var record : pushed(datagram)) {
            var rests = held.get(record.slot());
            check(
                    rests != null && rests.compareTo(record.version()) >= 0,
                    "records are stored before they are sent",
                    () -> "node %d sent %s before storing it".formatted(node.number(), record));
        }
    }

    private static List<SignedRecord> pushed(Bytes datagram) {
        try {
            if (!(SignedDatagram.parse(datagram).message((_, _, _) -> true)
                    instanceof GossipMessage.Push(var bodies))) {
                return List.of();
            }
            var records = new ArrayList<SignedRecord>();
            for (var body : bodies) {
                records.add(SignedRecord.parse(body));
            }
            return records;
        } catch (MalformedRecord unreadable) {
            throw new InvariantViolation(
                    "no malformed message is sent", String.valueOf(unreadable.getMessage()));
        }
    }

    @Override
    public void believed(SimNode node, View view) {
        var watched = of(node);
        watched.reading = oracle.read(node.subject(), node.held());
        watched.allowed.addAll(watched.reading.pairs());
        Addresses.check(node.number(), view);
    }

    @Override
    public void planned(SimNode node, Plan plan) {
        var reading = of(node).reading;
        for (var peer : plan.peers().keySet()) {
            var grant = reading.grants().get(peer);
            check(
                    grant != null,
                    "no revoked key is used",
                    () ->
                            ("the plan of node %d contains peer %s, which is revoked" + " or has no grant").formatted(node.number(), peer));
        }
        plan.ip().values().forEach(each -> checkReason(node, each));
        plan.filter().values().forEach(each -> checkReason(node, each));
        plan.cni().values().forEach(each -> checkReason(node, each));
        plan.relay().values().forEach(each -> checkReason(node, each));
        plan.direct().values().forEach(each -> checkReason(node, each));
        plan.peers().values().forEach(each -> checkReason(node, each.reason(), each.name()));
    }

    private void checkReason(SimNode node, Planned<?> planned) {
        checkReason(node, planned.reason(), planned.resource());
    }

    /**
     * Checks that every record from which a plan entry is derived was signed by an authorized writer.
     */
    private void checkReason(SimNode node, Reason reason, Object what) {
        for (var record : reason.records()) {
            boolean rightful =
                    world.notary().writersOf(record).stream()
                            .anyMatch(writer -> maySay(writer, record));
            check(
                    rightful,
                    "no plan from untrusted records",
                    () ->
                            ("node %d planned %s based on %s, which no authorized" + " writer has signed")
                                    .formatted(node.number(), what, record));
        }
    }

    private boolean maySay(RecordKey writer, String record) {
        var type = record.substring(0, record.indexOf(' ') + 1);
        if (type.equals("Endpoint ") || type.equals("Mapping ")) {
            var node = byKey.get(writer);
            return node != null && record.startsWith(type + node.subject() + "@");
        }
        if (record.startsWith("Observation ")) {
            var node = byKey.get(writer);
            return node != null && world.scenario().isConnector(node.number());
        }
        return writer.equals(world.authority());
    }

    @Override
    public void reached(SimNode node, Plan plan) {
        var watched = of(node);
        if (!node.machine().isLying() && isLatest(node, plan)) {
            watched.allowed.retainAll(watched.reading.pairs());
        }
        watched.changes = -1;
    }

    private static boolean isLatest(SimNode node, Plan plan) {
        var process = node.process();
        return process != null && plan.equals(process.planned());
    }

    /**
     * Checks that no IKE SA with a revoked peer remains after the node has reconciled the paths of its latest plan.
     */
    @Override
    public void looked(SimNode node, Plan kept) {
        var process = node.process();
        if (process == null || node.machine().isLying()) {
            return;
        }
        var plan = process.planned();
        if (!kept.equals(plan) || !kept.equals(process.held()) || node.fabric() == null) {
            return;
        }
        var revoked = of(node).reading.revoked();
        if (revoked.isEmpty()) {
            return;
        }
        var keys = new HashSet<String>();
        for (var other : world.nodes()) {
            if (revoked.contains(other.signer().key())) {
                keys.add("n" + other.number());
            }
        }
        for (var daemon : node.machine().daemons()) {
            daemon.sas().forEach(sa -> checkNotRevoked(node, sa, keys));
        }
    }

    private static void checkNotRevoked(SimNode node, Sa sa, Set<String> names) {
        boolean own = names.contains("n" + node.number());
        check(
                own || !sa.carries() || !names.contains(sa.connection().remoteId()),
                "no revoked key is used",
                () ->
                        "node %d still has an IKE SA with the revoked peer %s"
                                .formatted(node.number(), sa.connection().remoteId()));
    }

    @Override
    public void served(SimNode node, NodeEffect.KeepServices told) {
        new ServiceChecks(world).check(node, told);
    }

    @Override
    public void named(SimNode node, NodeEffect.KeepServices told, ServiceFacts facts) {
        names.check(node, told, facts);
    }

    public NameChecks names() {
        return names;
    }

    /**
     * Checks that a node ignores datagrams from peers that it knows to be revoked.
     */
    @Override
    public void received(SimNode at, int from, List<FabricEffect> effects) {
        if (from < 0
                || !of(at).reading.revoked().contains(world.nodes().get(from).signer().key())) {
            return;
        }
        boolean heard =
                effects.stream()
                        .anyMatch(effect ->
                                effect instanceof FabricEffect.Store
                                        || effect instanceof FabricEffect.Send);
        check(
                !heard,
                "no revoked key is used",
                () ->
                        ("node %d processed a datagram from node %d, which it knows" + " to be revoked")
                                .formatted(at.number(), from));
    }

    @Override
    public void happened() {
        boolean changed = false;
        for (var node : world.nodes()) {
            var watched = of(node);
            long changes = node.machine().changes();
            if (changes != watched.changes) {
                watched.changes = changes;
                changed = true;
                passage.check(node, this::allows);
            }
        }
        if (changed && continuity.applies()) {
            continuity.check();
        }
    }

    /**
     * Returns whether a node may forward packets between a pair of pod CIDRs. A node is exempt while its filter driver has falsely reported success, because the node cannot know which rules are installed.
     */
    private boolean allows(int node, Pair pair) {
        return nodes.get(node).allowed.contains(pair)
                || world.nodes().get(node).machine().filter().faults().isLying();
    }

    private Watched of(SimNode node) {
        return nodes.get(node.number());
    }

    static void check(boolean holds, String invariant, Supplier<String> explanation) {
        if (!holds) {
            throw new InvariantViolation(invariant, explanation.get());
        }
    }
}
