// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.socket.SocketOperations;
import io.selvedge.socket.TcpRelay;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts TCP-encapsulated tunnels (RFC 9329), with or without TLS, on a connector and forwards
 * their datagrams to the local IKE daemon, which authenticates clients as usual. A client counts as
 * unauthenticated until the daemon sends ESP to it. The number of unauthenticated connections is
 * limited, and a new connection evicts the oldest. Join requests are passed on to the join port, if
 * that is enabled.
 */
final class TcpEncapServer implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpEncapServer.class);

  /** The protocol (RFC 7301) that the ClientHello of a join offers. A tunnel offers none. */
  private static final String HTTP_ALPN = "http/1.1";

  private static final int MAX_UNAUTHENTICATED = 1_024;

  /**
   * The maximum number of unauthenticated connections from one IPv4 address or IPv6 /64. The limit
   * allows for many nodes behind one NAT.
   */
  static final int MAX_UNAUTHENTICATED_PER_SOURCE = 128;

  /** Prevents a client from choosing the loopback address of another. */
  private static final long HASH_KEY = new SecureRandom().nextLong();

  private final TunnelSockets tunnels;
  private final ServerSocket server;
  private final InetSocketAddress daemon;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /** The unauthenticated connections and their source prefixes, oldest first. */
  private final SequencedMap<Socket, Cidr> unauthenticated = new LinkedHashMap<>();

  /** The last authenticated client behind each loopback source address. */
  private final Map<IpAddress, IpAddress> origins = new ConcurrentHashMap<>();

  private volatile int joinPort;

  TcpEncapServer(int port, int daemonPort, TunnelSockets tunnels) throws IOException {
    this.tunnels = tunnels;
    this.server = new ServerSocket(port, MAX_UNAUTHENTICATED);
    this.daemon = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), daemonPort);
    Thread.ofVirtual().name("ike-tcp").start(this::accept);
  }

  int port() {
    return server.getLocalPort();
  }

  /** Sets the local port to which join requests are forwarded, or 0 to refuse them. */
  void setJoinPort(int port) {
    joinPort = port;
  }

  IpAddress origin(IpAddress source) {
    return origins.getOrDefault(source, source);
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        var socket = server.accept();
        sockets.add(socket);
        admit(socket);
        Thread.ofVirtual().name("ike-tcp-in").start(() -> serve(socket));

      } catch (IOException failed) {
        LOG.debug("failed to accept a TCP connection", failed);
        LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
      }
    }
  }

  private synchronized void admit(Socket socket) {
    var origin = prefixOf(socket);
    var same =
        unauthenticated.entrySet().stream()
            .filter(each -> each.getValue().equals(origin))
            .map(Map.Entry::getKey)
            .toList();
    var oldest =
        same.size() >= MAX_UNAUTHENTICATED_PER_SOURCE
            ? same.getFirst()
            : unauthenticated.size() >= MAX_UNAUTHENTICATED
                ? unauthenticated.firstEntry().getKey()
                : null;
    unauthenticated.remove(oldest);
    SocketOperations.closeQuietly(oldest);
    unauthenticated.put(socket, origin);
  }

  private static Cidr prefixOf(Socket socket) {
    var address = IpAddress.of(socket.getInetAddress());
    return Cidr.of(address, Math.min(address.bits(), Long.SIZE));
  }

  private synchronized void release(Socket socket) {
    unauthenticated.remove(socket);
  }

  private void serve(Socket socket) {
    try (socket) {
      var start = TunnelSockets.readStart(socket);
      if (new String(start, StandardCharsets.ISO_8859_1).contains(HTTP_ALPN)) {
        forwardJoin(socket, start);
      } else {
        forwardTunnel(socket, start);
      }
    } catch (IOException ended) {
      LOG.atDebug().log(
          "TCP connection from {} closed: {}", socket.getInetAddress(), ended.getMessage());
    } finally {
      sockets.remove(socket);
      release(socket);
    }
  }

  private void forwardJoin(Socket socket, byte[] start) throws IOException {
    if (joinPort != 0) {
      try (var join = new Socket(daemon.getAddress(), joinPort, source(socket).getAddress(), 0)) {
        join.getOutputStream().write(start);
        TcpRelay.splice(socket, join);
      }
    }
  }

  private void forwardTunnel(Socket socket, byte[] start) throws IOException {
    try (var stream = tunnels.accept(socket, start);
        var udp = UdpChannels.bound(source(socket))) {
      udp.connect(daemon);
      Thread.ofVirtual().name("ike-tcp-out").start(() -> forwardReplies(udp, stream, socket));
      while (!server.isClosed()) {
        udp.write(stream.read());
      }
    }
  }

  /**
   * Returns a loopback source address derived from the client's address, so that the per-address
   * limits of the IKE daemon and the join server still distinguish clients.
   */
  private static InetSocketAddress source(Socket socket) throws IOException {
    int hash = new SplittableRandom(HASH_KEY + prefixOf(socket).hashCode()).nextInt();
    return new InetSocketAddress(
        InetAddress.getByAddress(new byte[] {127, 46, (byte) (hash >> 8), (byte) hash}), 0);
  }

  private void forwardReplies(DatagramChannel udp, IkeTcpStream stream, Socket socket) {
    boolean authenticated = false;
    var datagram = ByteBuffer.allocate(IkeTcpStream.DATAGRAM_MAX);
    try (stream) {
      while (udp.isOpen()) {
        int length = udp.read(datagram.clear());
        // An IKE message starts with four zero bytes, and an ESP packet never does (RFC
        // 3948, 2.2).
        if (!authenticated && length > Integer.BYTES && datagram.getInt(0) != 0) {
          authenticated = true;
          release(socket);
          origins.put(
              IpAddress.of(source(socket).getAddress()), IpAddress.of(socket.getInetAddress()));
        }
        stream.write(datagram.array(), length);
      }
    } catch (IOException ended) {
      LOG.atTrace().log("stopped writing to a TCP connection: {}", ended.getMessage());
    }
  }

  @Override
  public void close() {
    SocketOperations.closeQuietly(server);
    sockets.forEach(SocketOperations::closeQuietly);
  }
}
