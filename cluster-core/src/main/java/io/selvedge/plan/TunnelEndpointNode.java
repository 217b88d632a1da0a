// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.ObservedNatEndpoint;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One end of a planned tunnel: a node and the trusted records about it. The same two ends always
 * give the same tunnel.
 */
record TunnelEndpointNode(
    RecordSubjectId node,
    TrustedPayload<NodeGrant> grant,
    @Nullable TrustedPayload<Endpoint> endpoint,
    @Nullable TrustedPayload<ObservedNatEndpoint> observation,
    @Nullable TrustedPayload<NatMapping> mapping,
    List<RecordSubjectId> connectors) {
  /**
   * Returns the tunnel end with the node's endpoint, observed address and NAT mapping, which are
   * needed to find a direct path.
   */
  static TunnelEndpointNode of(TrustedFabricView view, RecordSubjectId node) {
    return new TunnelEndpointNode(
        node,
        grantOf(view, node),
        view.endpoint(node),
        view.observation(node),
        view.mapping(node),
        List.of());
  }

  /**
   * Returns the tunnel end without address records. Tunnels to connectors do not need them, because
   * the fabric settings contain the connector addresses.
   */
  static TunnelEndpointNode withoutEndpoints(TrustedFabricView view, RecordSubjectId node) {
    return new TunnelEndpointNode(
        node, grantOf(view, node), null, null, null, view.connectorsOf(node));
  }

  NodeGrant payload() {
    return grant.payload();
  }

  /** Returns the node's pod CIDRs and its fabric address. */
  SortedSet<Cidr> prefixes() {
    var prefixes = new TreeSet<>(payload().podCidrs());
    prefixes.addAll(address());
    return prefixes;
  }

  /** Returns a set that contains only the node's fabric address, as a host prefix. */
  SortedSet<Cidr> address() {
    var address = new TreeSet<Cidr>();
    address.add(payload().fabricAddress().asCidr());
    return address;
  }

  private static TrustedPayload<NodeGrant> grantOf(TrustedFabricView view, RecordSubjectId node) {
    var grant = view.grant(node);
    if (grant == null) {
      throw new IllegalStateException(
          "cannot plan a tunnel for " + node + ": the node has no grant");
    }
    return grant;
  }
}
