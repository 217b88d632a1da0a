// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.PeerTunnelPlan.PathType;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes the direct path between two nodes: the node that initiates the tunnel and the addresses
 * that it connects to. Both ends compute the same value.
 *
 * @param initiator the only end that initiates IKE
 * @param addresses the underlay addresses of the responder, in order of preference
 */
record DirectPath(
    PathType via,
    RecordSubjectId initiator,
    List<IpAddress> addresses,
    int port,
    PlanEntryExplanation reason) {

  /**
   * A node of any cluster, as nodes at other sites reach it.
   *
   * @param addresses the node's public addresses; empty if it is behind NAT
   * @param port the UDP port at these addresses; 0 for the standard IKE ports
   * @param records the records from which the addresses are taken
   */
  record NodePublicEndpoint(
      RecordSubjectId node,
      String name,
      List<IpAddress> addresses,
      int port,
      List<String> records,
      @Nullable TrustedPayload<NatMapping> mapping) {
    static NodePublicEndpoint of(TunnelEndpointNode end) {
      var grant = end.payload();
      var seen = end.observation();
      boolean observed = seen != null && grant.reachablePort() == 0 && !seen.payload().behindNat();
      return new NodePublicEndpoint(
          end.node(),
          grant.name(),
          grant.reachableAddresses(seen == null ? null : seen.payload()),
          grant.reachablePort(),
          seen != null && observed
              ? List.of(end.grant().record(), seen.record())
              : List.of(end.grant().record()),
          end.mapping());
    }

    /** Returns the NAT mappings of this end and a remote end, both of which must be known. */
    TunnelFallbackOptions.HolePunchMappings holePunchTo(NodePublicEndpoint remote) {
      return new TunnelFallbackOptions.HolePunchMappings(
          Objects.requireNonNull(mapping).payload(),
          Objects.requireNonNull(remote.mapping).payload());
    }

    private DirectPath from(NodePublicEndpoint initiator, String why) {
      var at = TextFormatting.join(", ", addresses);
      var rule =
          "%s is reachable at %s%s; %s".formatted(name, at, port == 0 ? "" : " port " + port, why);
      return new DirectPath(
          PathType.DIRECT,
          initiator.node(),
          addresses,
          port == 0 ? IpsecResource.Connection.IKE_PORT : port,
          new PlanEntryExplanation(rule, records));
    }
  }

  /** Returns the path with hole punching between two nodes of different sites, or null. */
  static @Nullable DirectPath withHolePunching(TunnelEndpointNode a, TunnelEndpointNode b) {
    return a.payload().site().equals(b.payload().site())
        ? null
        : withHolePunching(NodePublicEndpoint.of(a), NodePublicEndpoint.of(b));
  }

  /**
   * Returns a path through two NATs that uses UDP hole punching. Returns null unless both nodes
   * know their NAT mappings, and at least one mapping is endpoint-independent. The node whose
   * external port is less predictable initiates, because the initiator must know the responder's
   * port, whereas the responder's NAT may accept any source port.
   */
  static @Nullable DirectPath withHolePunching(NodePublicEndpoint a, NodePublicEndpoint b) {
    var mappingA = a.mapping();
    var mappingB = b.mapping();
    if (mappingA == null
        || mappingB == null
        || (mappingA.payload().varies() && mappingB.payload().varies())) {
      return null;
    }
    int order =
        Integer.compare(
            portUnpredictability(mappingA.payload()), portUnpredictability(mappingB.payload()));
    boolean aInitiates = order == 0 ? a.node().compareTo(b.node()) < 0 : order > 0;
    var at = (aInitiates ? mappingB : mappingA).payload();
    var rule =
        "both are behind NAT; %s is mapped to %s port %d"
            .formatted((aInitiates ? b : a).name(), at.address(), at.port());
    var records =
        aInitiates
            ? List.of(mappingA.record(), mappingB.record())
            : List.of(mappingB.record(), mappingA.record());
    return new DirectPath(
        PathType.DIRECT,
        (aInitiates ? a : b).node(),
        List.of(at.address()),
        at.port(),
        new PlanEntryExplanation(rule, records));
  }

  private static int portUnpredictability(NatMapping mapping) {
    return mapping.varies() ? 2 : mapping.port() == IpsecResource.Connection.NAT_PORT ? 0 : 1;
  }

  /**
   * Returns the best direct path without hole punching, or null if there is none, for example
   * because both nodes are behind NAT.
   */
  static @Nullable DirectPath between(TunnelEndpointNode a, TunnelEndpointNode b) {
    if (!a.payload().site().equals(b.payload().site())) {
      var path = toPublicEnd(NodePublicEndpoint.of(a), NodePublicEndpoint.of(b));
      // Authority nodes without a public address are in the same private network.
      if (path != null || !a.payload().hasAuthority() || !b.payload().hasAuthority()) {
        return path;
      }
    }
    return a.node().compareTo(b.node()) <= 0 ? onLan(a, b) : onLan(b, a);
  }

  /** Returns the path to an end with a public address, or null if both are behind NAT. */
  static @Nullable DirectPath toPublicEnd(NodePublicEndpoint a, NodePublicEndpoint b) {
    boolean ordered = a.node().compareTo(b.node()) <= 0;
    var low = ordered ? a : b;
    var high = ordered ? b : a;
    if (!high.addresses().isEmpty()) {
      return high.from(low, low.addresses().isEmpty() ? behindNat(low) : low.name() + " initiates");
    }
    return low.addresses().isEmpty() ? null : low.from(high, behindNat(high));
  }

  /**
   * Returns the text "NAME is behind NAT". It uses the node's name instead of "this node", because
   * both ends of a tunnel must produce the same text.
   */
  private static String behindNat(NodePublicEndpoint end) {
    return end.name() + " is behind NAT";
  }

  private static @Nullable DirectPath onLan(TunnelEndpointNode low, TunnelEndpointNode high) {
    var endpoint = high.endpoint();
    if (endpoint == null || endpoint.payload().addresses().isEmpty()) {
      return null;
    }
    var reason =
        new PlanEntryExplanation(
            "both are on the LAN of site " + high.payload().site(),
            List.of(high.grant().record(), endpoint.record()));
    return new DirectPath(
        PathType.LAN,
        low.node(),
        endpoint.payload().addresses(),
        IpsecResource.Connection.IKE_PORT,
        reason);
  }
}
