// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.ike.SimIkeDaemon;
import io.selvedge.sim.ike.SimIkeSa;
import io.selvedge.sim.world.PacketVerdict.Delivered;
import io.selvedge.sim.world.PacketVerdict.Dropped;
import io.selvedge.sim.world.PacketVerdict.Leaked;
import java.util.List;
import java.util.Objects;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Traces a packet through the current state of the simulated hosts and network. The packet passes
 * the sender's filter, the sender's routes (a healthy path, otherwise the relay, otherwise
 * unreachable), the SAs at both ends, the filter of any relay, and the receiver's filter. A packet
 * between clusters takes these steps on every hop of the overlay, and also passes the source check.
 */
public final class PacketTracer {
  private static final int MAX_HOPS = 6;

  private static final int MAX_OVERLAY_HOPS = 8;

  private final List<SimHost> hosts;
  private final IntUnaryOperator clusterOf;

  PacketTracer(List<SimHost> hosts, IntUnaryOperator clusterOf) {
    this.clusterOf = clusterOf;
    this.hosts = hosts;
  }

  /** The routing decision of a host for a packet that it sends or relays. */
  sealed interface Egress {}

  record Tunneled(SimIkeDaemon daemon, SimIkeSa sa) implements Egress {}

  /** The packet is encapsulated and sent to another connector. */
  record Forwarded(KernelIpResource.Encapsulation outer) implements Egress {
    OverlayPacket encapsulate(OverlayPacket inner) {
      return new OverlayPacket(
          outer.source(),
          outer.destination(),
          OverlayPacket.Kind.CONTROL,
          inner.bytes() + 36,
          inner);
    }
  }

  record Blocked(String reason) implements Egress {}

  /** The packet leaves the host unencrypted through the default route. */
  record Unencrypted() implements Egress {}

  /** Returns what would happen to a packet that a node sends now, without changing any state. */
  public PacketVerdict send(int from, OverlayPacket packet) {
    return send(from, packet, false);
  }

  /**
   * Returns what would happen to a packet that a compromised node sends through the overlay,
   * without its own filter.
   */
  public PacketVerdict sendUnfiltered(int from, OverlayPacket packet) {
    var tables = hosts.get(from).tables();
    var route = overlayRoute(tables, packet);
    if (route == null && tables.path(packet.destination()) != null) {
      var direct = hosts.get(from).direct();
      // Only the traffic selectors of the tunnels stop a node that ignores its own filter.
      return direct != null && direct.outbound(packet.source(), packet.destination()) != null
          ? new Delivered(true)
          : new Dropped(from, "outside the traffic selectors");
    }
    return route == null
        ? new Dropped(from, "no overlay route")
        : sendThroughOverlay(from, route, packet, false);
  }

  /** Returns the route into the overlay, unless the packet is for a direct tunnel. */
  private static @Nullable Route overlayRoute(SimKernelTables tables, OverlayPacket packet) {
    var route = tables.overlay().route(packet, false);
    if (route == null || packet.isBetweenControlAddresses()) {
      return route;
    }
    var path = tables.path(packet.destination());
    return packet.kind() == OverlayPacket.Kind.DIRECT_ECHO
            || (path != null && path.to().length() > route.to().length())
        ? null
        : route;
  }

  private PacketVerdict send(int from, OverlayPacket packet, boolean updateState) {
    var tables = hosts.get(from).tables();
    var route = overlayRoute(tables, packet);
    if (route == null) {
      return sendThroughTunnels(from, packet, updateState);
    }
    return tables.accepts(packet)
        ? sendThroughOverlay(from, route, packet, updateState)
        : new Dropped(from, "rejected by the sender's filter");
  }

  private PacketVerdict sendThroughOverlay(
      int from, Route first, OverlayPacket sent, boolean updateState) {
    int at = from;
    var packet = sent;
    var route = first;
    for (int hop = 0; hop < MAX_OVERLAY_HOPS; hop++) {
      var addresses = Objects.requireNonNull(route.encapsulation());
      var outer =
          new OverlayPacket(
              addresses.source(),
              addresses.destination(),
              OverlayPacket.Kind.CONTROL,
              packet.bytes() + 36,
              null);
      var verdict = sendThroughTunnels(at, outer, updateState);
      if (!(verdict instanceof Delivered)) {
        return verdict;
      }
      var inner = hosts.get(at).tables().overlay().encapsulate(packet);
      at = ownerOf(at, outer.destination());
      var tables = hosts.get(at).tables();
      packet = tables.overlay().decapsulate(outer.source(), inner);
      if (packet == null) {
        return new Dropped(at, "rejected by the source check of the overlay");
      }
      if (!tables.accepts(packet)) {
        return new Dropped(at, "rejected by the filter after decapsulation");
      }
      if (tables.isLocal(packet.destination())) {
        return new Delivered(hop == 0);
      }
      route = tables.overlay().route(packet, true);
      if (route == null) {
        return egress(hosts.get(at), packet) instanceof Unencrypted
            ? new Leaked(at)
            : new Dropped(at, "no overlay route");
      }
    }
    return new Dropped(at, "routing loop in the overlay");
  }

  private PacketVerdict sendThroughTunnels(int from, OverlayPacket packet, boolean updateState) {
    int at = from;
    boolean decrypted = false;
    for (int hop = 0; hop < MAX_HOPS; hop++) {
      var host = hosts.get(at);
      if (!host.isOn()) {
        return new Dropped(at, "the host is powered off");
      }
      switch (egress(host, packet, decrypted)) {
        case Forwarded forwarded -> {
          var outer = forwarded.encapsulate(packet);
          var verdict = sendThroughTunnels(at, outer, updateState);
          if (!(verdict instanceof Delivered)) {
            return verdict;
          }
          at = ownerOf(at, outer.destination());
          decrypted = false;
        }
        case Unencrypted() -> {
          return new Leaked(at);
        }
        case Blocked(var reason) -> {
          return new Dropped(at, reason);
        }
        case Tunneled(var daemon, var sa) when daemon.equals(host.endToEnd()) -> {
          return sendEndToEnd(at, sa, packet, updateState);
        }
        case Tunneled(var daemon, var sa) -> {
          int next = nextHop(daemon, sa, packet, updateState);
          if (next < 0) {
            return new Dropped(at, "the underlay has no route, or the peer lacks the SA");
          }
          at = next;
          decrypted = true;
        }
      }
      var tables = hosts.get(at).tables();
      if (tables.isLocal(packet.destination())) {
        return tables.accepts(packet)
            ? new Delivered(hop == 0)
            : new Dropped(at, "rejected by the receiver's filter");
      }
    }
    return new Dropped(at, "routing loop");
  }

  private PacketVerdict sendEndToEnd(
      int from, SimIkeSa sa, OverlayPacket packet, boolean updateState) {
    var sender = Objects.requireNonNull(hosts.get(from).endToEnd());
    long spi = sender.peerSpi(sa);
    if (updateState) {
      sender.countOut(sa, packet);
    }
    var outer = SimIkeDaemon.outer(sa, new IkePacket.Esp(spi, packet));
    var verdict = sendThroughTunnels(from, outer, updateState);
    if (!(verdict instanceof Delivered)) {
      return verdict;
    }
    int to = ownerOf(from, outer.destination());
    var receiver = hosts.get(to).endToEnd();
    if (receiver == null || !receiver.accepts(spi, packet.source(), packet.destination())) {
      return new Dropped(from, "the peer lacks the end-to-end SA");
    }
    if (updateState) {
      receiver.countIn(spi, packet);
    }
    return hosts.get(to).tables().accepts(packet)
        ? verdict
        : new Dropped(to, "rejected by the receiver's filter");
  }

  /** Returns whether a node would send a packet to a connector, which could read it. */
  public boolean revealsToConnector(int from, OverlayPacket packet) {
    return egress(hosts.get(from), packet) instanceof Tunneled(var daemon, _)
        && daemon.equals(hosts.get(from).relay());
  }

  /** Returns whether an ICMP echo request would be answered now, without changing any state. */
  public boolean wouldAnswer(int from, IpAddress source, IpAddress to, OverlayPacket.Kind kind) {
    int target = ownerOf(from, to);
    return target >= 0
        && send(from, new OverlayPacket(source, to, kind, 84, null)) instanceof Delivered
        && send(target, new OverlayPacket(to, source, kind, 84, null)) instanceof Delivered;
  }

  /**
   * Sends an ICMP echo request that updates SA counters and NAT mappings, as real tunnel traffic
   * does.
   *
   * @param survives whether both the request and the reply escape random packet loss
   * @return whether the request is answered
   */
  public boolean probe(
      int from, IpAddress source, IpAddress to, OverlayPacket.Kind kind, boolean survives) {
    var echo = new OverlayPacket(source, to, kind, 84, null);
    if (!survives) {
      if (egress(hosts.get(from), echo) instanceof Tunneled(var daemon, var sa)) {
        daemon.countOut(sa, echo);
      }
      return false;
    }
    int target = ownerOf(from, to);
    return send(from, echo, true) instanceof Delivered
        && send(target, new OverlayPacket(to, source, kind, 84, null), true) instanceof Delivered;
  }

  /**
   * Returns whether a node would send a packet through a new SA that its peer has not installed
   * yet, so that the peer would drop the packet. The node agent cannot prevent this brief loss,
   * because userspace ESP always uses the newest SA.
   */
  public boolean isHandshakePending(
      int from, int at, OverlayPacket packet, long now, long oneWayMillis) {
    if (egress(hosts.get(from), packet) instanceof Tunneled(var daemon, var sa)
        && daemon.equals(hosts.get(from).endToEnd())) {
      // The reply passes up to two connectors.
      return sa.isReplyInFlight(now, 3 * oneWayMillis)
          || isHandshakePending(
              from, at, SimIkeDaemon.outer(sa, new IkePacket.Esp(0, packet)), now, oneWayMillis);
    }
    return egress(hosts.get(at), packet) instanceof Tunneled(_, var sa)
        && sa.isReplyInFlight(now, oneWayMillis);
  }

  /**
   * Returns the running host that has an address, or -1. Clusters may use the same fabric
   * addresses, so these are searched only in the cluster of node {@code seenFrom}.
   */
  int ownerOf(int seenFrom, IpAddress address) {
    boolean global =
        ClusterSetAdmission.CONTROL_RANGE.contains(address)
            || SimHost.anyContains(hosts.get(seenFrom).tables().overlay().remoteCidrs(), address);
    for (int node = 0; node < hosts.size(); node++) {
      if ((global || clusterOf.applyAsInt(node) == clusterOf.applyAsInt(seenFrom))
          && hosts.get(node).isOn()
          && hosts.get(node).tables().addresses().contains(address)) {
        return node;
      }
    }
    return -1;
  }

  /**
   * Returns the node that receives a packet sent through an SA, or a negative value if the packet
   * is dropped.
   */
  private int nextHop(SimIkeDaemon daemon, SimIkeSa sa, OverlayPacket packet, boolean updateState) {
    if (updateState) {
      daemon.countOut(sa, packet);
    }
    var route = daemon.routeOf(sa, updateState);
    if (route == null || !hosts.get(route.node()).isOn()) {
      return -1;
    }
    var receiver = hosts.get(route.node()).daemon(route.port());
    if (receiver == null
        || !receiver.accepts(daemon.peerSpi(sa), packet.source(), packet.destination())) {
      return -1;
    }
    if (updateState) {
      receiver.countIn(daemon.peerSpi(sa), packet);
    }
    return route.node();
  }

  Egress egress(SimHost host, OverlayPacket packet) {
    return egress(host, packet, false);
  }

  Egress egress(SimHost host, OverlayPacket packet, boolean decrypted) {
    var tables = host.tables();
    if (!tables.accepts(packet)) {
      return new Blocked("rejected by the filter of the sender or relay");
    }
    var to = packet.destination();
    var direct = host.direct();
    if (packet.kind() == OverlayPacket.Kind.DIRECT_ECHO
        && tables.probeRules()
        && !packet.isBetweenControlAddresses()) {
      var sa = direct == null ? null : direct.outbound(packet.source(), to);
      if (sa != null && direct != null) {
        return new Tunneled(direct, sa);
      }
      if (tables.probeStops()) {
        return new Blocked("no direct tunnel");
      }
    }
    var relayed =
        packet.kind() == OverlayPacket.Kind.RELAYED_ECHO && tables.relayProbeRule()
            ? host.relay().outbound(packet.source(), to)
            : null;
    if (relayed != null) {
      return new Tunneled(host.relay(), relayed);
    }
    var path = tables.pathRules().contains(to.isV6()) ? tables.path(to) : null;
    var forwarded = SimKernelTables.longestMatch(tables.forwarding(), to);
    if (forwarded != null
        && (decrypted
            || (path == null && forwarded.table() == HostNetworkSettings.FORWARDING_TABLE))) {
      return new Forwarded(Objects.requireNonNull(forwarded.encapsulation()));
    }
    if (path != null && SimulatedFabric.DEFAULTS.ownDevice().equals(path.device())) {
      return new Blocked("the peer is not connected");
    }
    boolean toConnector = path == null || HostNetworkSettings.RELAY_DEVICE.equals(path.device());
    if (toConnector && SimHost.anyContains(tables.endToEnd(), to)) {
      return new Blocked("no end-to-end tunnel");
    }
    if (path != null) {
      var daemon =
          HostNetworkSettings.END_TO_END_DEVICE.equals(path.device())
              ? host.endToEnd()
              : SimulatedFabric.DEFAULTS.directDevice().equals(path.device())
                  ? direct
                  : host.relay();
      var sa = daemon == null ? null : daemon.outbound(packet.source(), to);
      return sa == null || daemon == null
          ? new Blocked("the path route has no tunnel")
          : new Tunneled(daemon, sa);
    }
    var relay = host.relay().outbound(packet.source(), to);
    if (relay != null) {
      return new Tunneled(host.relay(), relay);
    }
    if (SimHost.anyContains(tables.unreachable(), to)) {
      return new Blocked("unreachable route");
    }
    return tables.filtered() && SimHost.anyContains(tables.protectedCidrs(), to)
        ? new Blocked("rejected by the filter rule against unencrypted traffic")
        : new Unencrypted();
  }
}
