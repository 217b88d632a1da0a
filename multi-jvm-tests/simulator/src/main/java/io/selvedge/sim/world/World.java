// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.paths.IkeProbe;
import io.selvedge.plan.HostConfig;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Verifier;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.net.Timeline;
import io.selvedge.sim.net.UdpEndpoint;
import io.selvedge.sim.net.Underlay;
import io.selvedge.sim.scenario.Scenario;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A complete simulated fabric that runs on one thread: the nodes, the underlay network, the authority and the shared virtual clock. All randomness derives from the scenario's seed.
 */
public final class World {
    static final HostConfig DEFAULTS =
            new HostConfig(
                    "ipsec0",
                    "ipsec1",
                    "selvedge0",
                    "cni0",
                    7946,
                    7948,
                    2551,
                    0,
                    true,
                    false,
                    List.of());

    /**
     * The UDP port for LAN announcements.
     */
    private static final int LAN_PORT = 7947;

    /**
     * The maximum number of times that a packet and its duplicates are relayed. Connectors with inconsistent records could otherwise pass a packet back and forth forever.
     */
    private static final int TTL = 8;

    private static final int RELAYED_MAX = 10_000;

    private final IdentityHashMap<OverlayPacket, Integer> relayed = new IdentityHashMap<>();
    private final Scenario scenario;
    private final CodeUnderTest code;
    private final Timeline timeline = new Timeline();
    private final Underlay underlay;
    private final FakeSigner notary = new FakeSigner();
    private final SimTrustRoot trusted;
    private final List<SimNode> nodes = new ArrayList<>();
    private final SimAuthority cloud;
    private final Packets packets;
    private final Workloads workloads = new Workloads(this);
    private final Trace trace;
    private final SplittableRandom random;
    private LinkFaults links = LinkFaults.NONE;
    private InvariantObserver witness = InvariantObserver.NOBODY;

    public World(Scenario scenario, CodeUnderTest code, Trace trace) {
        this.scenario = scenario;
        this.code = code;
        this.trace = trace;
        this.random = new SplittableRandom(scenario.seed() ^ 0x5DEECE66DL);
        int size = scenario.members().size();
        underlay = new Underlay(timeline, scenario.seed(), size);
        for (int site = 0; site < scenario.sites().size(); site++) {
            var place = scenario.sites().get(site);
            if (place.hasNat()) {
                underlay.nat(site, place.natTimeoutMillis(), place.strict(), place.symmetric());
            }
        }
        for (int node = 0; node < size; node++) {
            underlay.place(node, scenario.members().get(node).site());
        }
        underlay.receiver(this::arrive);
        trusted = SimTrustRoot.by(notary);
        cloud = new SimAuthority(scenario, underlay, notary, trusted);
        for (int node = 0; node < size; node++) {
            nodes.add(new SimNode(this, node, notary.signer(node)));
        }
        packets = new Packets(nodes.stream().map(SimNode::machine).toList());
        links(scenario.links());
        cloud.decide();
    }

    /**
     * Sets the observer that checks the invariants of this simulation.
     */
    public void witness(InvariantObserver wanted) {
        witness = wanted;
    }

    InvariantObserver witness() {
        return witness;
    }

    public Scenario scenario() {
        return scenario;
    }

    public Timeline timeline() {
        return timeline;
    }

    public Underlay underlay() {
        return underlay;
    }

    public FakeSigner notary() {
        return notary;
    }

    public RecordKey root() {
        return trusted.root();
    }

    /**
     * Returns the public key of the fabric's only authority.
     */
    public RecordKey authority() {
        return trusted.authority().key();
    }

    CodeUnderTest code() {
        return code;
    }

    Verifier verifier() {
        return code.trustsAnySignature() ? (_, _, _) -> true : notary;
    }

    public SimAuthority cloud() {
        return cloud;
    }

    public Workloads workloads() {
        return workloads;
    }

    public Packets packets() {
        return packets;
    }

    /**
     * Returns the simulated nodes, indexed by node number.
     */
    public List<SimNode> nodes() {
        return nodes;
    }

    /** Returns the nodes that the intent still declares. */
    public List<SimNode> declaredNodes() {
        return nodes.stream().filter(node -> cloud.wants(node.number())).toList();
    }

    /** Returns whether one of the two nodes is a connector, or both share a Community. */
    public boolean mayConnect(int a, int b) {
        return scenario.isConnector(a) || scenario.isConnector(b) || cloud.share(a, b);
    }

    public void links(LinkFaults wanted) {
        links = wanted;
        underlay.faults(wanted);
    }

    double loss() {
        return links.loss();
    }

    long roundTripMillis() {
        return 2L * links.delayMillis() + 2;
    }

    /**
     * Adds a line to the event trace. The text is computed only if tracing is enabled.
     */
    public void trace(int node, Supplier<String> what) {
        trace.add(timeline.now(), node, what);
    }

    /**
     * Runs the next event if it is due at or before {@code limit}, and notifies the observer. Returns false if no event was due.
     */
    public boolean step(long limit) {
        boolean happened = timeline.step(limit);
        if (happened) {
            witness.happened();
        }
        return happened;
    }

    /**
     * Routes and sends a packet that a node has created or is relaying.
     */
    void forward(int node, OverlayPacket packet) {
        var machine = nodes.get(node).machine();
        if (!machine.isOn()) {
            return;
        }
        switch (packets.egress(machine, packet)) {
            case Packets.Through(var daemon, var sa) -> daemon.send(sa, packet);
            case Packets.Stopped(var why) ->
                    trace(node, () -> "dropped a packet to " + packet.destination() + ": " + why);
            case Packets.InClear _ ->
                    throw new InvariantViolation(
                            "fail closed",
                            "node %d sent a packet to %s unencrypted"
                                    .formatted(node, packet.destination()));
        }
    }

    /**
     * Makes the authority process the changed desired state, if the node that hosts the authority is running.
     */
    void intentChanged() {
        var connector = nodes.getFirst();
        if (connector.isOn()) {
            connector.publish(decide());
        }
    }

    List<SignedRecord> decide() {
        var published = cloud.decide();
        witness.decided();
        return published;
    }

    void announce(int node, Bytes announcement) {
        underlay.multicast(node, LAN_PORT, announcement.size() + 28, announcement);
    }

    private void arrive(int number, int port, UdpEndpoint from, Object what, boolean corrupt) {
        var node = nodes.get(number);
        if (!node.machine().isOn()) {
            return;
        }
        switch (what) {
            case Bytes announcement when port == LAN_PORT ->
                    node.overhear(corrupt ? flipped(announcement) : announcement);
            case SimTraversal.Binding binding -> node.receive(from, binding);
            case IkePacket.Esp esp -> receive(node, port, from, esp, corrupt);
            case IkePacket.Knocking(var answer) when answer ->
                    node.knocked(new IkeProbe(from.address(), from.port()));
            case IkePacket packet -> {
                var daemon = node.machine().daemon(port);
                if (daemon != null && !corrupt) {
                    daemon.receive(from, packet);
                }
            }
            default -> {}
        }
    }

    /**
     * Handles an incoming ESP packet. Corruption is applied to the decrypted payload, which simulates a bit flip in a host's memory.
     */
    private void receive(
            SimNode node, int port, UdpEndpoint from, IkePacket.Esp esp, boolean corrupt) {
        var daemon = node.machine().daemon(port);
        var packet = daemon == null ? null : daemon.receive(from, esp);
        if (packet == null) {
            return;
        }
        var tables = node.machine().tables();
        if (!tables.isLocal(packet.destination())) {
            if (relayed.size() > RELAYED_MAX) {
                relayed.clear();
            }
            if (relayed.merge(packet, 1, Integer::sum) <= TTL) {
                forward(node.number(), packet);
            }
        } else if (tables.lets(packet) && packet.content() instanceof Bytes datagram) {
            int sender = senderOf(packet);
            trace.message(sender, node.number(), () -> said(datagram));
            node.receive(sender, packet.source(), corrupt ? flipped(datagram) : datagram);
        }
    }

    /**
     * Returns a readable description of a gossip datagram for the event trace.
     */
    private static String said(Bytes datagram) {
        try {
            var message = SignedDatagram.parse(datagram).message((_, _, _) -> true);
            return message instanceof GossipMessage.Push(var records)
                    ? "Push " + names(records)
                    : Objects.requireNonNull(message).getClass().getSimpleName();
        } catch (MalformedRecord unreadable) {
            return "unreadable";
        }
    }

    private static String names(List<Bytes> records) throws MalformedRecord {
        var names = new ArrayList<String>();
        for (var bytes : records) {
            var header = SignedRecord.parse(bytes).header();
            names.add(header.type() + " " + header.subject() + "@" + header.version());
        }
        return String.join(", ", names);
    }

    private int senderOf(OverlayPacket packet) {
        for (var node : nodes) {
            var tables = node.machine().isOn() ? node.machine().tables() : null;
            if (tables != null && tables.addresses().contains(packet.source())) {
                return node.number();
            }
        }
        return -1;
    }

    private Bytes flipped(Bytes bytes) {
        var array = bytes.toArray();
        if (array.length > 0) {
            array[random.nextInt(array.length)] ^= (byte) (1 << random.nextInt(8));
        }
        return Bytes.of(array);
    }
}
