// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucketRate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the rate limits that a cloud node applies to Akka cluster TCP traffic from two edge nodes
 * and from a node that hosts the authority.
 */
@ParameterizedClass
@ValueSource(strings = {"100.71.0.", "fd71::"})
@Timeout(60)
@Tag("kernel")
class TcpRateLimitNetnsIT {
  private static final int CLOUD = 11;
  private static final int EDGE = 12;
  private static final int OTHER = 13;
  private static final int AUTHORITY = 14;

  private final NetworkNamespace cloudNode = NetworkNamespace.create("machine-s");
  private final NetworkNamespace peers = NetworkNamespace.create("machine-s");
  private final String fabric;
  private final InetSocketAddress clusterEndpoint;

  TcpRateLimitNetnsIT(String fabric) {
    this.fabric = fabric;
    this.clusterEndpoint =
        new InetSocketAddress(fabric + CLOUD, NftContract.SKELETON.clusterPort());
  }

  @BeforeEach
  void setUp() {
    NetworkNamespace.wire(cloudNode, "ipsec0", peers, "ipsec0");
    peers.exec("ip link set ipsec0 gso_max_segs 1"); // one segment per packet, as from a tunnel
    var length = fabric.contains(":") ? "/64" : "/16";
    for (int node = CLOUD; node <= AUTHORITY; node++) {
      (node == CLOUD ? cloudNode : peers)
          .exec("ip address add %s%d%s dev ipsec0 nodad".formatted(fabric, node, length));
    }
    var elements =
        Stream.<PacketFilterResource>of(
            new PacketFilterResource.FabricCidr(Cidr.parse(fabric + 0 + length)));
    peers.exec("ping -c 1 -w 10 " + fabric + CLOUD);
    cloudNode.exec(
        "nft -f -", NftFilterTableBuilder.of(NftContract.SKELETON, elements.toList()).script());
  }

  @AfterEach
  void delete() {
    cloudNode.close();
    peers.close();
  }

  @Test
  void countsOnlyAcceptedConnectionsTowardsLimit() throws IOException {
    int burst = FloodLimits.TCP_CONNECTIONS.burst();
    for (int i = 0; i < 2 * burst; i++) {
      assertThatThrownBy(() -> connect(EDGE)).isInstanceOf(ConnectException.class);
    }
    try (var _ = listen()) {
      connect(AUTHORITY, 3 * burst);
      connect(EDGE, burst);
      connect(OTHER, burst);
      assertThat(limitedNodes()).isEmpty();

      assertLimitsEdge(
          FloodLimits.TCP_CONNECTIONS,
          burst,
          () -> {
            for (int i = 0; i < burst && limitedNodes().isEmpty(); i++) {
              connect(EDGE, 2);
            }
          });
    }
  }

  @Test
  void limitsByteRateWithoutLosingData() throws IOException {
    int burst = FloodLimits.TCP_BYTES.burst();
    try (var server = listen()) {
      transfer(server, AUTHORITY, 2 * burst / 1_000, 1_000);
      transfer(server, OTHER, burst / 1_000, 1_000);
      assertThat(limitedNodes()).isEmpty();

      assertLimitsEdge(
          FloodLimits.TCP_BYTES,
          burst / 3,
          () -> transfer(server, EDGE, 3 * burst / 2 / 4_000, 4_000));
      assertThat(cloudNode.exec("nft list counter inet selvedge flood_dropped"))
          .as("rate limiting is not counted as a flood")
          .contains("packets 0 ");
    }
  }

  @Test
  void limitsSegmentRateWithoutLosingData() throws IOException {
    int burst = FloodLimits.TCP_SEGMENTS.burst();
    try (var server = listen()) {
      transfer(server, AUTHORITY, 2 * burst, 1);
      transfer(server, OTHER, burst / 2, 1);
      assertThat(limitedNodes()).isEmpty();

      assertLimitsEdge(FloodLimits.TCP_SEGMENTS, burst, () -> transfer(server, EDGE, 2 * burst, 1));
    }
  }

  /**
   * Sends traffic that exceeds the burst by at least {@code excess} tokens. The kernel's clock
   * cannot be replaced, so the traffic is repeated if it was slow enough to stay below the rate.
   */
  private void assertLimitsEdge(TokenBucketRate rate, int excess, Executable traffic) {
    long earned;
    do {
      long start = System.nanoTime();
      assertDoesNotThrow(traffic);
      earned = (System.nanoTime() - start) * rate.tokens() / 1_000_000_000;
    } while (earned >= excess - 1 && limitedNodes().isEmpty());
    assertThat(limitedNodes()).containsExactly(EDGE);
  }

  private void transfer(ServerSocket server, int from, int times, int bytes) throws IOException {
    try (var client = connect(from);
        var accepted = server.accept()) {
      for (int i = 0; i < times; i++) {
        client.getOutputStream().write(new byte[bytes]);
        assertThat(accepted.getInputStream().readNBytes(bytes)).hasSize(bytes);
      }
    }
  }

  private List<Integer> limitedNodes() {
    var set =
        cloudNode.exec("nft list set inet selvedge tcp_limited" + (fabric.contains(":") ? 6 : 4));
    return Stream.of(EDGE, OTHER, AUTHORITY).filter(node -> set.contains(fabric + node)).toList();
  }

  private ServerSocket listen() {
    return cloudNode.inside(() -> {
      try {
        return ServerSocketChannel.open().bind(clusterEndpoint, 200).socket();
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    });
  }

  private void connect(int from, int times) throws IOException {
    for (int i = 0; i < times; i++) {
      connect(from).close();
    }
  }

  private Socket connect(int from) throws IOException {
    var socket =
        peers.inside(() -> {
          try {
            return SocketChannel.open().socket();
          } catch (IOException failed) {
            throw new UncheckedIOException(failed);
          }
        });
    socket.setTcpNoDelay(true);
    socket.bind(new InetSocketAddress(fabric + from, 0));
    socket.connect(clusterEndpoint);
    return socket;
  }
}
