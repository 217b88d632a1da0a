// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * What a NAT makes of the port of a node's direct tunnels (RFC 4787, 4.1), by the node itself (N5).
 *
 * @param varies whether each destination was seen to get another port, as from a symmetric NAT
 */
public record NatMapping(IpAddress address, int port, boolean varies) implements Payload {
    @Override
    public RecordType type() {
        return RecordType.MAPPING;
    }
}
