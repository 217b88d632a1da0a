// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.node.replication.GossipSocket;
import io.selvedge.node.status.ActiveProblems;
import java.io.IOException;
import java.net.DatagramSocket;

/** Runs the transport contract with real UDP sockets on the loopback interface. */
class SocketTransportTest extends DatagramTransportContract {
  private final int port = freePort();

  @Override
  DatagramTransport.Factory opener() {
    return (own, received) ->
        GossipSocket.open(own, port, "test-socket", received, new ActiveProblems());
  }

  private static int freePort() {
    try (var socket = new DatagramSocket(0)) {
      return socket.getLocalPort();
    } catch (IOException none) {
      throw new AssertionError(none);
    }
  }
}
