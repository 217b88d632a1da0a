// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.testing.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the IKE rate limits that a cloud node applies to nodes that share one NAT address. */
@ParameterizedClass
@ValueSource(strings = {"127.0.0.1", "::1"})
@Timeout(60)
@Tag("kernel")
class IkeRateLimitNetnsIT {
  private static final int THROTTLED_PORT = 40_001;
  private static final int NEIGHBOR_PORT = 40_002;
  private static final int REQUEST = 0x08;
  private static final int RESPONSE = 0x20;
  private static final int AUTHENTICATED_SIZE = 250;
  private static final int AUTH_FAILED_SIZE = 69;

  private final NetworkNamespace cloudNode = NetworkNamespace.create("machine-i");
  private final String address;

  IkeRateLimitNetnsIT(String address) {
    this.address = address;
  }

  @BeforeEach
  void setUp() {
    cloudNode.exec("ip link set lo up");
    cloudNode.exec("nft -f -", NftFilterTableBuilder.of(NftContract.SKELETON, List.of()).script());
  }

  @AfterEach
  void delete() {
    cloudNode.close();
  }

  @ParameterizedTest
  @CsvSource({
    "AUTH, 35, 4500",
    "CHILD, 36, 4518",
    "INFORMATIONAL, 37, 4500",
    "INTERMEDIATE, 43, 4511",
    "FOLLOWUP, 44, 4500"
  })
  void throttlesOnlyPeerThatGetsTooManyResponses(IkeRateLimit limit, int exchange, int port)
      throws IOException {
    var responses = ikePackets(exchange, RESPONSE, AUTHENTICATED_SIZE);
    var requests = ikePackets(exchange, REQUEST, AUTHENTICATED_SIZE);
    delivered(port, NEIGHBOR_PORT, limit.rate.burst(), responses);
    assertThat(delivered(port, THROTTLED_PORT, 3 * limit.rate.burst(), responses))
        .isEqualTo(3 * limit.rate.burst());

    assertThat(delivered(THROTTLED_PORT, port, 5, requests)).isZero();
    assertThat(delivered(NEIGHBOR_PORT, port, 5, requests)).isEqualTo(5);
    assertThat(delivered(THROTTLED_PORT, port, 5, responses)).isEqualTo(5);
    assertThat(
            delivered(
                THROTTLED_PORT, port, 5, ikePackets(exchange + 1, REQUEST, AUTHENTICATED_SIZE)))
        .isEqualTo(5);
    assertThat(delivered(THROTTLED_PORT, port, 5, i -> requests.apply(i).putInt(0, 7)))
        .as("ESP")
        .isEqualTo(5);
  }

  @Test
  void passesRetransmissionsWhileThrottled() throws IOException {
    var requests = ikePackets(35, REQUEST, AUTHENTICATED_SIZE);
    await()
        .until(() -> {
          delivered(4500, THROTTLED_PORT, 20, ikePackets(35, RESPONSE, AUTHENTICATED_SIZE));
          return delivered(THROTTLED_PORT, 4500, 5, requests) == 5;
        });
    assertThat(delivered(THROTTLED_PORT, 4500, 9, requests)).isEqualTo(5);

    cloudNode.exec("nft -f -", "flush ruleset\n" + cloudNode.exec("nft list ruleset"));
    assertThat(delivered(THROTTLED_PORT, 4500, 1, _ -> requests.apply(10)))
        .as("after the ruleset was saved and restored")
        .isZero();
  }

  @Test
  void failedAuthenticationDoesNotTriggerThrottling() throws IOException {
    delivered(4500, THROTTLED_PORT, 100, ikePackets(35, RESPONSE, AUTH_FAILED_SIZE));
    assertThat(delivered(THROTTLED_PORT, 4500, 100, ikePackets(35, REQUEST, AUTHENTICATED_SIZE)))
        .isEqualTo(100);
  }

  /**
   * Returns a factory for IKE packets. Each packet has the non-ESP marker, an IKE header, and the
   * given number at the offset of a fragment's first encrypted bytes.
   */
  private static IntFunction<ByteBuffer> ikePackets(int exchange, int flags, int size) {
    return number ->
        ByteBuffer.allocate(size)
            .put(22, (byte) exchange)
            .put(23, (byte) flags)
            .putInt(4 + 28 + 8 + 8, number);
  }

  /**
   * Sends packets between two ports and returns how many were delivered. Each packet is followed by
   * an empty datagram, so that the receiver can detect a drop without a timeout.
   */
  private int delivered(int from, int to, int times, IntFunction<ByteBuffer> message)
      throws IOException {
    try (var sender = bind(from);
        var receiver = bind(to)) {
      int delivered = 0;
      for (int i = 0; i < times; i++) {
        sender.send(message.apply(i), receiver.getLocalAddress());
        sender.send(ByteBuffer.allocate(0), receiver.getLocalAddress());
        var buffer = ByteBuffer.allocate(1);
        do {
          receiver.receive(buffer.clear());
          delivered += buffer.position();
        } while (buffer.position() > 0);
      }
      return delivered;
    }
  }

  private DatagramChannel bind(int port) {
    return cloudNode.inside(() -> {
      try {
        return DatagramChannel.open().bind(new InetSocketAddress(address, port));
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    });
  }
}
