// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the connections to a TCP port to the first server that accepts them, without
 * interpreting them. A connection ends as soon as either side closes it. Thread-safe.
 */
public final class TcpRelay implements AutoCloseable {
  /** The maximum number of open connections from one IPv4 address or IPv6 /64. */
  static final int MAX_PER_SOURCE = 16;

  private static final int MAX_CONNECTIONS = 128;
  private static final Logger LOG = LoggerFactory.getLogger(TcpRelay.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final ServerSocket listener;
  private final Supplier<List<InetSocketAddress>> servers;
  private final Map<Socket, Cidr> clients = new ConcurrentHashMap<>();

  private TcpRelay(ServerSocket listener, Supplier<List<InetSocketAddress>> servers) {
    this.listener = listener;
    this.servers = servers;
  }

  /** Starts a relay that listens on a port of all local addresses. */
  public static TcpRelay open(int port, Supplier<List<InetSocketAddress>> servers)
      throws IOException {
    var relay = new TcpRelay(new ServerSocket(port), servers);
    Thread.ofVirtual().name("tcp-relay").start(relay::accept);
    return relay;
  }

  int port() {
    return listener.getLocalPort();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        var client = listener.accept();
        var address = IpAddress.of(client.getInetAddress());
        var source = Cidr.of(address, Math.min(address.bits(), Long.SIZE));
        if (clients.size() >= MAX_CONNECTIONS
            || Collections.frequency(clients.values(), source) >= MAX_PER_SOURCE) {
          client.close();
        } else {
          clients.put(client, source);
          Thread.ofVirtual().name("tcp-relay-in").start(() -> serve(client));
        }
      } catch (IOException failed) {
        LOG.debug("failed to accept a connection", failed);
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }

  private void serve(Socket client) {
    try (client;
        var upstream = connect()) {
      splice(client, upstream);
    } catch (IOException | CompletionException failed) {
      LOG.debug("failed to connect to a server: {}", failed.getMessage());
    } finally {
      clients.remove(client);
    }
  }

  /** Connects to all servers at once, so that one that does not answer causes no delay. */
  private Socket connect() {
    var first = new CompletableFuture<Socket>();
    var attempts = new ArrayList<CompletableFuture<?>>();
    for (var server : servers.get()) {
      attempts.add(
          CompletableFuture.runAsync(() -> attempt(server, first), Thread::startVirtualThread));
    }
    var _ =
        CompletableFuture.allOf(attempts.toArray(CompletableFuture<?>[]::new))
            .whenComplete(
                (_, _) -> first.completeExceptionally(new ConnectException("none listens")));
    return first.join();
  }

  private static void attempt(InetSocketAddress server, CompletableFuture<Socket> first) {
    try {
      var socket = new Socket(); // A failed connection attempt closes it.
      socket.connect(server, (int) CONNECT_TIMEOUT.toMillis());
      if (!first.complete(socket)) {
        socket.close();
      }
    } catch (IOException failed) {
      LOG.trace("failed to connect to {}: {}", server, failed.getMessage());
    }
  }

  /** Copies data in both directions, until one side closes its connection or is idle. */
  public static void splice(Socket client, Socket upstream) {
    Thread.ofVirtual().name("tcp-relay-out").start(() -> copy(upstream, client));
    copy(client, upstream);
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      from.setSoTimeout((int) IDLE_TIMEOUT.toMillis());
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException closed) {
      LOG.trace("relayed connection closed: {}", closed.getMessage());
    }
  }

  /** Stops accepting connections. Open connections continue until either side closes them. */
  @Override
  public void close() throws IOException {
    listener.close();
  }
}
