// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.authority.OfflineAuthorityRunner.Result.Enrolled;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.NodeQueryResponder;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.node.RecordLookup;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cloud node's authority with the demo's manifests, an H2 journal and a real Akka cluster
 * on the loopback interface.
 */
@Tag("integration")
class CloudAuthorityTest {
  private static final IpAddress ADDRESS = IpAddress.parse("127.0.81.1");
  private static final IpAddress EDGE = IpAddress.parse("127.0.81.2");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Polls and restarts quickly. */
  private static final AkkaClusterTimings TIMINGS =
      new AkkaClusterTimings(
          Duration.ofMillis(200),
          Backoff.between(Duration.ofMillis(200), Duration.ofSeconds(2)),
          Duration.ofHours(1),
          Duration.ofMinutes(2));

  private final SecureRandom random = new SecureRandom();
  private final CertificateAuthority issuer =
      CertificateAuthority.create("test", Instant.now(), random);
  private final Set<SignedRecord> published = ConcurrentHashMap.newKeySet();
  @TempDir private Path temp;
  private AuthorityDirectories directories =
      new AuthorityDirectories(Path.of(""), Path.of(""), Path.of(""));

  private int apiPort;
  private int clusterPort;
  private TlsStores stores = new TlsStores(Path.of(""), Path.of(""), "");

  @BeforeEach
  void createDirectories() throws IOException {
    directories = AuthorityFixtures.demoDirectories(temp);
    stores = stores(ADDRESS);
    apiPort = freePort();
    clusterPort = freePort();
    Files.setPosixFilePermissions(directories.key(), PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void republishesEnrolledRecordsUnchangedAndThenChanges() throws Exception {
    var enrolled =
        (Enrolled) OfflineAuthorityRunner.run(directories, journal(), new TreeSet<>(), true);
    var before = Set.copyOf(enrolled.published());

    run(
        before,
        _ -> {
          await("the records from enrollment are published with their original" + " signatures")
              .atMost(TIMEOUT)
              .until(() -> published.containsAll(before));
          assertThat(published).isEqualTo(before);
          Files.delete(directories.intent().resolve("communities.yaml"));
          await("the Communities are removed")
              .atMost(TIMEOUT)
              .until(() -> published.size() > before.size());
        });
    var known = new HashSet<>(published);
    published.clear();
    run(
        known,
        _ ->
            await("all current records are published after a restart")
                .atMost(TIMEOUT)
                .until(() -> newest(published).keySet().equals(newest(known).keySet())));
    var newestBeforeRestart = newest(known);
    published.stream()
        .filter(record -> record.version().compareTo(version(newestBeforeRestart, record)) <= 0)
        .forEach(record ->
            assertThat(known).as("the record is unchanged since it was signed").contains(record));
  }

  private static RecordVersion version(Map<RecordSlotKey, SignedRecord> of, SignedRecord record) {
    return Objects.requireNonNull(of.get(record.slot())).version();
  }

  private static Map<RecordSlotKey, SignedRecord> newest(Set<SignedRecord> records) {
    var newest = new HashMap<RecordSlotKey, SignedRecord>();
    records.forEach(record ->
        newest.merge(
            record.slot(), record, (a, b) -> a.version().compareTo(b.version()) > 0 ? a : b));
    return newest;
  }

  /**
   * The manifests do not reveal a duplicate key. Only the entity that assigns addresses and keys to
   * nodes detects it.
   */
  @Test
  void statusReportsRegistrationRejectedByEntity() throws Exception {
    OfflineAuthorityRunner.run(directories, journal(), new TreeSet<>(), true);
    var registrations = new NodeKeyRegistrationStore(directories.registrations());
    registrations.put("edge2", registrations.of("edge1"));

    run(
        Set.of(),
        _ ->
            await()
                .atMost(TIMEOUT)
                .untilAsserted(() ->
                    assertThat(get("/v1/status"))
                        .contains(
                            "node edge2 is registered with a key that belongs to a different"
                                + " host")));
  }

  @Test
  void acceptsNodeReportsOnceAkkaClusterIsUp() throws Exception {
    var hello = new ReportMessage.OpenEpoch(7, 0);
    var edge = new RecordSubjectId("beijing", "edge1");
    run(
        Set.of(),
        authority -> {
          await("an epoch is opened")
              .atMost(TIMEOUT)
              .ignoreException(CompletionException.class)
              .until(() ->
                  authority
                      .reports()
                      .submit(edge, hello)
                      .toCompletableFuture()
                      .join()
                      .equals(new ReportAck.EpochOpened(1, 0, true)));
        });
  }

  @Test
  void rejectsWorldReadableKeyFile() throws Exception {
    Files.setPosixFilePermissions(directories.key(), PosixFilePermissions.fromString("rw-r--r--"));

    assertThatThrownBy(() -> AuthorityWithoutAgent.open(parts(), recordLookup(Set.of()), _ -> {}))
        .hasMessageContaining("chmod 600");
  }

  @Test
  void servesGrantHistoryOverApi() throws Exception {
    var enrolled =
        (Enrolled) OfflineAuthorityRunner.run(directories, journal(), new TreeSet<>(), true);
    run(Set.copyOf(enrolled.published()), _ -> awaitHistory("edge1", "granted"));
  }

  @Test
  void resumesAfterActorSystemRestarts() throws Exception {
    OfflineAuthorityRunner.run(directories, journal(), new TreeSet<>(), true);
    try (var authority =
        AuthorityWithoutAgent.open(parts(), recordLookup(Set.of()), published::addAll)) {
      var cloud = startManager(ADDRESS, stores, authority.component());
      try {
        cloud.update(List.of(ADDRESS));
        await().atMost(TIMEOUT).until(() -> isUpWith(cloud, 1));
        awaitHistory("edge1", "granted");
        var uptimeBeforeKill = cloud.uptime();
        cloud.kill();
        await().atMost(TIMEOUT).until(() -> cloud.uptime().compareTo(uptimeBeforeKill) < 0);
        await().atMost(TIMEOUT).until(() -> isUpWith(cloud, 1));

        Files.delete(directories.intent().resolve("communities.yaml"));
        awaitHistory("line-1", "removed");
      } finally {
        cloud.close();
        await().atMost(TIMEOUT).until(() -> cloud.uptime().isZero());
      }
    }
  }

  @Test
  void onlyOneEligibleNodeWritesToKubernetes() throws Exception {
    var addresses = List.of(ADDRESS, EDGE, IpAddress.parse("127.0.81.3"));
    var roleChanges = new CopyOnWriteArrayList<String>();
    var managers = new ArrayList<AkkaClusterManager>();
    try {
      for (var address : addresses) {
        int number = managers.size();
        var singleton =
            new SingletonLeaderElection(
                "writer", (_, active) -> roleChanges.add(number + " " + active));
        var manager =
            startManager(
                address,
                stores(address),
                number == 0 ? new NodeQueryResponder((_, _) -> "") : singleton);
        managers.add(manager);
        manager.update(List.of(ADDRESS));
        await().atMost(TIMEOUT).until(() -> isUpWith(manager, managers.size()));
      }
      await().atMost(TIMEOUT).until(() -> !roleChanges.isEmpty());
      managers.get(1).kill();

      await().atMost(TIMEOUT).until(() -> roleChanges.size() > 2);
      assertThat(roleChanges).containsExactly("1 true", "1 false", "2 true");
    } finally {
      managers.forEach(AkkaClusterManager::close);
    }
  }

  private static boolean isUpWith(AkkaClusterManager manager, int count) {
    return manager.members().stream().filter(member -> member.status().equals("Up")).count()
        == count;
  }

  private void awaitHistory(String name, String event) {
    await("the history shows that %s was %s".formatted(name, event))
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(get("/v1/history?name=" + name))
                .contains("\"event\":\"%s\"".formatted(event)));
  }

  /**
   * Sends a GET request over HTTPS, as another cloud node would, and returns the body or the I/O
   * error.
   */
  private String get(String target) throws Exception {
    var uri = URI.create("https://%s:%d%s".formatted(ADDRESS, apiPort, target));
    try (var client = HttpClient.newBuilder().sslContext(TlsContexts.of(stores)).build()) {
      return client
          .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    } catch (IOException notYet) {
      return String.valueOf(notYet);
    }
  }

  private interface TestBody {
    void run(CloudAuthority authority) throws Exception;
  }

  private void run(Set<SignedRecord> fabric, TestBody body) throws Exception {
    try (var authority =
        AuthorityWithoutAgent.open(parts(), recordLookup(fabric), published::addAll)) {
      var manager = startManager(ADDRESS, stores, authority.component());

      try {
        manager.update(List.of(ADDRESS));
        body.run(authority);
      } finally {
        manager.close();
        await().atMost(TIMEOUT).until(() -> manager.uptime().isZero());
      }
    }
  }

  private AkkaClusterManager startManager(
      IpAddress address, TlsStores own, AkkaClusterComponent component) {

    return AkkaClusterManager.start(
        new AkkaClusterSettings(
            address, clusterPort, true, own, new TlsPeerAuthorizer((_, _) -> true)),
        TIMINGS,
        component);
  }

  private RecordLookup recordLookup(Set<SignedRecord> fabric) {
    return _ -> CompletableFuture.completedFuture(List.copyOf(fabric));
  }

  private CloudAuthority.Parameters parts() {
    return AuthorityWithoutAgent.parameters(
        "beijing",
        "cloud1",
        directories.key(),
        journal(),
        new CloudAuthority.ApiParameters(
            ADDRESS, apiPort, stores, _ -> true, Map::of, SampleAuditHistory::diagnosticsReply),
        directories);
  }

  private JournalSettings journal() {
    return JournalSettings.parse("h2", "", directories.state());
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(ADDRESS.toString()))) {
      return socket.getLocalPort();
    }
  }

  private TlsStores stores(IpAddress address) throws IOException {
    return KeyFixtures.stores(issuer, address, Files.createTempDirectory(temp, "stores"));
  }
}
