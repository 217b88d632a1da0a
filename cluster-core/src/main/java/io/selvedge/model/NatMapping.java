// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * A record in which a node publishes the external address and port that a NAT assigned to its
 * direct tunnels (RFC 4787, section 4.1).
 *
 * @param varies whether the port was observed to differ per destination, as with a symmetric NAT
 */
public record NatMapping(IpAddress address, int port, boolean varies) implements Payload {
  @Override
  public RecordType type() {
    return RecordType.NAT_MAPPING;
  }
}
