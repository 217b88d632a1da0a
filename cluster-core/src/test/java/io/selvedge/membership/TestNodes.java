// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import akka.actor.BootstrapSetup;
import akka.actor.setup.ActorSystemSetup;
import io.selvedge.model.Backoff;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Starts Akka cluster nodes in one JVM. Each node has its own loopback address, and all use the
 * same free port.
 */
final class TestNodes implements AutoCloseable {
  static final IpAddress CLOUD1 = IpAddress.parse("127.0.77.10");
  static final IpAddress EDGE1 = IpAddress.parse("127.0.77.11");
  static final IpAddress EDGE2 = IpAddress.parse("127.0.77.12");
  static final IpAddress EDGE3 = IpAddress.parse("127.0.77.13");
  static final AkkaClusterTimings TIMINGS =
      new AkkaClusterTimings(
          Duration.ofMillis(200),
          Backoff.between(Duration.ofMillis(200), Duration.ofSeconds(2)),
          Duration.ofSeconds(5),
          Duration.ofSeconds(2));

  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * The issue time of certificates. It is far in the future, to verify that validity dates never
   * prevent a connection.
   */
  private static final Instant ISSUED = Instant.parse("2126-11-22T12:00:00Z");

  final CertificateAuthority authority = newAuthority();
  final int port = freePort();

  /** The keys that all nodes reject. */
  private final Set<IkeKey> revoked = ConcurrentHashMap.newKeySet();

  final TlsPeerAuthorizer peers = new TlsPeerAuthorizer((_, key) -> !revoked.contains(key));
  private final Map<TlsStores, IkeKey> keysByStores = new HashMap<>();
  private final Path directory;
  private final List<AkkaClusterManager> managers = new ArrayList<>();

  TestNodes(Path directory) {
    this.directory = directory;
  }

  static CertificateAuthority newAuthority() {
    return CertificateAuthority.create("test", ISSUED, RANDOM);
  }

  AkkaClusterSettings cloud(IpAddress address) throws IOException {
    return new AkkaClusterSettings(address, port, true, stores(authority, address), peers);
  }

  AkkaClusterSettings edge(IpAddress address) throws IOException {
    return edge(address, stores(authority, address));
  }

  AkkaClusterSettings edge(IpAddress address, TlsStores stores) {
    return new AkkaClusterSettings(address, port, false, stores, peers);
  }

  TlsStores stores(CertificateAuthority issuer, IpAddress certifiedAddress) throws IOException {
    var keys = IkeKeys.generate(RANDOM);
    var holder = new CertificateAuthority.CertificateSubject("test", "node", certifiedAddress);
    var certificate = issuer.issue(holder, keys.ikeKey(), ISSUED, RANDOM);
    var identity = new TlsIdentity(keys.privateKey(), certificate, issuer.certificate());
    var stores = TlsStores.write(Files.createTempDirectory(directory, "node"), identity, RANDOM);
    keysByStores.put(stores, keys.ikeKey());
    return stores;
  }

  void revoke(TlsStores stores) {
    revoked.add(keysByStores.get(stores));
  }

  /** Starts an actor system without a manager. */
  static ActorSystem system(AkkaClusterSettings settings) {
    var config = AkkaClusterConfig.render(settings, AkkaClusterComponent.NONE);
    return ActorSystem.create(
        "selvedge", ActorSystemSetup.create(BootstrapSetup.create(config), settings.peers()));
  }

  AkkaClusterManager start(AkkaClusterSettings settings) {
    return start(settings, AkkaClusterComponent.NONE);
  }

  AkkaClusterManager start(AkkaClusterSettings settings, AkkaClusterComponent component) {
    var manager = AkkaClusterManager.start(settings, TIMINGS, component);
    managers.add(manager);
    return manager;
  }

  /**
   * Returns the address and status of each member that the manager sees. Unreachable members are in
   * parentheses.
   */
  static List<String> seenBy(AkkaClusterManager manager) {
    return manager.members().stream()
        .map(member -> {
          var host = member.address().substring(0, member.address().indexOf(':'));
          var text = host + " " + member.status();
          return member.reachable() ? text : "(" + text + ")";
        })
        .sorted()
        .toList();
  }

  @Override
  public void close() {
    managers.forEach(AkkaClusterManager::close);
  }

  private static int freePort() {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.77.1"))) {
      return socket.getLocalPort();
    } catch (IOException noLoopback) {
      throw new IllegalStateException(noLoopback);
    }
  }
}
