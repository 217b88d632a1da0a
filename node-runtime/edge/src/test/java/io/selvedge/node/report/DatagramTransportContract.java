// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/**
 * Contract tests that every {@link DatagramTransport} must pass on a network without packet loss.
 */
abstract class DatagramTransportContract {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final IpAddress A = IpAddress.parse("127.0.86.1");
  private static final IpAddress B = IpAddress.parse("127.0.86.2");

  private final List<String> received = new CopyOnWriteArrayList<>();

  abstract DatagramTransport.Factory opener();

  @Test
  void deliversDatagramsWithSenderAddress() throws IOException {
    try (var a = open(A);
        var b = open(B)) {
      a.send(B, Bytes.ofHex("0102"));
      b.send(A, Bytes.ofHex("03"));
      a.send(A, Bytes.ofHex("04"));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(received)
                  .containsExactlyInAnyOrder(
                      "127.0.86.2 from 127.0.86.1: 0102",
                      "127.0.86.1 from 127.0.86.2: 03",
                      "127.0.86.1 from 127.0.86.1: 04"));
    }
  }

  @Test
  void dropsDatagramToUnboundAddress() throws IOException {
    try (var a = open(A)) {
      a.send(B, Bytes.ofHex("01"));
      a.send(A, Bytes.ofHex("02"));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(received).contains("127.0.86.1 from 127.0.86.1: 02"));
    }
    await("the address is free again")
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> {
          open(A).close();
          return true;
        });
  }

  private DatagramTransport open(IpAddress own) throws IOException {
    return opener()
        .open(
            own, (from, bytes) -> received.add("%s from %s: %s".formatted(own, from, bytes.hex())));
  }
}
