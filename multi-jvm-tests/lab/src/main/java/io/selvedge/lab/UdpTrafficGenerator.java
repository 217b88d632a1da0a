// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A UDP socket in a lab pod that repeats a message every two milliseconds, and counts the messages
 * that it receives. It never replies, so each direction of a connection can be observed separately.
 * It continues to send while its pod is detached from the network. Thread-safe.
 */
public final class UdpTrafficGenerator implements AutoCloseable {
  private static final Duration SEND_INTERVAL = Duration.ofMillis(2);
  private static final int MAX_MESSAGE_BYTES = 64;

  /**
   * The size of the send buffer. With the default size, the datagrams that wait for the ARP reply
   * of one absent target would block the datagrams to all other targets.
   */
  private static final int SEND_BUFFER_BYTES = 4 << 20;

  private final DatagramSocket socket;
  private final Map<String, Long> received = new ConcurrentHashMap<>();
  private final AtomicLong sent = new AtomicLong();
  private volatile Transmission transmission = new Transmission("", List.of());

  private record Transmission(String message, List<InetSocketAddress> targets) {}

  /** Opens a socket on a port of all addresses of a pod, or on any port if the port is 0. */
  public UdpTrafficGenerator(Netns pod, int port) {
    this(pod, new InetSocketAddress(port));
  }

  public UdpTrafficGenerator(Netns pod, InetSocketAddress local) {
    socket =
        pod.inside(() -> {
          var opened = new DatagramSocket(local);
          opened.setSendBufferSize(SEND_BUFFER_BYTES);
          return opened;
        });
    Thread.ofPlatform().daemon().start(this::receive);
    Thread.ofPlatform().daemon().start(this::transmit);
  }

  /** Starts to repeat a message to the targets, instead of the previous message and targets. */
  public void send(String message, InetSocketAddress... targets) {
    transmission = new Transmission(message, List.of(targets));
  }

  /** Returns the number of times that this message was received. */
  public long received(String message) {
    return received.getOrDefault(message, 0L);
  }

  /** Returns the number of datagrams that the pod's kernel accepted for sending. */
  public long sent() {
    return sent.get();
  }

  private void transmit() {
    while (!socket.isClosed()) {
      var current = transmission;
      var bytes = current.message().getBytes(StandardCharsets.UTF_8);
      for (var target : current.targets()) {
        try {
          socket.send(new DatagramPacket(bytes, bytes.length, target));
          sent.incrementAndGet();
        } catch (IOException noRoute) {
          // The pod is detached, so the next attempt may succeed.
        }
      }
      LockSupport.parkNanos(SEND_INTERVAL.toNanos());
    }
  }

  private void receive() {
    var buffer = new byte[MAX_MESSAGE_BYTES];
    while (!socket.isClosed()) {
      var packet = new DatagramPacket(buffer, buffer.length);
      try {
        socket.receive(packet);
        received.merge(
            new String(buffer, 0, packet.getLength(), StandardCharsets.UTF_8), 1L, Long::sum);
      } catch (IOException closed) {
        // The loop ends if the socket was closed.
      }
    }
  }

  @Override
  public void close() {
    socket.close();
  }
}
