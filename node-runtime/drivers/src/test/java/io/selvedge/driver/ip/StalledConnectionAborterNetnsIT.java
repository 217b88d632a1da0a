// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kernel")
class StalledConnectionAborterNetnsIT {
  private static final int PORT = 2551;

  @Test
  void closesOnlyStalledConnectionsToRecoveredPeers() throws IOException {
    try (var node = NetworkNamespace.create("machine-s");
        var _ = node.inside(StalledConnectionAborterNetnsIT::listen);
        var stalled = node.inside(() -> connect("127.0.0.2"));
        var stalledV6 = node.inside(() -> connect("::1"));
        var idle = node.inside(() -> connect("127.0.0.2"));
        var stillUnreachable = node.inside(() -> connect("127.0.0.3"))) {
      node.exec(
          "nft -f -",
          "table inet cut { chain input { type filter hook input priority 0; policy drop; }; }");
      for (var socket : new Socket[] {stalled, stalledV6, stillUnreachable}) {
        socket.getOutputStream().write(1);
      }
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() ->
              node.exec("ss -HtnoO")
                      .lines()
                      .filter(line -> line.matches(".*timer:.*,[4-9]\\).*"))
                      .count()
                  == 3);

      new StalledConnectionAborter(node.commands(), PORT)
          .abort(Set.of(IpAddress.parse("127.0.0.2"), IpAddress.parse("::1")));

      assertThat(node.exec("ss -Htn dport = :" + PORT))
          .hasLineCount(2)
          .contains(":" + idle.getLocalPort(), ":" + stillUnreachable.getLocalPort());
      assertThatThrownBy(stalled.getInputStream()::read).isInstanceOf(SocketException.class);
    }
  }

  @Test
  void closesIdleConnectionsOfRevokedPeersInBothDirections() throws IOException {
    try (var node = NetworkNamespace.create("machine-r");
        var _ = node.inside(StalledConnectionAborterNetnsIT::listen);
        var outbound = node.inside(() -> connect("127.0.0.2"));
        var _ = node.inside(() -> connect("::1"));
        var _ = node.inside(() -> connectFrom("127.0.0.2"));
        var other = node.inside(() -> connectFrom("127.0.0.22"))) {
      assertThat(node.exec("ss -Htn dst 127.0.0.2")).hasLineCount(2);

      new StalledConnectionAborter(node.commands(), PORT)
          .abortAll(Set.of(IpAddress.parse("127.0.0.2"), IpAddress.parse("::1")));

      assertThat(node.exec("ss -Htn")).hasLineCount(2).contains(":" + other.getLocalPort());
      assertThatThrownBy(outbound.getInputStream()::read).isInstanceOf(SocketException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "::1"})
  void closesOnlyIdleInboundConnections(String local) throws IOException {
    var sockets = new ArrayList<Socket>();
    try (var node = NetworkNamespace.create("machine-i");
        var _ = node.inside(StalledConnectionAborterNetnsIT::listen);
        var otherAddress = node.inside(() -> connect("127.0.0.2"));
        var active = node.inside(() -> connect(local))) {
      while (sockets.size() < 20) {
        sockets.add(node.inside(() -> connect(local)));
      }
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() ->
              node.exec("ss -HtniO sport = :" + PORT)
                  .lines()
                  .allMatch(line -> line.matches(".* lastrcv:([5-9]|\\d\\d+)\\d{3} .*")));
      active.getOutputStream().write(1);

      new StalledConnectionAborter(node.commands(), PORT)
          .abortIdleInbound(IpAddress.parse(local), Duration.ofSeconds(5));

      assertThat(node.exec("ss -Htn sport = :" + PORT))
          .hasLineCount(2)
          .contains(":" + active.getLocalPort(), ":" + otherAddress.getLocalPort());
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  private static Socket connectFrom(String address) {
    try {
      return new Socket(
          InetAddress.ofLiteral("127.0.0.1"), PORT, InetAddress.ofLiteral(address), 0);
    } catch (IOException refused) {
      throw new UncheckedIOException(refused);
    }
  }

  private static ServerSocket listen() {
    try {
      return new ServerSocket(PORT);
    } catch (IOException taken) {
      throw new UncheckedIOException(taken);
    }
  }

  private static Socket connect(String address) {
    try {
      return new Socket(InetAddress.ofLiteral(address), PORT);
    } catch (IOException refused) {
      throw new UncheckedIOException(refused);
    }
  }
}
