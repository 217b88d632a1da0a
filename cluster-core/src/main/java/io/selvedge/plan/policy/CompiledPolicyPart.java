// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.TransportProtocol;
import java.util.List;

/**
 * One part of the compiled network policies of a node. Names consist of lower-case letters, digits
 * and underscores. A set exists while a rule refers to it, and contains addresses of both families.
 *
 * <p>Every packet is evaluated with the client, server, protocol and server port of its connection,
 * after destination NAT. It must pass the client's egress chain and the server's ingress chain. An
 * address without a chain passes, and so does a packet that reaches the end of that chain. The
 * table itself exempts a pod's connections to itself and those of this node's probe address.
 */
public sealed interface CompiledPolicyPart {
  /**
   * Allows a bridge port to send and receive packets with one address. Others are dropped.
   *
   * @param mac the only source MAC address of the port; if empty, its first frame determines it
   */
  record AllowedBridgePort(String hostInterface, IpAddress address, Bytes mac)
      implements CompiledPolicyPart {}

  /** Assigns a chain to the connections of a local pod address. */
  record PodChainBinding(IpAddress address, Hook hook, String chain)
      implements CompiledPolicyPart {}

  /** A list of rules, of which the first that matches decides. */
  record Chain(String name, List<ChainRule> rules) implements CompiledPolicyPart {
    public Chain {
      rules = List.copyOf(rules);
    }
  }

  /** An element of a set of single addresses. */
  record AddressElement(String set, IpAddress address) implements CompiledPolicyPart {}

  /** An element of a set of CIDRs. The CIDRs of one set do not overlap. */
  record CidrElement(String set, Cidr cidr) implements CompiledPolicyPart {}

  /** An element of a set of server addresses with a port, which implements a named port. */
  record NamedPortSetElement(String set, IpAddress address, TransportProtocol protocol, int port)
      implements CompiledPolicyPart {}

  /** The connections of a pod to which a chain applies. */
  enum Hook {
    /** The pod is the server, and the client is not the pod's own node. */
    INGRESS,
    /** The pod is the client, and the server is not the pod's own node. */
    EGRESS,
    /** The pod is the client, and the server is the pod's own node. */
    EGRESS_TO_NODE
  }

  /** One end of a connection. */
  enum ConnectionSide {
    CLIENT,
    SERVER
  }

  /** A rule that applies its verdict if all of its conditions are true. */
  record ChainRule(List<Match> matches, Verdict verdict) {
    public ChainRule {
      matches = List.copyOf(matches);
    }
  }

  /** A condition on a connection. */
  sealed interface Match {
    /** Tests whether an address is, or is not, an {@link AddressElement} of a set. */
    record AddressSetMatch(ConnectionSide side, String set, boolean negated) implements Match {}

    /** Tests whether an address is in a {@link CidrElement} of a set. */
    record CidrSetMatch(ConnectionSide side, String set) implements Match {}

    /** Tests whether an address is in one of several CIDRs, which do not overlap. */
    record CidrListMatch(ConnectionSide side, List<Cidr> cidrs) implements Match {}

    /** Tests whether this node has translated the destination of the connection. */
    record DnatMatch() implements Match {}

    /** Tests the protocol and the server's port, from first to last inclusive. */
    record PortRangeMatch(TransportProtocol protocol, int first, int last) implements Match {}

    /** Tests whether the server's address and port are a {@link NamedPortSetElement} of a set. */
    record NamedPortSetMatch(String set) implements Match {}
  }

  /** The result of a matching rule. */
  sealed interface Verdict {
    record Accept() implements Verdict {}

    /** Drops the packet, and counts it for the direction of the policies that deny it. */
    record Drop(Direction direction) implements Verdict {}

    /** Evaluates another chain, and continues with the next rule if that does not decide. */
    record Jump(String chain) implements Verdict {}

    /** Continues in another chain and does not return to this chain. */
    record Goto(String chain) implements Verdict {}
  }
}
