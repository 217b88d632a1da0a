// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The ports on which connectors are reachable at their public addresses.
 *
 * @param udp the UDP port that is forwarded to port 4500 of a connector; 0 for the standard IKE
 *     ports 500 and 4500
 * @param tcp the port for TCP encapsulation of IKE and ESP (RFC 9329); 0 if disabled
 * @param workers whether each connector distributes its tunnels over several IKE daemons, each with
 *     its own port
 */
public record ConnectorPorts(int udp, int tcp, boolean workers) {
  public static final ConnectorPorts DEFAULT = new ConnectorPorts(0, 0, false);
}
