// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A test server that listens on TCP and UDP port 8080 of one address, and replies with its own
 * address and the client address that it observes. Create the server and call the client methods
 * within {@link NetworkNamespace#inside}.
 */
public final class EchoServer implements AutoCloseable {
  public static final String REFUSED = "refused";
  public static final String TIMED_OUT = "timeout";

  private static final int TIMEOUT_MILLIS = 1_500;

  private final ServerSocket tcp;
  private final DatagramSocket udp;

  public EchoServer(String address) {
    try {
      tcp = new ServerSocket(8080, 1_024, InetAddress.ofLiteral(address));
      udp = new DatagramSocket(8080, InetAddress.ofLiteral(address));
    } catch (IOException taken) {
      throw new UncheckedIOException(taken);
    }
    serve(() -> {
      try (var client = tcp.accept()) {
        client.getOutputStream().write(reply(address, client.getInetAddress()));
      }
    });
    serve(() -> {
      var packet = new DatagramPacket(new byte[100], 100);
      udp.receive(packet);
      packet.setData(reply(address, packet.getAddress()));
      udp.send(packet);
    });
  }

  private interface RequestHandler {
    void handleOne() throws IOException;
  }

  private void serve(RequestHandler handler) {
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (!tcp.isClosed()) {
            try {
              handler.handleOne();
            } catch (IOException ended) {
              // The client disconnected, or the server was closed.
            }
          }
        });
  }

  private static byte[] reply(String own, InetAddress client) {
    return (own + " sees " + client.getHostAddress().replaceFirst("(:0)+:(\\w+)$", "::$2"))
        .getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Connects over TCP and returns the server's reply, {@link #REFUSED} or {@link #TIMED_OUT}. If
   * {@code source} is null, the kernel chooses the source address.
   */
  public static String connect(@Nullable String source, String to, int port) {
    try (var socket = new Socket()) {
      socket.bind(source == null ? null : new InetSocketAddress(InetAddress.ofLiteral(source), 0));
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(to), port), TIMEOUT_MILLIS);
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException failed) {
      return outcome(failed);
    }
  }

  /** Opens a UDP socket that is connected to the given address and port. */
  public static DatagramSocket udpFlow(String to, int port) {
    try {
      var socket = new DatagramSocket();
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(InetAddress.ofLiteral(to), port);
      return socket;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Sends one datagram and returns the server's reply, {@link #REFUSED} or {@link #TIMED_OUT}. */
  public static String query(DatagramSocket socket) {
    try {
      socket.send(new DatagramPacket(new byte[1], 1));
      var reply = new DatagramPacket(new byte[100], 100);
      socket.receive(reply);
      return new String(reply.getData(), 0, reply.getLength(), StandardCharsets.UTF_8);
    } catch (IOException failed) {
      return outcome(failed);
    }
  }

  private static String outcome(IOException failed) {
    return switch (failed) {
      case SocketTimeoutException _ -> TIMED_OUT;
      case ConnectException _, PortUnreachableException _ -> REFUSED;
      default -> failed.toString();
    };
  }

  @Override
  public void close() throws IOException {
    tcp.close();
    udp.close();
  }
}
