// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.net.LinkFaults;
import io.selvedge.sim.net.SimUnderlay;
import io.selvedge.sim.net.UdpEndpoint;
import io.selvedge.sim.net.VirtualTimeScheduler;
import io.selvedge.sim.scenario.SimulationScenario;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A complete simulated fabric that runs on one thread: the nodes, the underlay network, the
 * authority and the shared virtual clock. A scenario with several clusters has one authority for
 * each cluster. All randomness derives from the scenario's seed.
 */
public final class SimulatedFabric {
  static final HostNetworkSettings DEFAULTS =
      new HostNetworkSettings(
          HostNetworkSettings.RELAY_DEVICE,
          HostNetworkSettings.DIRECT_DEVICE,
          "selvedge0",
          "cni0",
          /* controlPort= */ 7946,
          /* gatewayPort= */ 7948,
          /* clusterPort= */ 2551,
          /* authorityPorts= */ List.of(),
          /* ipv6= */ true,
          /* inCloud= */ false,
          /* nameServers= */ List.of());

  /** The UDP port for LAN announcements. */
  private static final int LAN_PORT = 7947;

  /**
   * The maximum number of times that a packet and its duplicates are relayed. Connectors with
   * inconsistent records could otherwise pass a packet back and forth forever.
   */
  private static final int TTL = 8;

  private static final int MAX_TRACKED_PACKETS = 10_000;

  private final IdentityHashMap<OverlayPacket, Integer> relayed = new IdentityHashMap<>();
  private final Set<Set<Integer>> usedPairs = new HashSet<>();
  private final SimulationScenario scenario;
  private final BugInjectionHooks code;
  private final VirtualTimeScheduler timeline = new VirtualTimeScheduler();
  private final SimUnderlay underlay;
  private final FakeSigner signatures = new FakeSigner();
  private final List<SimCluster> clusters = new ArrayList<>();
  private final List<SimNode> nodes = new ArrayList<>();

  private final PacketTracer packetTracer;
  private final SimWorkloads workloads = new SimWorkloads(this);
  private final SimPolicyChangeGenerator policies;
  private final EventTrace trace;
  private final SplittableRandom random;
  private LinkFaults links = LinkFaults.NONE;
  private InvariantObserver observer = InvariantObserver.NONE;

  public SimulatedFabric(SimulationScenario scenario, BugInjectionHooks code, EventTrace trace) {
    this.scenario = scenario;
    this.code = code;
    if (code.trustsAnySignature()) {
      signatures.disableAuthentication();
    }
    this.trace = trace;
    this.random = new SplittableRandom(scenario.seed() ^ 0x5DEECE66DL);
    int size = scenario.members().size();
    underlay = new SimUnderlay(timeline, scenario.seed(), size);
    for (int site = 0; site < scenario.sites().size(); site++) {
      var siteSpec = scenario.sites().get(site);
      if (siteSpec.hasNat()) {
        underlay.nat(site, siteSpec.natTimeoutMillis(), siteSpec.strict(), siteSpec.symmetric());
      }
    }
    for (int node = 0; node < size; node++) {
      underlay.attach(node, scenario.members().get(node).site());
    }
    underlay.receiver(this::arrive);
    for (int cluster = 0; cluster < scenario.clusterCount(); cluster++) {
      clusters.add(new SimCluster(this, cluster));
    }
    for (int node = 0; node < size; node++) {
      nodes.add(new SimNode(this, node, signatures.signer(node)));
    }
    packetTracer =
        new PacketTracer(nodes.stream().map(SimNode::host).toList(), scenario::clusterOf);
    links(scenario.links());
    policies = new SimPolicyChangeGenerator(this);
    clusters.forEach(SimCluster::start);
    policies.start();
  }

  /** Sets the observer that checks the invariants of this simulation. */
  public void observer(InvariantObserver newObserver) {
    observer = newObserver;
  }

  InvariantObserver observer() {
    return observer;
  }

  public SimulationScenario scenario() {
    return scenario;
  }

  public VirtualTimeScheduler timeline() {
    return timeline;
  }

  public SimUnderlay underlay() {
    return underlay;
  }

  public FakeSigner signatures() {
    return signatures;
  }

  /** Returns the clusters, indexed by cluster number. A standalone fabric is one cluster. */
  public List<SimCluster> clusters() {
    return clusters;
  }

  public SimCluster clusterOf(int node) {
    return clusters.get(scenario.clusterOf(node));
  }

  BugInjectionHooks code() {
    return code;
  }

  SignatureVerifier verifier() {
    return code.trustsAnySignature() ? (_, _, _) -> true : signatures;
  }

  /** Returns the authority of cluster 0. */
  public SimAuthority simAuthority() {
    return clusters.getFirst().authority();
  }

  public SimWorkloads workloads() {
    return workloads;
  }

  public SimPolicyChangeGenerator policies() {
    return policies;
  }

  public PacketTracer packetTracer() {
    return packetTracer;
  }

  /** Returns the simulated nodes, indexed by node number. */
  public List<SimNode> nodes() {
    return nodes;
  }

  /** Returns the simulated nodes that have not been removed from the desired state. */
  public List<SimNode> declaredNodes() {
    return nodes.stream()
        .filter(node -> node.cluster().authority().isDesired(node.number()))
        .toList();
  }

  /**
   * Returns whether the pods of two nodes are allowed to communicate, which is the case if both
   * share a Community, or if they are in the same cluster and either node is a connector.
   */
  public boolean mayConnect(int a, int b) {
    if (scenario.clusterOf(a) != scenario.clusterOf(b)) {
      return clusterOf(a).isJoined()
          && clusterOf(b).isJoined()
          && simAuthority().communities().stream()
              .anyMatch(each -> includes(each, a) && includes(each, b));
    }
    return scenario.isConnector(a)
        || scenario.isConnector(b)
        || simAuthority().shareCommunity(a, b);
  }

  private boolean includes(Set<Integer> community, int node) {
    var member = nodes.get(node).memberName();
    return community.stream()
        .anyMatch(each ->
            scenario.clusterOf(each) == scenario.clusterOf(node)
                && nodes.get(each).memberName().equals(member));
  }

  /** Shows a pod's packet to the node agents at both ends, as far as the packet gets. */
  public void sendPodPacket(int from, int to) {
    var source = nodes.get(from).podCidr().address(5);
    var destination = nodes.get(to).podCidr().address(5);
    var packet = new OverlayPacket(source, destination, OverlayPacket.Kind.POD, 100, null);
    if (isOnDemand(from, to) && nodes.get(from).host().tables().accepts(packet)) {
      nodes.get(from).onPeerPacket(destination);
      if (packetTracer.send(from, packet) instanceof PacketVerdict.Delivered) {
        nodes.get(to).onPeerPacket(source);
        if (isOnDemand(to, from)) {
          usedPairs.add(Set.of(from, to));
        }
      }
    }
  }

  /** Returns whether two nodes may disconnect, because their pods have exchanged no packet. */
  public boolean areUnused(int a, int b) {
    return (isOnDemand(a, b) || isOnDemand(b, a)) && !usedPairs.contains(Set.of(a, b));
  }

  private boolean isOnDemand(int node, int peer) {
    var process = nodes.get(node).process();
    var plan = process == null ? null : process.appliedPlan();
    return plan != null && plan.onDemand().contains(nodes.get(peer).subject());
  }

  public void links(LinkFaults newLinks) {
    links = newLinks;
    underlay.faults(newLinks);
  }

  double loss() {
    return links.loss();
  }

  long roundTripMillis() {
    return 2L * links.delayMillis() + 2;
  }

  /** Adds a line to the event trace. The text is computed only if tracing is enabled. */
  public void trace(int node, Supplier<String> text) {
    trace.add(timeline.now(), node, text);
  }

  /**
   * Runs the next event if it is due at or before {@code limit}, and notifies the observer. Returns
   * false if no event was due.
   */
  public boolean step(long limit) {
    boolean ran = timeline.step(limit);
    if (ran) {
      observer.afterEvent();
    }
    return ran;
  }

  /** Routes and sends a packet that a node has created or is relaying. */
  void forward(int node, OverlayPacket packet) {
    forward(node, packet, false);
  }

  private void forward(int node, OverlayPacket packet, boolean decrypted) {
    var host = nodes.get(node).host();
    if (!host.isOn()) {
      return;
    }
    switch (packetTracer.egress(host, packet, decrypted)) {
      case PacketTracer.Forwarded forwarded -> forward(node, forwarded.encapsulate(packet));
      case PacketTracer.Tunneled(var daemon, var sa) -> daemon.send(sa, packet);
      case PacketTracer.Blocked(var reason) ->
          trace(node, () -> "dropped a packet to " + packet.destination() + ": " + reason);
      case PacketTracer.Unencrypted _ ->
          throw new InvariantViolation(
              "fail closed",
              "node %d sent a packet to %s unencrypted".formatted(node, packet.destination()));
    }
  }

  /**
   * Makes the authority process the changed desired state, if the node that hosts the authority is
   * running.
   */
  void intentChanged() {
    clusters.forEach(SimCluster::intentChanged);
  }

  void announce(int node, Bytes announcement) {
    underlay.multicast(node, LAN_PORT, announcement.size() + 28, announcement);
  }

  private void arrive(int number, int port, UdpEndpoint from, Object payload, boolean corrupt) {
    var node = nodes.get(number);
    if (!node.host().isOn()) {
      return;
    }
    switch (payload) {
      case Bytes announcement when port == LAN_PORT ->
          node.onLanAnnouncement(corrupt ? flipRandomBit(announcement) : announcement);
      case SimNatTraversal.Binding binding -> node.receive(from, binding);
      case IkePacket.Esp esp -> receive(node, port, from, esp, corrupt);
      case IkePacket.Probe(var isReply) when isReply ->
          node.onIkeProbeReply(new IkeEndpoint(from.address(), from.port()));
      case IkePacket packet -> {
        var daemon = node.host().daemon(port);
        if (daemon != null && !corrupt) {
          if (packet instanceof IkePacket.InitRequest || packet instanceof IkePacket.Probe) {
            node.onPeerPacket(from.address());
          }
          daemon.receive(from, packet);
        }
      }
      default -> {}
    }
  }

  /**
   * Decrypts an incoming ESP packet and delivers or relays its content. If {@code corrupt} is true,
   * one bit of a delivered gossip datagram is flipped after decryption, which simulates a memory
   * error on the host.
   */
  private void receive(
      SimNode node, int port, UdpEndpoint from, IkePacket.Esp esp, boolean corrupt) {
    var daemon = node.host().daemon(port);
    var packet = daemon == null ? null : daemon.receive(from, esp);
    if (packet != null) {
      deliver(node, packet, true, corrupt);
    }
  }

  private void deliver(SimNode node, OverlayPacket packet, boolean decrypted, boolean corrupt) {
    var tables = node.host().tables();
    if (!tables.isLocal(packet.destination())) {
      if (relayed.size() > MAX_TRACKED_PACKETS) {
        relayed.clear();
      }
      if (relayed.merge(packet, 1, Integer::sum) <= TTL) {
        forward(node.number(), packet, decrypted);
      }
    } else if (packet.content() instanceof OverlayPacket inner) {
      deliver(node, inner, false, corrupt);
    } else if (packet.content() instanceof IkePacket message) {
      var daemon = node.host().endToEnd();
      if (daemon != null && !corrupt) {
        if (message instanceof IkePacket.InitRequest || message instanceof IkePacket.Probe) {
          node.onPeerPacket(packet.source());
        }
        if (!(message instanceof IkePacket.Probe)) {
          daemon.receive(new UdpEndpoint(packet.source(), daemon.port()), message);
        }
      }
    } else if (tables.accepts(packet) && packet.content() instanceof Bytes datagram) {
      int sender = packetTracer.ownerOf(node.number(), packet.source());
      trace.message(sender, node.number(), () -> describe(datagram));
      node.receive(sender, packet.source(), corrupt ? flipRandomBit(datagram) : datagram);
    }
  }

  /** Returns a readable description of a gossip datagram for the event trace. */
  private static String describe(Bytes datagram) {
    try {
      var message = GossipCodec.decode(GossipDatagram.body(datagram));
      return message instanceof GossipMessage.Push(var records)
          ? "Push " + names(records)
          : message.getClass().getSimpleName();
    } catch (MalformedRecordException unreadable) {
      return "unreadable";
    }
  }

  private static String names(List<Bytes> records) throws MalformedRecordException {
    var names = new ArrayList<String>();
    for (var bytes : records) {
      var header = SignedRecord.parse(bytes).header();
      names.add(header.type() + " " + header.subject() + "@" + header.version());
    }
    return String.join(", ", names);
  }

  private Bytes flipRandomBit(Bytes bytes) {
    var array = bytes.toArray();
    if (array.length > 0) {
      array[random.nextInt(array.length)] ^= (byte) (1 << random.nextInt(8));
    }
    return Bytes.of(array);
  }
}
