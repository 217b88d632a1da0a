// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.IpAddress;
import io.selvedge.model.TransportProtocol;
import org.jspecify.annotations.Nullable;

/**
 * A connection as network policies see it, after destination NAT.
 *
 * @param protocol null for a protocol that policies cannot select, such as ICMP
 * @param port the server's port; ignored if the protocol is null
 */
public record PolicyEvaluatedFlow(
    End client,
    End server,
    @Nullable TransportProtocol protocol,
    int port,
    ExemptionReason relation) {
  /** Creates a connection between ends that have no special relation. */
  public PolicyEvaluatedFlow(
      End client, End server, @Nullable TransportProtocol protocol, int port) {
    this(client, server, protocol, port, ExemptionReason.NONE);
  }

  /**
   * The client or the server of a connection.
   *
   * @param pod null if the end is not a pod of this cluster, or uses the host network
   * @param address null for a pod that has no address yet. Such a pod matches only a CIDR that
   *     covers a whole address family without exceptions.
   */
  public record End(@Nullable PolicyPodAttributes pod, @Nullable IpAddress address) {}

  /** A relation between the two ends that exempts a connection from some or all policies. */
  public enum ExemptionReason {
    NONE,
    /** The pod connects to itself, directly or through a Service. */
    SAME_POD,
    /** The client is the node of the server pod, or that node's health probe. */
    FROM_OWN_NODE,
    /** The server is the node of the client pod. */
    TO_OWN_NODE
  }
}
