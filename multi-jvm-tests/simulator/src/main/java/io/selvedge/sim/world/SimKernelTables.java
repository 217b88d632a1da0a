// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.sim.ike.OverlayPacket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the routes and filter rules in a simulated kernel, used to decide how packets are
 * handled.
 *
 * @param filtered whether Selvedge's packet filter is installed; without it every packet passes
 * @param protectedCidrs the prefixes that the filter protects and allows to leave the host only
 *     through tunnels
 * @param endToEnd the prefixes whose packets must not pass a tunnel to a connector
 * @param unreachable the prefixes that are unreachable unless a tunnel leads to them
 * @param pathRules the address families that are routed by path routes: true for IPv6, false for
 *     IPv4
 * @param forwarding the routes to other connectors; empty without their device or rules
 * @param probeRules whether probes of direct tunnels are routed into those tunnels
 * @param probeStops whether such probes are dropped when there is no direct tunnel
 * @param relayProbeRule whether probes through the relay bypass the path routes
 * @param pods the CIDRs of the pod network; empty if there is no pod network
 * @param verdictCache a mutable cache of the filter's verdicts
 */
public record SimKernelTables(
    boolean filtered,
    List<Cidr> protectedCidrs,
    List<Cidr> fabric,
    List<Cidr> endToEnd,
    Set<PacketFilterResource.AllowedCidrPair> pairs,
    List<Cidr> unreachable,
    List<IpAddress> addresses,
    List<Route> paths,
    Set<Boolean> pathRules,
    List<Route> forwarding,
    boolean probeRules,
    boolean probeStops,
    boolean relayProbeRule,
    List<Cidr> pods,
    SimOverlayRoutingTables overlay,
    Map<Flow, Boolean> verdictCache) {

  /** A source and destination address, used as the key for cached filter verdicts. */
  public record Flow(IpAddress source, IpAddress destination) {}

  static SimKernelTables of(SimHost host) {
    var protectedCidrs = new ArrayList<Cidr>();
    var fabric = new ArrayList<Cidr>();
    var endToEnd = new ArrayList<Cidr>();
    var pairs = new HashSet<PacketFilterResource.AllowedCidrPair>();
    var members = new ArrayList<PacketFilterResource.CommunityCidr>();
    boolean filtered = false;
    for (var resource : host.filter().installed()) {
      switch (resource) {
        case PacketFilterResource.FixedRules _ -> filtered = true;
        case PacketFilterResource.AllowedCidrPair pair -> pairs.add(pair);
        case PacketFilterResource.CommunityCidr member -> members.add(member);
        case PacketFilterResource.EndToEndCidr(var cidr) -> endToEnd.add(cidr);
        case PacketFilterResource.ClusterCidr(var cidr) -> protectedCidrs.add(cidr);
        case PacketFilterResource.FabricCidr(var cidr) -> {
          protectedCidrs.add(cidr);
          fabric.add(cidr);
        }
        case PacketFilterResource.LocalPodCidr _,
            PacketFilterResource.ServiceCidr _,
            PacketFilterResource.OverlappingUnderlayPrefix _,
            PacketFilterResource.CloudPodCidr _,
            PacketFilterResource.CloudReachableEdgeCidr _,
            PacketFilterResource.RemoteClusterCidr _,
            PacketFilterResource.AllowedOverlaySender _,
            PacketFilterResource.UnallocatedLanOverlap _ -> {}
      }
    }
    for (var from : members) {
      members.stream()
          .filter(from::reaches)
          .forEach(
              to -> pairs.add(new PacketFilterResource.AllowedCidrPair(from.cidr(), to.cidr())));
    }
    var unreachable = new ArrayList<Cidr>();
    var addresses = new ArrayList<IpAddress>();
    var pathRules = new HashSet<Boolean>();
    var forwarding = new ArrayList<Route>();
    var forwardingTables = new HashSet<Integer>();
    boolean probeRules = false;
    boolean probeStops = false;
    boolean relayProbeRule = false;
    for (var resource : host.ip().installed()) {
      switch (resource) {
        case Route route when route.failsClosed() -> unreachable.add(route.to());
        case KernelIpResource.Address(var address, _) -> addresses.add(address);
        case Rule rule when rule.table() == HostNetworkSettings.PATH_TABLE ->
            pathRules.add(rule.v6());
        case Route route when HostNetworkSettings.FORWARDING_DEVICE.equals(route.device()) ->
            forwarding.add(route);
        case Rule rule when HostNetworkSettings.RELAY_DEVICE.equals(rule.iif()) ->
            forwardingTables.add(rule.table());
        case Rule rule when rule.tos() == KernelIpResource.RELAY_PROBE_TOS -> relayProbeRule = true;
        case Rule rule when rule.tos() == KernelIpResource.PROBE_TOS -> {
          probeRules |= rule.table() != 0;
          probeStops |= rule.table() == 0;
        }
        default -> {}
      }
    }
    boolean hasDevice =
        host.ip().installed().contains(KernelIpResource.OverlayDevice.BETWEEN_CONNECTORS);
    forwarding.removeIf(route -> !hasDevice || !forwardingTables.contains(route.table()));
    var paths = new ArrayList<Route>();
    for (var resource : host.paths().installed()) {
      if (resource instanceof Route route
          && route.table() == HostNetworkSettings.PATH_TABLE
          && route.encapsulation() == null) {
        paths.add(route);
      }
    }
    var pods = new ArrayList<Cidr>();
    host.cni().installed().forEach(conflist -> pods.addAll(conflist.podCidrs()));
    return new SimKernelTables(
        filtered,
        protectedCidrs,
        fabric,
        endToEnd,
        pairs,
        unreachable,
        addresses,
        paths,
        pathRules,
        forwarding,
        probeRules,
        probeStops,
        relayProbeRule,
        pods,
        SimOverlayRoutingTables.of(host),
        new HashMap<>());
  }

  /**
   * Returns whether the packet filter accepts a packet, regardless of the interface on which it
   * arrives.
   */
  boolean accepts(OverlayPacket packet) {
    if (!filtered
        || (overlay.filtered()
            && packet.kind() != OverlayPacket.Kind.POD
            && packet.isBetweenControlAddresses())) {
      return true;
    }
    boolean needsCommunity =
        packet.kind() == OverlayPacket.Kind.END_TO_END
            && !isLocal(packet.source())
            && !isLocal(packet.destination());
    if (packet.kind() != OverlayPacket.Kind.POD
        && !needsCommunity
        && SimHost.anyContains(fabric, packet.source())
        && SimHost.anyContains(fabric, packet.destination())) {
      return true;
    }
    var flow = new Flow(packet.source(), packet.destination());
    return verdictCache.computeIfAbsent(flow, this::evaluate);
  }

  private boolean evaluate(Flow flow) {
    for (var pair : pairs) {
      if (pair.source().contains(flow.source())
          && pair.destination().contains(flow.destination())) {
        return true;
      }
    }
    return !SimHost.anyContains(protectedCidrs, flow.source())
        && !SimHost.anyContains(protectedCidrs, flow.destination());
  }

  /**
   * Returns the tunnel route with the longest prefix that matches an address, or null if none
   * matches.
   */
  @Nullable Route path(IpAddress to) {
    return longestMatch(paths, to);
  }

  static @Nullable Route longestMatch(List<Route> routes, IpAddress to) {
    Route longest = null;
    for (var route : routes) {
      if (route.to().contains(to)
          && (longest == null
              || route.to().length() > longest.to().length()
              || (route.to().equals(longest.to()) && route.metric() < longest.metric()))) {
        longest = route;
      }
    }
    return longest;
  }

  boolean isLocal(IpAddress address) {
    return addresses.contains(address) || SimHost.anyContains(pods, address);
  }
}
