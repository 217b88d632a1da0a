// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.awaitility.Awaitility.await;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Three cloud node processes that share a PostgreSQL database. The first node reads a directory of
 * manifests. The Kubernetes API server accepts connections but never responds.
 */
final class ThreeCloudNodes implements AutoCloseable {
  static final List<String> ADDRESSES = List.of("127.0.82.1", "127.0.82.2", "127.0.82.3");

  private final SecureRandom random = new SecureRandom();
  private final Map<RecordSlotKey, SignedRecord> published = new ConcurrentHashMap<>();
  private final Map<RecordSlotKey, Payload> payloads = new ConcurrentHashMap<>();
  private final List<CloudNodeProcess> nodes = new ArrayList<>();
  private final Path directory;
  private final LargeFabricManifests manifests;
  private final Duration timeout;
  private final ServerSocket unresponsiveServer;
  private volatile Consumer<Payload> listener = _ -> {};

  /** Registers the edges of a new fabric, but declares none of them and starts no process. */
  ThreeCloudNodes(Path directory, int edges) throws IOException {
    this.directory = directory;
    this.manifests = LargeFabricManifests.create(directory.resolve("fed"), edges);
    this.timeout = Duration.ofMinutes(5 + edges / 100);
    manifests.register();
    this.unresponsiveServer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  LargeFabricManifests manifests() {
    return manifests;
  }

  /** Returns a generous limit for any operation on a fabric of this size. */
  Duration timeout() {
    return timeout;
  }

  List<CloudNodeProcess> nodes() {
    return List.copyOf(nodes);
  }

  /** Sets the listener for the payload of each new record version. It must not block. */
  void onPublished(Consumer<Payload> next) {
    listener = next;
  }

  @Override
  public void close() throws IOException {
    nodes.forEach(CloudNodeProcess::close);
    unresponsiveServer.close();
  }

  /** Returns the node that reads the manifests, once another node hosts the Fabric entity. */
  CloudNodeProcess moveFabricEntityOffManifestReader() throws IOException {
    var manifestReader = nodes.getFirst();
    await("the first record is published").atMost(timeout).until(() -> !published.isEmpty());
    while (manifestReader.hostsFabricEntity()) {
      manifestReader.kill();
      await("another node hosts the Fabric entity")
          .atMost(timeout)
          .until(() -> nodes.stream().anyMatch(CloudNodeProcess::hostsFabricEntity));
      restart(manifestReader);
    }
    awaitAllUp();
    return manifestReader;
  }

  void restart(CloudNodeProcess manifestReader) throws IOException {
    manifestReader.restart(manifests.directory().toString(), published.values());
  }

  /** Starts the nodes with a new database, and waits until they are Up. */
  void start(PostgresExtension postgres) throws IOException {
    var database = postgres.newDatabase();
    var password = secret(directory.resolve("password"), database.password() + "\n");
    var issuer = CertificateAuthority.create("test", Instant.now(), random);
    var key = directory.resolve("key");
    KeyFixtures.writeNewKey(key);
    int port = freePort();
    for (var address : ADDRESSES) {
      var home = Files.createDirectory(directory.resolve(address));
      KeyFixtures.stores(issuer, IpAddress.parse(address), home);
      secret(home.resolve(AuthorityDirectories.KEY_FILE), Files.readString(key));
      Files.writeString(home.resolve("ca.crt"), issuer.certificatePem());
      Files.writeString(home.resolve("token"), "unused");
      var settings = new Properties();
      settings.setProperty("pod-selector", "app=cloud");
      settings.setProperty("kubernetes-port", Integer.toString(unresponsiveServer.getLocalPort()));
      settings.setProperty("address", address);
      settings.setProperty("all", String.join(" ", ADDRESSES));
      settings.setProperty("port", Integer.toString(port));
      settings.setProperty("api-port", Integer.toString(port + 1));
      settings.setProperty("journal", database.url());
      settings.setProperty("password", password.toString());
      settings.setProperty("fed", nodes.isEmpty() ? manifests.directory().toString() : "");
      nodes.add(new CloudNodeProcess(home, settings, this::receive));
    }
    awaitAllUp();
  }

  void awaitAllUp() {
    await("all cloud nodes are Up")
        .atMost(timeout)
        .until(() -> nodes.stream().allMatch(node -> node.up() == ADDRESSES.size()));
  }

  private static Path secret(Path file, String text) throws IOException {
    Files.writeString(file, text);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(ADDRESSES.getFirst()))) {
      return socket.getLocalPort();
    }
  }

  /** Stores a published record if it is the newest version in its slot. */
  private synchronized void receive(SignedRecord record) {
    var newest =
        published.merge(
            record.slot(),
            record,
            (one, other) -> one.version().compareTo(other.version()) >= 0 ? one : other);
    if (newest.equals(record)) {
      var payload = record.decode().orElseThrow().payload();
      payloads.put(record.slot(), payload);
      listener.accept(payload);
    }
  }

  long granted(String zone) {
    return grants().filter(grant -> grant.zone().equals(zone)).count();
  }

  long communities() {
    return payloads.values().stream().filter(Community.class::isInstance).count();
  }

  Stream<NodeGrant> grants() {
    return payloads.values().stream()
        .filter(NodeGrant.class::isInstance)
        .map(NodeGrant.class::cast);
  }
}
