// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

class MemoryNetworkTest extends DatagramTransportContract {
  private final MemoryNetwork network = new MemoryNetwork(_ -> false);

  @Override
  DatagramTransport.Factory opener() {
    return network;
  }
}
