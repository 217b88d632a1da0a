// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.lab.Netns;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a name continuously from a pod, and counts the lookups that need a retry or fail. Three
 * clients each start 20 lookups per second: over UDP with a new socket, over UDP with one reused
 * socket, and over TCP. Like glibc, a client makes two attempts with a timeout of 5 s each.
 */
final class DnsGapMeter implements AutoCloseable {
  private static final InetSocketAddress SERVER = new InetSocketAddress("169.254.25.10", 53);
  private static final Duration INTERVAL = Duration.ofMillis(50);
  private static final int TIMEOUT_MILLIS = 5_000;

  private final DnsQuery.QuestionWithFlags request;
  private final String address;
  private final DatagramSocket reused;
  private final List<Thread> clients = new ArrayList<>();
  private final AtomicInteger lookups = new AtomicInteger();
  private final AtomicInteger retried = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();
  private volatile boolean stopped;

  /**
   * The counts of a measurement.
   *
   * @param retried the lookups whose second attempt got the correct answer
   * @param failed the lookups in which no attempt got the correct answer
   */
  record Result(int lookups, int retried, int failed) {
    @Override
    public String toString() {
      return "%d DNS lookups, %d needed a retry, %d failed".formatted(lookups, retried, failed);
    }
  }

  private interface Transport {
    @Nullable DnsResponse exchange(byte[] query) throws IOException;
  }

  /** Starts resolving a pod name, which exists in every cluster. */
  DnsGapMeter(Netns pod) {
    this(pod, "10-244-1-9.default.pod.cluster.local", "10.244.1.9");
  }

  /** Starts resolving a name whose only A record has the given address. */
  DnsGapMeter(Netns pod, String name, String address) {
    this.request =
        new DnsQuery.QuestionWithFlags(
            new DnsQuestion(DomainName.parse(name), DnsType.A), false, false);
    this.address = address;
    var socket = pod.inside(DatagramSocket::new);
    this.reused = socket;
    for (var transport :
        List.<Transport>of(
            query -> overUdp(socket, query), DnsGapMeter::overNewUdpSocket, DnsGapMeter::overTcp)) {
      clients.add(pod.inside(() -> Thread.ofPlatform().daemon().start(() -> run(transport))));
    }
  }

  private void run(Transport transport) {
    while (!stopped) {
      var query = DnsQuery.write(lookups.incrementAndGet() & 0xffff, request, true);
      if (!isAnswered(transport, query)) {
        (isAnswered(transport, query) ? retried : failed).incrementAndGet();
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  private boolean isAnswered(Transport transport, byte[] query) {
    try {
      var response = transport.exchange(query);
      return response != null
          && response.sections().answers().stream()
              .map(ResourceRecord::value)
              .toList()
              .equals(List.of(address));
    } catch (IOException noResponse) {
      return false;
    }
  }

  private static @Nullable DnsResponse overNewUdpSocket(byte[] query) throws IOException {
    try (var socket = new DatagramSocket()) {
      return overUdp(socket, query);
    }
  }

  private static @Nullable DnsResponse overUdp(DatagramSocket socket, byte[] query)
      throws IOException {
    if (!socket.isConnected()) {
      socket.connect(SERVER);
      socket.setSoTimeout(TIMEOUT_MILLIS);
    }
    socket.send(new DatagramPacket(query, query.length));
    var response = new byte[DnsQuery.UDP_MAX];
    do { // Skip late responses to earlier queries, which have another ID.
      socket.receive(new DatagramPacket(response, response.length));
    } while (response[0] != query[0] || response[1] != query[1]);
    return DnsResponse.parse(response);
  }

  private static @Nullable DnsResponse overTcp(byte[] query) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(SERVER, TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      var framed = ByteBuffer.allocate(2 + query.length).putShort((short) query.length);
      socket.getOutputStream().write(framed.put(query).array());
      var in = new DataInputStream(socket.getInputStream());
      return DnsResponse.parse(in.readNBytes(in.readUnsignedShort()));
    }
  }

  /** Waits for the current lookups, and returns the counts. */
  Result stop() {
    close();
    return new Result(lookups.get(), retried.get(), failed.get());
  }

  @Override
  public void close() {
    stopped = true;
    try {
      for (var client : clients) {
        client.join();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    reused.close();
  }
}
