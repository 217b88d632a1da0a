// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the connections to a TCP port to one fixed server, without interpreting them. A
 * connection ends as soon as either side closes it. Thread-safe.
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
  private final InetSocketAddress server;
  private final Map<Socket, Cidr> clients = new ConcurrentHashMap<>();

  private TcpRelay(ServerSocket listener, InetSocketAddress server) {
    this.listener = listener;
    this.server = server;
  }

  /** Starts a relay that listens on a port of all local addresses. */
  public static TcpRelay open(int port, InetSocketAddress server) throws IOException {
    var relay = new TcpRelay(new ServerSocket(port), server);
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
        var upstream = new Socket()) {
      upstream.connect(server, (int) CONNECT_TIMEOUT.toMillis());
      Thread.ofVirtual().name("tcp-relay-out").start(() -> copy(upstream, client));
      copy(client, upstream);
    } catch (IOException failed) {
      LOG.debug("failed to connect to {}: {}", server, failed.getMessage());
    } finally {
      clients.remove(client);
    }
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
