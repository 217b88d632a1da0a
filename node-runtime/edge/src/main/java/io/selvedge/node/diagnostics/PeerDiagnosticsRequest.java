// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import org.jspecify.annotations.Nullable;

/**
 * A request from one node to another for the receiver's local state. It is transmitted as a {@link
 * RequestUri}.
 */
sealed interface PeerDiagnosticsRequest {
  int MAX_PORT = 65_535;

  /** Requests the receiver's explanation of its path to the node with the given subject. */
  record Path(String to) implements PeerDiagnosticsRequest {}

  /** Requests the receiver's health, and whether its records match the given digest. */
  record Check(String revision) implements PeerDiagnosticsRequest {}

  /** Requests the events that the receiver has recorded for its tunnel to the sender. */
  record FlightRecord() implements PeerDiagnosticsRequest {}

  /** Requests the endpoints that the receiver selects for a Service ({@code namespace/name}). */
  record Endpoints(String service) implements PeerDiagnosticsRequest {}

  /** Requests the receiver's resolution of a DNS name. */
  record Lookup(String name, String type) implements PeerDiagnosticsRequest {}

  /**
   * Requests a part of a node's support bundle.
   *
   * @param id chosen by the client; a new value starts the collection of a new bundle
   */
  record Bundle(String node, long id, int offset) implements PeerDiagnosticsRequest {}

  /** Requests that the receiver send 1 to 99 echo requests to an address. */
  record Echo(IpAddress to, int count) implements PeerDiagnosticsRequest {
    public Echo {
      RequestUri.requireRange("count", count, 1, 99);
    }
  }

  /** Requests that the receiver test a TCP or UDP port of a pod in another cluster. */
  record Connect(IpAddress to, boolean tcp, int port) implements PeerDiagnosticsRequest {
    public Connect {
      RequestUri.requireRange("port", port, 1, MAX_PORT);
    }
  }

  /**
   * Requests the receiver's network policy decision for a connection of one of its pods.
   *
   * @param protocol null for all ports
   */
  record Policy(
      Direction direction,
      IpAddress client,
      IpAddress server,
      @Nullable TransportProtocol protocol,
      int number)
      implements PeerDiagnosticsRequest {
    static final String PREFIX = RequestUri.pathOf(Policy.class) + "?";

    public Policy {
      RequestUri.requireRange("port", number, protocol == null ? 0 : 1, MAX_PORT);
    }

    Policy(
        Direction direction,
        IpAddress client,
        IpAddress server,
        @Nullable PolicyPortEquivalenceClass port) {
      this(
          direction,
          client,
          server,
          port == null ? null : port.protocol(),
          port == null ? 0 : port.first());
    }

    /** Returns the port, or null for all ports. */
    @Nullable PolicyPortEquivalenceClass port() {
      return protocol == null ? null : new PolicyPortEquivalenceClass(protocol, number, number);
    }

    /** Returns the address of the pod whose policies apply. */
    IpAddress pod() {
      return direction == Direction.EGRESS ? client : server;
    }

    /** Returns the address of the other end. */
    IpAddress peer() {
      return direction == Direction.EGRESS ? server : client;
    }

    /** Returns whether the other end is on the given node, which may then send this request. */
    boolean concerns(NodeGrant node) {
      return node.fabricAddress().equals(peer()) || peer().isWithin(node.podCidrs());
    }
  }

  /** Returns the line that is transmitted. */
  default String line() {
    return RequestUri.of((Record) this).toString();
  }

  /** Parses an untrusted line from another node, and returns null if the line is malformed. */
  static @Nullable PeerDiagnosticsRequest parse(String line) {
    try {
      return RequestUri.parse(line).toRequest(PeerDiagnosticsRequest.class);
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }
}
