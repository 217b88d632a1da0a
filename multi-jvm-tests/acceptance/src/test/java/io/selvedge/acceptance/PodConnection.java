// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.lab.Lab;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.regex.Pattern;

/**
 * A connection from a lab pod or node, written as {@code CLIENT>SERVER[:PORT][/udp][/v6]}. The
 * server is a pod or an IPv4 address. The default port is that of the lab's servers.
 */
record PodConnection(String client, String server, int port, boolean udp, boolean ipv6) {
  private static final Pattern SYNTAX =
      Pattern.compile("([\\w-]+)>([\\w.-]+)(?::(\\d+))?(/udp)?(/v6)?");
  private static final int TIMEOUT_MILLIS = 900;

  /** The result of one attempt to connect. */
  enum Outcome {
    ANSWERED,
    /** The attempt timed out. */
    DROPPED,
    /** The client received a TCP reset or an ICMP error. */
    REJECTED
  }

  static PodConnection parse(String text) {
    var parts = SYNTAX.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("invalid connection: " + text);
    }
    boolean udp = parts.group(4) != null;
    int defaultPort = udp ? 8053 : 8080;
    return new PodConnection(
        parts.group(1),
        parts.group(2),
        parts.group(3) == null ? defaultPort : Integer.parseInt(parts.group(3)),
        udp,
        parts.group(5) != null);
  }

  Outcome attempt(Lab lab) {
    var target = new InetSocketAddress(address(lab), port);
    return lab.netns(client)
        .inside(() -> {
          try {
            return udp ? exchangeDatagram(target) : connect(target);
          } catch (SocketTimeoutException dropped) {
            return Outcome.DROPPED;
          } catch (IOException rejected) {
            return Outcome.REJECTED;
          }
        });
  }

  private String address(Lab lab) {
    if (!lab.topology().hasPod(server)) {
      return server;
    }
    return lab.podAddresses(server).stream()
        .filter(address -> address.contains(":") == ipv6)
        .findFirst()
        .orElseThrow();
  }

  private static Outcome connect(InetSocketAddress target) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(target, TIMEOUT_MILLIS);
      return Outcome.ANSWERED;
    }
  }

  private static Outcome exchangeDatagram(InetSocketAddress target) throws IOException {
    try (var socket = new DatagramSocket()) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(target);
      socket.send(new DatagramPacket(new byte[1], 1));
      socket.receive(new DatagramPacket(new byte[1], 1));
      return Outcome.ANSWERED;
    }
  }
}
