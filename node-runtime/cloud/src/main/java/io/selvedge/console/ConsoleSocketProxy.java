// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Connects the pod for viewers to the console, through two Unix sockets of the host.
 *
 * <p>The authority's pod uses the host's network, so the right to forward its ports would reach
 * every loopback port of the host. This pod has its own network, in which only the console listens.
 */
public final class ConsoleSocketProxy {
  /** The port of the pod that answers any line with a one-time link. */
  public static final int LINK_PORT = 7781;

  static final String LINK_SOCKET = "link.sock";
  static final String HTTP_SOCKET = "http.sock";

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private ConsoleSocketProxy() {}

  /** Returns the name of the pod that the Helm chart creates on the authority node at an index. */
  public static String pod(int index) {
    return "console%s-0".formatted(index == 0 ? "" : index);
  }

  /** Runs the pod's side. The argument is the directory of the sockets. */
  public static void main(String[] arguments) throws IOException {
    forward(ConsoleServer.DEFAULT_PORT, Path.of(arguments[0], HTTP_SOCKET));
    forward(LINK_PORT, Path.of(arguments[0], LINK_SOCKET));
  }

  static ServerSocketChannel forward(int port, Path socket) throws IOException {
    return relay(
        ServerSocketChannel.open()
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)),
        () -> UnixDomainSocketAddress.of(socket));
  }

  /** Forwards each client to a server, until the returned listener is closed. */
  static ServerSocketChannel relay(ServerSocketChannel listener, Supplier<SocketAddress> server) {
    Thread.ofPlatform()
        .name("console-relay")
        .start(() -> {
          while (listener.isOpen()) {
            try {
              var client = listener.accept();
              Thread.startVirtualThread(() -> serve(client, server));
            } catch (IOException failed) {
              LockSupport.parkNanos(RETRY_DELAY.toNanos());
            }
          }
        });
    return listener;
  }

  private static void serve(SocketChannel client, Supplier<SocketAddress> address) {
    try (client;
        var server = SocketChannel.open(address.get())) {
      Thread.startVirtualThread(() -> copy(client, server));
      copy(server, client);
    } catch (IOException _) {
      // The client sees the closed connection, and reports it.
    }
  }

  private static void copy(SocketChannel from, SocketChannel to) {
    try {
      Channels.newInputStream(from).transferTo(Channels.newOutputStream(to));
      to.shutdownOutput();
    } catch (IOException _) {
      // The other direction fails too, and both channels are then closed.
    }
  }
}
