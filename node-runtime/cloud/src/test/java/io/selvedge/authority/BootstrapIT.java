// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.audit.AuditRetention;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.bootstrap.CloudNodeDiscoverySources;
import io.selvedge.disk.AtomicFile;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterMember;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.model.IpAddress;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.postgres.PostgresExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that cloud nodes that share a PostgreSQL database and start together form a single Akka
 * cluster. {@code -Dbootstrap.rounds} sets the number of repetitions.
 */
@Tag("cluster")
class BootstrapIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<IpAddress> ALL =
      Stream.of("127.0.83.1", "127.0.83.2", "127.0.83.3").map(IpAddress::parse).toList();

  /** A fixed port below the kernel's ephemeral port range. */
  private static final int PORT = 2551;

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  private final SecureRandom random = new SecureRandom();
  private final CertificateAuthority issuer =
      CertificateAuthority.create("test", Instant.now(), random);
  private final List<CloudAuthority> authorities = new ArrayList<>();
  private final List<AkkaClusterManager> managers = new ArrayList<>();
  @TempDir private Path directory;
  private JournalSettings journal;

  @BeforeEach
  void makeDatabase() throws IOException {
    var database = POSTGRES.newDatabase();
    AtomicFile.writeSecret(directory.resolve("password"), database.password());
    journal =
        JournalSettings.parse(database.url(), directory.resolve("password").toString(), directory);
    KeyFixtures.writeNewKey(directory.resolve("key"));
  }

  @AfterEach
  void stop() {
    managers.forEach(AkkaClusterManager::close);
    await()
        .atMost(TIMEOUT)
        .until(() -> managers.stream().allMatch(manager -> manager.uptime().isZero()));
    authorities.forEach(CloudAuthority::close);
  }

  static IntStream rounds() {
    return IntStream.range(0, Integer.getInteger("bootstrap.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("rounds")
  void threeNodesFormOneClusterInAnyStartOrder(int round) throws IOException {
    var order = new ArrayList<>(ALL);
    Collections.shuffle(order, new Random(round));
    start(order);
    managers.forEach(manager -> manager.update(ALL));
    awaitOneCluster();
  }

  /**
   * No cluster manager receives the peer addresses here, so Akka Management alone must discover the
   * nodes.
   */
  @Test
  void twoNodesFormClusterAndFirstNodeJoinsLater() throws IOException {
    start(ALL.subList(1, 3));
    awaitOneCluster();
    start(ALL.subList(0, 1));
    awaitOneCluster();
  }

  private void awaitOneCluster() {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(managers)
                .allSatisfy(manager ->
                    assertThat(manager.members())
                        .extracting(AkkaClusterMember::status)
                        .isEqualTo(Collections.nCopies(managers.size(), "Up"))));
  }

  private void start(List<IpAddress> nodes) throws IOException {
    var ready = new ArrayList<Supplier<AkkaClusterManager>>();
    var names =
        ALL.stream().map(IpAddress::toString).collect(Collectors.toCollection(TreeSet::new));
    for (var node : nodes) {
      var stores = KeyFixtures.stores(issuer, node, Files.createTempDirectory(directory, "stores"));
      var api =
          new CloudAuthority.ApiParameters(
              node,
              PORT + 1,
              stores,
              _ -> true,
              Map::of,
              _ -> ApiResponse.problem(503, "no node is running"));
      var parts =
          new CloudAuthority.Parameters(
              "beijing",
              node.toString(),
              names,
              directory.resolve("key"),
              journal,
              api,
              null,
              new CloudNodeDiscoverySources(Map::of, ALL, Path.of(""), ""),
              new AuditRetention(Duration.ZERO));
      var authority =
          AuthorityWithoutAgent.open(
              parts, _ -> CompletableFuture.completedFuture(List.of()), _ -> {});
      authorities.add(authority);
      var settings =
          new AkkaClusterSettings(node, PORT, true, stores, new TlsPeerAuthorizer((_, _) -> true));
      ready.add(() ->
          AkkaClusterManager.start(settings, AkkaClusterTimings.defaults(), authority.component()));
    }
    ready.forEach(manager -> managers.add(manager.get()));
  }
}
