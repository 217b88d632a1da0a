// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * Where connectors are reached at their public addresses (N4, N17).
 *
 * @param udp that leads to their port 4500; 0 for IKE's own, 500 and 4500
 * @param tcp at which they take IKE and ESP in TCP (RFC 9329); 0 for none
 * @param workers whether each shares its tunnels out among several IKE daemons, at ports of their
 *     own
 */
public record ConnectorPorts(int udp, int tcp, boolean workers) {
    public static final ConnectorPorts USUAL = new ConnectorPorts(0, 0, false);
}
