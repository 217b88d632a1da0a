// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.node.status.MonotonicClock;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks concurrently whether TCP and UDP packets reach some ports. A port responds if it accepts
 * or refuses the connection, or answers the datagram with data or with "port unreachable".
 */
final class PortReachabilityChecker {
  /** The time after which a datagram is sent again, like a SYN (RFC 6298). */
  private static final int RESEND_MILLIS = 1_000;

  private final Selector selector;
  private final Set<Port> unanswered;
  private final List<SelectableChannel> channels = new ArrayList<>();

  /** A TCP or UDP port of a host. */
  record Port(boolean tcp, IpAddress address, int number) {}

  /** An operation on a channel, which returns whether the port has responded. */
  private interface ChannelOperation {
    boolean responded() throws IOException;
  }

  private PortReachabilityChecker(Selector selector, List<Port> ports) {
    this.selector = selector;
    this.unanswered = new LinkedHashSet<>(ports);
  }

  /**
   * Returns the ports that do not respond within the timeout, in their original order.
   *
   * @param from identifies the network namespace from which the packets are sent
   * @throws IOException if the namespace does not exist or no socket can be opened
   */
  static List<Port> unanswered(CommandRunner from, List<Port> ports, int timeoutMillis)
      throws IOException {
    try (var selector = Selector.open()) {
      var checker = new PortReachabilityChecker(selector, ports);
      return from.call(() -> checker.check(timeoutMillis));
    }
  }

  private List<Port> check(int timeoutMillis) throws IOException {
    try {
      for (var port : List.copyOf(unanswered)) {
        connect(port);
      }
      for (int left = timeoutMillis; left > 0; left -= RESEND_MILLIS) {
        for (var key : List.copyOf(selector.keys())) {
          if (key.isValid() && key.channel() instanceof DatagramChannel udp) {
            attempt(key, () -> udp.write(ByteBuffer.wrap(new byte[] {'\n'})) < 0);
          }
        }
        await(MonotonicClock.nowMillis() + Math.min(left, RESEND_MILLIS));
      }
      return List.copyOf(unanswered);
    } finally {
      for (var channel : channels) {
        channel.close();
      }
    }
  }

  private void connect(Port port) throws IOException {
    var to = new InetSocketAddress(port.address().toInetAddress(), port.number());
    var family = port.address().isV6() ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET;
    if (port.tcp()) {
      var tcp = SocketChannel.open(family);
      attempt(register(tcp, SelectionKey.OP_CONNECT, port), () -> tcp.connect(to));
    } else {
      var udp = DatagramChannel.open(family);
      attempt(register(udp, SelectionKey.OP_READ, port), () -> !udp.connect(to).isOpen());
    }
  }

  private SelectionKey register(SelectableChannel channel, int operation, Port port)
      throws IOException {
    channels.add(channel);
    return channel.configureBlocking(false).register(selector, operation, port);
  }

  private void await(long deadline) throws IOException {
    while (selector.keys().stream().anyMatch(SelectionKey::isValid)) {
      long left = deadline - MonotonicClock.nowMillis();
      if (left <= 0) {
        selector.selectNow(this::read); // This thread may have been delayed.
        return;
      }
      selector.select(this::read, left);
    }
  }

  private void read(SelectionKey key) {
    attempt(
        key,
        () ->
            key.channel() instanceof SocketChannel tcp
                ? tcp.finishConnect()
                : ((DatagramChannel) key.channel()).read(ByteBuffer.allocate(1)) > 0);
  }

  private void attempt(SelectionKey key, ChannelOperation attempt) {
    try {
      if (!attempt.responded()) {
        return;
      }
      unanswered.remove((Port) key.attachment());
    } catch (ConnectException | PortUnreachableException refused) {
      unanswered.remove((Port) key.attachment());
    } catch (IOException unreachable) {
      // There is no route, or a router or a firewall has rejected the packet.
    }
    key.cancel();
  }
}
