// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.JdbcFileStore;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.authority.OfflineAuthorityRunner.Result.Enrolled;
import io.selvedge.authority.files.DatabaseSecret;
import io.selvedge.authority.recovery.DatabaseMigration;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testkit.SharesFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests an authority that has moved to PostgreSQL, with a real Akka cluster of one node. */
@Tag("postgres")
@SharesFixture("postgres")
class ActiveRoleTest {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();
  private static final IpAddress ADDRESS = IpAddress.parse("127.0.81.9");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path temp;

  @Test
  void exactlyOneSideOfAPartitionIsTheMinority() {
    for (int size = 1; size <= 5; size++) {
      for (int members = 0; members < 1 << size; members++) {
        assertThat(ActiveRole.isMinority(side(size, members)))
            .isNotEqualTo(ActiveRole.isMinority(side(size, ~members)));
      }
    }
    assertThat(ActiveRole.isMinority(List.of(true, false, false))).isTrue();
    assertThat(ActiveRole.isMinority(List.of(true, false))).isFalse();
    assertThat(ActiveRole.isMinority(List.of())).isFalse();
  }

  private static List<Boolean> side(int size, int members) {
    return IntStream.range(0, size).mapToObj(index -> (members >> index & 1) == 1).toList();
  }

  @Test
  void appliesChangesOnlyBetweenItsElectionAndAnotherNodesClaim() throws Exception {
    var directories = AuthorityFixtures.demoDirectories(temp);
    var state = directories.state();
    Files.setPosixFilePermissions(directories.key(), PosixFilePermissions.fromString("rw-------"));
    var enrolled =
        (Enrolled)
            OfflineAuthorityRunner.run(
                directories, JournalSettings.parse("h2", "", state), new TreeSet<>(), true);
    var database = POSTGRES.newDatabase();
    var secret = Files.createDirectory(temp.resolve("secret"));
    Files.writeString(
        secret.resolve("uri"),
        "postgresql://%s@%s:%d/%s"
            .formatted(database.user(), database.host(), database.port(), database.name()));
    Files.writeString(secret.resolve("password"), database.password());
    assertThat(new DatabaseMigration(state, "beijing", "cloud1").run(secret)).isNull();

    var journal = DatabaseSecret.in(state).journal();
    var issuer = CertificateAuthority.create("test", Instant.now(), new SecureRandom());
    var stores = KeyFixtures.stores(issuer, ADDRESS, Files.createDirectory(temp.resolve("stores")));
    var api =
        new CloudAuthority.ApiParameters(
            ADDRESS, 7948, stores, _ -> true, Map::of, SampleAuditHistory::diagnosticsReply);
    Set<SignedRecord> published = ConcurrentHashMap.newKeySet();
    var stopped = new CompletableFuture<Void>();
    try (var authority =
        AuthorityWithoutAgent.open(
            AuthorityWithoutAgent.parameters(
                "beijing", "cloud1", directories.key(), journal, api, directories),
            _ -> CompletableFuture.completedFuture(List.copyOf(enrolled.published())),
            published::addAll)) {
      authority.runWhileActive(
          "task",
          () -> {
            try {
              Thread.sleep(Long.MAX_VALUE);
            } catch (InterruptedException _) {
              stopped.complete(null);
            }
          });
      await().during(Duration.ofSeconds(1)).until(() -> authority.intent() == null);

      var settings =
          new AkkaClusterSettings(
              ADDRESS, 2551, true, stores, new TlsPeerAuthorizer((_, _) -> true));
      try (var manager =
          AkkaClusterManager.start(
              settings, AkkaClusterTimings.defaults(), authority.component())) {
        manager.update(List.of(ADDRESS));
        await().atMost(TIMEOUT).until(() -> published.containsAll(enrolled.published()));
        assertThat(published)
            .as("the move signs nothing again")
            .hasSameSizeAs(Set.copyOf(enrolled.published()));
        Files.delete(directories.intent().resolve("communities.yaml"));
        await().atMost(TIMEOUT).until(() -> published.size() > enrolled.published().size());
        assertThat(stopped).isNotDone();

        new JdbcFileStore(journal, "cloud2").claim();
        assertThat(stopped).succeedsWithin(TIMEOUT);
      }
    }
  }
}
