// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests IKE probes against a socket that replays a response captured from charon. PromisesIT covers
 * a real charon daemon.
 */
class UdpIkeProberTest {
  private static final int MARKER_LENGTH = 4;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /**
   * The bytes after the initiator SPI in the INVALID_MAJOR_VERSION notification that charon 5.9.8
   * sends.
   */
  private static final byte[] RESPONSE =
      HexFormat.of().parseHex("00000000000000002920222000000000000000240000000800000005");

  private final List<IkeEndpoint> answered = new CopyOnWriteArrayList<>();
  private final UdpIkeProber prober = new UdpIkeProber(answered::add);
  private DatagramSocket daemon;
  private IkeEndpoint target;

  @BeforeEach
  void open() throws IOException {
    daemon = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    daemon.setSoTimeout((int) TIMEOUT.toMillis());
    target = new IkeEndpoint(IpAddress.parse("127.0.0.1"), daemon.getLocalPort());
  }

  @AfterEach
  void close() {
    prober.close();
    daemon.close();
  }

  @Test
  void sendsProbeWithUnsupportedIkeVersion() throws IOException {
    prober.probe(target);
    var request = receive();
    assertThat(request.getLength()).isEqualTo(MARKER_LENGTH + UdpIkeProber.HEADER_LENGTH);
    var message = ByteBuffer.wrap(request.getData());
    assertThat(message.getInt(0)).as("not ESP").isZero();
    assertThat(message.getLong(MARKER_LENGTH)).as("SPI").isNotZero();
    assertThat(message.get(MARKER_LENGTH + 17)).as("version").isEqualTo((byte) 0x30);
    assertThat(message.get(MARKER_LENGTH + 18)).as("exchange").isEqualTo((byte) 34);
  }

  @Test
  void reportsDuplicateResponseOnce() throws IOException {
    prober.probe(target);
    var request = receive();
    respond(request, spi(request));
    respond(request, spi(request));
    prober.probe(target);
    var second = receive();
    respond(second, spi(second));
    await().atMost(TIMEOUT).until(() -> answered.size() == 2);
    assertThat(answered).containsOnly(target);
  }

  @Test
  void ignoresResponseWithUnknownSpi() throws IOException {
    prober.probe(target);
    var request = receive();
    respond(request, spi(request) + 1);
    prober.probe(target);
    var second = receive();
    respond(second, spi(second));
    await().atMost(TIMEOUT).until(() -> !answered.isEmpty());
    assertThat(answered).hasSize(1);
  }

  @Test
  void doesNotTreatClosedPortAsResponse() throws IOException {
    var closed = target;
    daemon.close();
    prober.probe(closed);
    open();
    prober.probe(target);
    var request = receive();
    respond(request, spi(request));
    await().atMost(TIMEOUT).until(() -> !answered.isEmpty());
    assertThat(answered).containsExactly(target);
  }

  private DatagramPacket receive() throws SocketTimeoutException, IOException {
    var packet = new DatagramPacket(new byte[100], 100);
    daemon.receive(packet);
    return packet;
  }

  private static long spi(DatagramPacket request) {
    return ByteBuffer.wrap(request.getData()).getLong(MARKER_LENGTH);
  }

  private void respond(DatagramPacket request, long spi) throws IOException {
    var message = ByteBuffer.allocate(MARKER_LENGTH + 8 + RESPONSE.length);
    message.putLong(MARKER_LENGTH, spi).position(MARKER_LENGTH + 8).put(RESPONSE);
    var bytes = Arrays.copyOf(message.array(), message.capacity());
    daemon.send(new DatagramPacket(bytes, bytes.length, request.getSocketAddress()));
  }
}
