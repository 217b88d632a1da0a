// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.model.IpAddress;

/** The source and destination of the health probes that verify the path to a peer. */
record ProbeTarget(ProbeSource from, IpAddress target) {
  Flow outbound() {
    return new Flow(from.source(), target);
  }
}
