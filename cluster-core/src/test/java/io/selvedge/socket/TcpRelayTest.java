// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TcpRelayTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @Test
  void forwardsBothDirectionsUntilServerCloses() throws IOException {
    try (var server = new ServerSocket(0, 0, LOOPBACK);
        var relay = relayTo(server);
        var client = new Socket(LOOPBACK, relay.port())) {
      client.getOutputStream().write(1);
      try (var accepted = server.accept()) {
        assertThat(accepted.getInputStream().read()).isEqualTo(1);
        accepted.getOutputStream().write(2);
      }
      assertThat(client.getInputStream().readAllBytes()).containsExactly(2);
    }
  }

  @Test
  void limitsConnectionsOfEachSourceSeparately() throws IOException {
    var open = new ArrayList<Socket>();
    try (var server = new ServerSocket(0, 0, LOOPBACK);
        var relay = relayTo(server)) {
      for (int i = 0; i < TcpRelay.MAX_PER_SOURCE; i++) {
        open.add(new Socket(LOOPBACK, relay.port()));
        open.add(server.accept());
      }
      open.add(new Socket(LOOPBACK, relay.port()));
      assertThat(open.getLast().getInputStream().read()).isEqualTo(-1);

      open.add(new Socket(LOOPBACK, relay.port(), InetAddress.ofLiteral("127.0.0.2"), 0));
      open.getLast().getOutputStream().write(3);
      open.add(server.accept());
      assertThat(open.getLast().getInputStream().read()).isEqualTo(3);
    } finally {
      for (var socket : open) {
        socket.close();
      }
    }
  }

  private static TcpRelay relayTo(ServerSocket server) throws IOException {
    return TcpRelay.open(0, new InetSocketAddress(LOOPBACK, server.getLocalPort()));
  }
}
