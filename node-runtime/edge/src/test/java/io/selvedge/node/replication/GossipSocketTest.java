// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.node.status.ActiveProblems;
import java.io.IOException;
import java.net.DatagramSocket;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class GossipSocketTest {
  private static final IpAddress OWN = IpAddress.parse("127.0.79.1");
  private static final Bytes HELLO = Bytes.of(new byte[] {1, 2, 3});

  /** The JDK closes a channel when a thread is interrupted while it sends on that channel. */
  @Test
  void keepsReceivingAfterSenderIsInterrupted() throws IOException {
    var received = new LinkedBlockingQueue<Bytes>();
    try (var socket =
        GossipSocket.open(
            OWN, 46_311, "test-gossip", (_, it) -> received.add(it), new ActiveProblems())) {
      Thread.currentThread().interrupt();
      socket.send(OWN, HELLO);
      assertThat(Thread.interrupted()).isTrue();
      await()
          .until(() -> {
            socket.send(OWN, HELLO);
            return received.contains(HELLO);
          });
    }
  }

  @Test
  void reportsPortInUseAndBindsOnceItIsFree() throws IOException {
    var received = new LinkedBlockingQueue<Bytes>();
    var problems = new ActiveProblems();
    var conflictingSocket = new DatagramSocket(0, OWN.toInetAddress());
    int port = conflictingSocket.getLocalPort();
    try (var socket =
        GossipSocket.open(OWN, port, "test-gossip", (_, it) -> received.add(it), problems)) {
      try (conflictingSocket) {
        assertThat(problems.faults().get("test-gossip")).contains("UDP port " + port);
      }

      await()
          .until(() -> {
            socket.send(OWN, HELLO);
            return received.contains(HELLO) && problems.faults().isEmpty();
          });
    }
  }
}
