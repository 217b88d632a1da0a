// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.disk.AtomicFile;
import io.selvedge.membership.ReloadingTlsContext;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.ConnectorSettings;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.StunResult;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.socket.SocketOperations;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests STUN and the TCP encapsulation of IKE over the loopback interface. */
class StunAndTcpEncapTest {
  private static final IpAddress LOOPBACK = IpAddress.parse("127.0.0.1");

  private static int freePort() throws IOException {
    try (var socket = new DatagramSocket(0)) {
      return socket.getLocalPort();
    }
  }

  @TempDir private Path directory;

  @Test
  void stunServerRespondsOnlyToKnownPeers() throws Exception {
    int own = freePort();
    int stun = freePort();
    var results = new LinkedBlockingQueue<StunResult>();
    try (var server = new StunServer(stun);
        var port = new NatTraversalSocket(own, results::add)) {
      server.serve(Map.of(IpAddress.parse("192.0.2.1"), LOOPBACK));
      port.query(List.of(LOOPBACK), stun);
      assertThat(results.poll(300, TimeUnit.MILLISECONDS)).isNull();

      server.serve(Map.of(LOOPBACK, LOOPBACK));
      port.query(List.of(LOOPBACK), stun);
      assertThat(results.poll(10, TimeUnit.SECONDS))
          .isEqualTo(new StunResult(LOOPBACK, LOOPBACK, own));
    }
  }

  @Test
  void ignoresTruncatedOrMismatchedStunResponse() {
    var id = new byte[StunMessage.ID_SIZE];
    var response =
        Objects.requireNonNull(
                StunMessage.response(
                    StunMessage.request(id).array(),
                    new InetSocketAddress(LOOPBACK.toInetAddress(), 32_853)))
            .array();
    assertThat(HexFormat.of().formatHex(response)).endsWith("002000080001a1475e12a443");
    for (int length = 0; length < response.length; length++) {
      assertThat(StunMessage.read(Arrays.copyOf(response, length), id, LOOPBACK)).isNull();
    }
    assertThat(StunMessage.response(response, new InetSocketAddress(LOOPBACK.toInetAddress(), 1)))
        .isNull();
    id[0] = 1;
    assertThat(StunMessage.read(response, id, LOOPBACK)).isNull();
  }

  @ParameterizedTest
  @EnumSource(names = {"TCP", "TLS", "PROXY"})
  void preservesDatagramBoundariesAndDropsKeepalives(ConnectorEndpoint.Transport transport)
      throws IOException {
    var udpEndpoint = new IkeEndpoint(LOOPBACK, freePort());
    AtomicFile.writeSecret(directory.resolve("credentials"), "user:secret\n");
    try (var daemon = new DatagramSocket(0);
        var server = new TcpEncapServer(0, daemon.getLocalPort(), sockets(null));
        var proxy = startProxy();
        var _ = forwarder(udpEndpoint, transport, server.port(), proxy);
        var sender = new DatagramSocket()) {
      daemon.setSoTimeout(10_000);
      sender.setSoTimeout(10_000);
      for (int size : new int[] {1, 28, 1_464}) {
        sender.send(new DatagramPacket(new byte[size], size, UdpChannels.of(udpEndpoint)));
      }
      for (int size : new int[] {28, 1_464}) {
        var packet = new DatagramPacket(new byte[4_096], 4_096);
        daemon.receive(packet);
        daemon.send(packet);
        var reply = new DatagramPacket(new byte[4_096], 4_096);
        sender.receive(reply);
        assertThat(reply.getLength()).isEqualTo(size);
      }
    }
  }

  @Test
  void namesTheCredentialsFileButNotItsContentWhenTheProxyRefuses() throws IOException {
    AtomicFile.writeSecret(directory.resolve("credentials"), "user:mistyped");
    var to = new ConnectorEndpoint(ConnectorEndpoint.Transport.PROXY, "hub.example", 443);
    try (var proxy = startProxy()) {
      assertThatThrownBy(() -> sockets(proxy).connect(to, ""))
          .hasMessage(
              "the proxy responded with status 407; write USER:PASSWORD to "
                  + directory.resolve("credentials"));
    }
  }

  private TunnelForwarder forwarder(
      IkeEndpoint local, ConnectorEndpoint.Transport transport, int port, ServerSocket proxy)
      throws IOException {
    var to = new ConnectorEndpoint(transport, LOOPBACK.toString(), port);
    return new TunnelForwarder(local, to, () -> sockets(proxy).connect(to, "hub.example"));
  }

  private TunnelSockets sockets(@Nullable ServerSocket proxy) {
    return new TunnelSockets(
        new ConnectorSettings(
            Set.of(),
            proxy == null
                ? null
                : InetSocketAddress.createUnresolved("127.0.0.1", proxy.getLocalPort()),
            directory.resolve("credentials")),
        () -> {
          var random = new SecureRandom();
          var keys = IkeKeys.generate(random);
          var ca = CertificateAuthority.create("test", Instant.now(), random);
          var subject = new CertificateAuthority.CertificateSubject("test", "node", LOOPBACK);
          var certificate = ca.issue(subject, keys.ikeKey(), Instant.now(), random);
          var identity = new TlsIdentity(keys.privateKey(), certificate, ca.certificate());
          return new ReloadingTlsContext(TlsStores.write(directory, identity, random)).get();
        });
  }

  /** Starts an HTTP proxy that serves one request, and requires the login {@code user:secret}. */
  private static ServerSocket startProxy() throws IOException {
    var proxy = new ServerSocket(0, 1, LOOPBACK.toInetAddress());
    Thread.startVirtualThread(() -> {
      try (var client = proxy.accept()) {
        var request = new StringBuilder();
        while (!request.toString().endsWith("\r\n\r\n")) {
          request.append((char) client.getInputStream().read());
        }
        boolean allowed =
            request.toString().contains("Proxy-Authorization: Basic dXNlcjpzZWNyZXQ=");
        var response = "HTTP/1.1 " + (allowed ? 200 : 407) + " Reason\r\n\r\n";
        client.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
        if (allowed) {
          int port = Integer.parseInt(request.toString().split("[ :]", -1)[2]);
          try (var server = new Socket(LOOPBACK.toInetAddress(), port)) {
            Thread.startVirtualThread(() -> copy(server, client));
            copy(client, server);
          }
        }
      } catch (IOException _) {
        // The test has ended.
      }
    });
    return proxy;
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // The test has ended.
    }
  }

  @Test
  void closesConnectionThatUsesAnotherProtocol() throws IOException {
    try (var server = new TcpEncapServer(0, freePort(), sockets(null));
        var socket = new Socket(LOOPBACK.toInetAddress(), server.port())) {
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write("GET / ".getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void evictsOldestUnverifiedConnectionAtLimit() throws IOException {
    var sockets = new ArrayList<Socket>();
    try (var server = new TcpEncapServer(0, freePort(), sockets(null))) {
      for (int i = 0; i <= TcpEncapServer.MAX_UNAUTHENTICATED_PER_SOURCE; i++) {
        sockets.add(new Socket(LOOPBACK.toInetAddress(), server.port()));
      }
      sockets.getFirst().setSoTimeout(5_000);
      sockets.getLast().setSoTimeout(100);
      assertThat(sockets.getFirst().getInputStream().read()).isEqualTo(-1);
      assertThatThrownBy(sockets.getLast().getInputStream()::read)
          .isInstanceOf(SocketTimeoutException.class);
    } finally {
      sockets.forEach(SocketOperations::closeQuietly);
    }
  }
}
