// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import io.selvedge.node.diagnostics.ConnectionEndpointResolver.LocatedEnd;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A connection as the network policies at one of its ends see it.
 *
 * @param port null for all ports
 * @param note explains an address that the user may not expect; empty if there is none
 */
record ConnectionPolicyQuery(
    LocatedEnd client, LocatedEnd server, @Nullable PolicyPortEquivalenceClass port, String note) {
  /** Returns the connection that leaves the client, given the server that it finally reaches. */
  static ConnectionPolicyQuery egress(
      ConnectionEndpointResolver locator,
      LocatedEnd client,
      LocatedEnd server,
      @Nullable PolicyPortEquivalenceClass port,
      @Nullable ConnectionPolicyQuery nodePort) {
    if (nodePort != null && !Objects.equals(client.node(), nodePort.server().node())) {
      return egress(locator, client, nodePort.server(), nodePort.port(), null);
    }
    var flow = new ConnectionPolicyQuery(client, server, port, "");
    var host =
        server.pod() == null && server.node() == null
            ? locator.translatedHost(client, flow.addresses().getLast())
            : null;
    // Another CNI plugin sees only the gateway address that the host's address is translated
    // to.
    if (host != null && locator.usesForeignCni(client)) {
      flow = new ConnectionPolicyQuery(client, host, port, "");
    }
    return flow.server().pod() == null && flow.server().node() != null
        ? flow.withNote(
            "policies see %s at the address %s%s"
                .formatted(
                    flow.server().name(),
                    flow.addresses().getLast(),
                    flow.addresses().contains(LocalPolicyExplainer.NODE_DNS)
                        ? ""
                        : "; to check a hostPort, give its pod instead"))
        : flow;
  }

  /** Returns the connection that arrives at the server. */
  static ConnectionPolicyQuery ingress(
      ConnectionEndpointResolver locator,
      LocatedEnd client,
      LocatedEnd server,
      @Nullable PolicyPortEquivalenceClass port,
      @Nullable ConnectionPolicyQuery nodePort) {
    var entry = nodePort == null ? null : nodePort.server().node();
    var source = client;
    // A connection to a NodePort of the client's own node keeps its source.
    if (entry != null && !entry.equals(server.node()) && !entry.equals(client.node())) {
      source = locator.host(entry);
    } else if (nodePort != null
        && client.node() != null
        && !client.node().equals(entry)
        && !nodePort.usesTunnel(locator)) {
      var flow = new ConnectionPolicyQuery(locator.underlay(client.node()), server, port, "");
      if (!flow.addresses().isEmpty()) {
        return flow.withNote(
            "the connection uses no tunnel, so its source is %s, or the address of a NAT router"
                .formatted(flow.addresses().getFirst()));
      }
    }
    var flow = new ConnectionPolicyQuery(source, server, port, "");
    return source.pod() != null || source.node() == null || source.node().equals(server.node())
        ? flow
        : flow.withNote(
            "connections from or through the host %1$s have its gateway address as their source, so an ipBlock must contain %2$s"
                .formatted(source.name(), flow.addresses().getFirst().asCidr()));
  }

  /** Returns whether a connection to the address of a node enters that node through a tunnel. */
  boolean usesTunnel(ConnectionEndpointResolver locator) {
    var address = addresses().getLast();
    return client.node() != null
        && server.node() != null
        && (locator.host(server.node()).addresses().contains(address)
            || locator.translatedHost(client, address) != null);
  }

  /** Returns an address of the client and of the server in one IP family, or an empty list. */
  List<IpAddress> addresses() {
    for (var source : client.addresses()) {
      for (var destination : server.addresses()) {
        if (source.hasFamilyOf(destination)) {
          return List.of(source, destination);
        }
      }
    }
    return List.of();
  }

  private ConnectionPolicyQuery withNote(String text) {
    return new ConnectionPolicyQuery(client, server, port, text);
  }
}
