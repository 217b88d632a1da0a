// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The ways from the edges to the connectors, and the sites' firewalls that block them. Each
 * connector has a second address and a host name. Datagrams to these, to port 500 or through a
 * forwarder of the node agent reach the connector's IKE daemon from a loopback address.
 */
public final class SimConnectorAccess {
  /** The packets between a site and the connectors that the site's firewall can drop. */
  public enum Block {
    UDP,
    ESP_IN_UDP,
    /** The flows of the IKE daemon's port, but not those of IKE probes and forwarders. */
    DAEMON_PORT,
    PORT_500,
    FIRST_ADDRESS,
    SECOND_ADDRESS,
    TCP,
    TLS,
    PROXY
  }

  public static final int PROBE_PORT = 4_999;
  public static final int TCP_PORT = 443;

  private static final IpAddress LOOPBACK = IpAddress.parse("127.46.0.1");

  private record Flow(int edge, int port, UdpEndpoint to) {}

  private final SimUnderlay underlay;
  private final Set<Integer> connectors = new TreeSet<>();
  private final Map<Integer, Set<Block>> blocks = new HashMap<>();
  private final Map<Integer, Map<IkeEndpoint, ConnectorEndpoint>> forwards = new HashMap<>();

  /** The index is the port from which the connector sees the flow arrive. */
  private final List<Flow> flows = new ArrayList<>();

  SimConnectorAccess(SimUnderlay underlay) {
    this.underlay = underlay;
  }

  public static IpAddress secondAddress(int connector) {
    return IpAddress.parse("192.0.2." + (connector + 1));
  }

  public static String hostName(int connector) {
    return "connector" + connector + ".example";
  }

  public void addConnector(int node) {
    connectors.add(node);
  }

  public void restrict(int site, Set<Block> dropped) {
    blocks.put(site, dropped);
  }

  void restoreAll() {
    blocks.clear();
  }

  /** Replaces the forwarders of an edge's node agent. */
  public void forward(int edge, Map<IkeEndpoint, ConnectorEndpoint> endpoints) {
    forwards.put(edge, endpoints);
  }

  /** Returns the blocks of an edge's site, or null if they leave no way to a connector. */
  public @Nullable Set<Block> passableBlocks(int edge) {
    var dropped = blocksOf(edge);
    boolean hasAddress = !dropped.containsAll(Set.of(Block.FIRST_ADDRESS, Block.SECOND_ADDRESS));
    boolean hasUdp = !dropped.contains(Block.UDP) && !dropped.contains(Block.ESP_IN_UDP);
    boolean hasStream = !dropped.containsAll(Set.of(Block.TCP, Block.TLS));
    return !dropped.contains(Block.PROXY) || (hasAddress && (hasUdp || hasStream)) ? dropped : null;
  }

  private Set<Block> blocksOf(int edge) {
    return blocks.getOrDefault(underlay.siteOf(edge), Set.of());
  }

  /** Returns where a datagram arrives, given a function for the route of ordinary UDP. */
  SimUnderlay.@Nullable Route route(
      int node,
      int port,
      UdpEndpoint to,
      boolean isEsp,
      Supplier<SimUnderlay.@Nullable Route> plain) {
    if (connectors.isEmpty()) {
      return plain.get();
    }
    if (connectors.contains(node)) {
      if (to.address().equals(LOOPBACK)) {
        var flow = flows.get(to.port());
        return target(flow, isEsp) == node
            ? new SimUnderlay.Route(flow.edge(), flow.port(), flow.to())
            : null;
      }
      var route = plain.get();
      var own = new UdpEndpoint(underlay.addressOf(node), port);
      return route == null || target(new Flow(route.node(), route.port(), own), isEsp) < 0
          ? null
          : route;
    }
    boolean isFirst = connectors.stream().map(underlay::addressOf).anyMatch(to.address()::equals);
    var flow = new Flow(node, port, to);
    int connector = target(flow, isEsp);
    if (connector < 0) {
      return isFirst ? null : plain.get();
    }
    if (isFirst && to.port() != Connection.IKE_PORT) {
      return plain.get();
    }
    if (!flows.contains(flow)) {
      flows.add(flow);
    }
    var seen = new UdpEndpoint(LOOPBACK, flows.indexOf(flow));
    return new SimUnderlay.Route(connector, Connection.NAT_PORT, seen);
  }

  /** Returns the connector that a flow reaches, or -1. */
  private int target(Flow flow, boolean isEsp) {
    var to = flow.to();
    var endpoint =
        forwards
            .getOrDefault(flow.edge(), Map.of())
            .getOrDefault(
                new IkeEndpoint(to.address(), to.port()),
                new ConnectorEndpoint(Transport.UDP, to.address().toString(), to.port()));
    for (int connector : connectors) {
      boolean isFirst = endpoint.host().equals(underlay.addressOf(connector).toString());
      if (isFirst
          || endpoint.host().equals(secondAddress(connector).toString())
          || endpoint.host().equals(hostName(connector))) {
        var transport = endpoint.transport();
        boolean isBlocked =
            blocksOf(flow.edge()).stream()
                .anyMatch(block ->
                    switch (block) {
                      case UDP -> !transport.isStream();
                      case ESP_IN_UDP -> !transport.isStream() && isEsp;
                      case DAEMON_PORT -> transport == Transport.UDP && flow.port() != PROBE_PORT;
                      case PORT_500 -> endpoint.port() == Connection.IKE_PORT;
                      case FIRST_ADDRESS -> isFirst && transport != Transport.PROXY;
                      case SECOND_ADDRESS -> !isFirst && transport != Transport.PROXY;
                      case TCP, TLS, PROXY -> block.name().equals(transport.name());
                    });
        return isBlocked ? -1 : connector;
      }
    }
    return -1;
  }
}
