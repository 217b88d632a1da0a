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
import java.util.stream.Stream;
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

  @Test
  void reachesTheListeningServerWithoutWaitingForOneThatDoesNotAnswer() throws IOException {
    var closed = new ServerSocket(0, 0, LOOPBACK);
    closed.close();
    // Linux drops connection requests while the backlog is full.
    try (var unresponsive = new ServerSocket(0, 1, LOOPBACK);
        var _ = new Socket(LOOPBACK, unresponsive.getLocalPort());
        var _ = new Socket(LOOPBACK, unresponsive.getLocalPort());
        var server = new ServerSocket(0, 0, LOOPBACK);
        var relay = relayTo(unresponsive, closed, server);
        var client = new Socket(LOOPBACK, relay.port())) {
      server.setSoTimeout(3_000);
      client.getOutputStream().write(1);
      try (var accepted = server.accept()) {
        accepted.setSoTimeout(3_000);
        assertThat(accepted.getInputStream().read()).isEqualTo(1);
      }
    }
  }

  @Test
  void closesTheConnectionIfNoServerListens() throws IOException {
    var closed = new ServerSocket(0, 0, LOOPBACK);
    closed.close();
    try (var relay = relayTo(closed);
        var client = new Socket(LOOPBACK, relay.port())) {
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  private static TcpRelay relayTo(ServerSocket... servers) throws IOException {
    return TcpRelay.open(
        0,
        () ->
            Stream.of(servers)
                .map(each -> new InetSocketAddress(LOOPBACK, each.getLocalPort()))
                .toList());
  }
}
