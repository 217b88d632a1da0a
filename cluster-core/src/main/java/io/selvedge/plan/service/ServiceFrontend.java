// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One address and port of a Service on a node, with the backends that receive its new connections.
 *
 * @param service the Service, as {@code namespace/name}
 * @param backends the sorted backends; if the list is empty, connections are rejected
 * @param lingering other backends to which existing UDP flows may continue
 * @param affinitySeconds the session affinity timeout in seconds; 0 disables affinity
 * @param hairpins the addresses of backends that are local pods and can therefore be their own
 *     clients
 * @param sources the only clients that may connect to an external address; null for all clients. A
 *     {@link Kind#HOST_PORT} has an empty list if the pods of other clusters may not connect.
 */
public record ServiceFrontend(
    String service,
    MatchKey entry,
    List<Backend> backends,
    List<Backend> lingering,
    int affinitySeconds,
    List<IpAddress> hairpins,
    @Nullable List<Cidr> sources) {
  public ServiceFrontend {
    backends = List.copyOf(backends);
    lingering = List.copyOf(lingering);
    hairpins = List.copyOf(hairpins);
    sources = sources == null ? null : List.copyOf(sources);
  }

  /** The ways in which a connection can arrive at a Service. */
  public enum Kind {
    CLUSTER_IP,
    /** A NodePort, at any address of the node. */
    NODE_PORT,
    /**
     * A NodePort connection that arrives through a tunnel. It uses only local backends, because it
     * cannot be forwarded into another tunnel.
     */
    NODE_PORT_FROM_TUNNEL,
    /**
     * A NodePort connection from outside the cluster to a Service whose external traffic policy is
     * {@code Local}.
     */
    NODE_PORT_EXTERNAL,
    /**
     * A connection through a tunnel to the node's gateway address, for a backend that listens in
     * the host network.
     */
    HOST_PORT,
    /**
     * An external IP or load balancer address, for clients outside the cluster. This frontend also
     * defines the allowed sources of the matching {@link #EXTERNAL_FROM_NODE} frontend.
     */
    EXTERNAL,
    /**
     * An external IP or load balancer address, for the node and its pods. Without this frontend,
     * their connections leave the node untranslated.
     */
    EXTERNAL_FROM_NODE,
    /** A cluster IP that another proxy serves. Connections are not translated or rejected. */
    OTHER_PROXY;

    public boolean isExternalAddress() {
      return this == EXTERNAL || this == EXTERNAL_FROM_NODE;
    }
  }

  /** A transport protocol that Services support. */
  public enum Protocol {
    TCP(6),
    UDP(17),
    SCTP(132);

    private final int number;

    Protocol(int number) {
      this.number = number;
    }

    /** Returns the IANA protocol number. */
    public int number() {
      return number;
    }

    /** Returns the protocol with the given name, or null if this version does not support it. */
    public static @Nullable Protocol named(String name) {
      return switch (name) {
        case "TCP" -> TCP;
        case "UDP" -> UDP;
        case "SCTP" -> SCTP;
        default -> null;
      };
    }
  }

  /**
   * The key by which a connection is matched to a frontend.
   *
   * @param address the destination address; for a NodePort, the node's gateway address of the same
   *     IP family
   */
  public record MatchKey(Kind kind, IpAddress address, Protocol protocol, int port) {}

  /** The address and port to which a Service connection is forwarded. */
  public record Backend(IpAddress address, int port) implements Comparable<Backend> {
    @Override
    public int compareTo(Backend other) {
      int byAddress = address.compareTo(other.address);
      return byAddress != 0 ? byAddress : Integer.compare(port, other.port);
    }

    @Override
    public String toString() {
      return (address.isV6() ? "[" + address + "]" : address) + ":" + port;
    }
  }
}
