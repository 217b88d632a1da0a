// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

import io.selvedge.model.IpAddress;

/** An IP address and UDP port in the simulated network. */
public record UdpEndpoint(IpAddress address, int port) {
  @Override
  public String toString() {
    return address + ":" + port;
  }
}
