// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.disk.AtomicFile;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.node.RecordLookup;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.report.InMemoryReportSink;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.postgres.TestDatabase;
import io.selvedge.postgres.TestPostgresServer;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.FromNode;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that edge reports are journaled exactly once across a database outage under load, and that
 * journaling resumes promptly. Set the length of the outage with {@code
 * -Dselvedge.database.away=PT5M}.
 */
@Tag("slow")
class DatabaseOutageTest {
  private static final IpAddress ADDRESS = IpAddress.parse("127.0.83.1");

  /**
   * The length of the outage. It exceeds the write timeout, so that some writes time out but are
   * still stored.
   */
  private static final Duration OUTAGE =
      Duration.parse(System.getProperty("selvedge.database.away", "PT12S"));

  /**
   * Twice the guaranteed recovery time, so that a busy host does not fail the test. The measured
   * time is printed.
   */
  private static final Duration MAX_RECOVERY_TIME = Duration.ofSeconds(20);

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int EDGES = 20;
  private static final int BATCH = 4;
  private static final RecordSubjectId PEER = new RecordSubjectId("beijing", "peer");

  private final SecureRandom random = new SecureRandom();
  private final List<Edge> edges = IntStream.range(0, EDGES).mapToObj(Edge::new).toList();
  @TempDir private Path directory;
  private volatile boolean stopped;

  /** An action that turns the database server off or on. */
  private interface Switch {
    void turn() throws IOException;
  }

  @Test
  void journalsReportsOnceWhenDatabaseRestarts() throws Exception {
    try (var server = TestPostgresServer.start(TestPostgresServer.Durability.FULL)) {
      runOutage(server.newDatabase(), server::stop, server::restart);
    }
  }

  /**
   * A frozen server stores pending writes when it resumes, although the client has already seen
   * them fail.
   */
  @Test
  void journalsReportsOnceWhenDatabaseFreezes() throws Exception {
    try (var server = TestPostgresServer.start(TestPostgresServer.Durability.FULL)) {
      runOutage(server.newDatabase(), server::freeze, server::thaw);
    }
  }

  private void runOutage(TestDatabase database, Switch off, Switch on) throws Exception {
    var settings = settings(database);
    try (var authority =
        AuthorityWithoutAgent.open(parts(settings), emptyRecordLookup(), _ -> {})) {
      var manager = startManager(authority);
      var threads =
          edges.stream()
              .map(edge -> Thread.ofVirtual().start(() -> edge.run(authority.reports())))
              .toList();
      try {
        await("reports of all edges are acknowledged")
            .atMost(TIMEOUT)
            .until(() -> areAcknowledgedSince(Instant.MIN, EDGES));
        off.turn();
        var back = Instant.now().plus(OUTAGE);
        await("the outage has lasted long enough")
            .atMost(OUTAGE.plus(TIMEOUT))
            .until(() -> Instant.now().isAfter(back));
        on.turn();
        var returned = Instant.now();
        await("reports of all edges are acknowledged again")
            .atMost(TIMEOUT)
            .pollInterval(Duration.ofMillis(50))
            .until(() -> areAcknowledgedSince(returned, EDGES));
        var took = Duration.between(returned, Instant.now());
        System.out.printf(
            "outage of %d s: all entities respond %.1f s after it ends%n",
            OUTAGE.toSeconds(), took.toMillis() / 1e3);
        assertThat(took).isLessThan(MAX_RECOVERY_TIME);
      } finally {
        stopped = true;
        for (var thread : threads) {
          thread.join();
        }
        manager.close();
        await().atMost(TIMEOUT).until(() -> manager.uptime().isZero());
      }
    }
    try (var entities = new JournaledEntities(settings)) {
      check(entities);
    }
  }

  private boolean areAcknowledgedSince(Instant moment, int count) {
    return edges.stream().filter(edge -> edge.lastAcknowledged.isAfter(moment)).count() >= count;
  }

  /**
   * Asserts that every acknowledged report is journaled, and that no node or tunnel report is
   * journaled twice.
   */
  private void check(JournaledEntities entities) {
    var journal = entities.journal();
    var tunnels = entities.tunnels();
    for (var edge : edges) {
      var numbers =
          journal.stream()
              .filter(each -> each.node().equals(edge.node))
              .map(each -> ((InMemoryReportSink.Entry) each).number())
              .toList();
      assertThat(numbers)
          .as("%s", edge.node)
          .hasSizeGreaterThanOrEqualTo((int) edge.journaled)
          .isEqualTo(LongStream.rangeClosed(1, numbers.size()).boxed().toList());
      assertThat(tunnels)
          .extracting(TunnelEvent::origin)
          .filteredOn(tunnelReport -> tunnelReport.reporter().equals(edge.node))
          .extracting(tunnelReport -> tunnelReport.report().number())
          .as("tunnel reports of %s", edge.node)
          .isSorted()
          .doesNotHaveDuplicates();
    }
  }

  /** A fake edge that sends reports continuously and resends unacknowledged reports. */
  private final class Edge {
    private final RecordSubjectId node;
    private volatile long journaled;
    private volatile Instant lastAcknowledged = Instant.MIN;

    Edge(int number) {
      node = new RecordSubjectId("beijing", "uid-" + number);
    }

    void run(AuditReportSink sink) {
      while (!stopped && !(send(sink, new OpenEpoch(7, 0)) instanceof ReportAck.EpochOpened)) {
        pause();
      }
      while (!stopped) {
        long first = journaled + 1;
        var reports = LongStream.range(first, first + BATCH).mapToObj(Edge::report).toList();
        if (send(sink, new Batch(1, first, first, reports))
                instanceof ReportAck.Journaled(_, long upTo)
            && upTo >= first) {
          journaled = upTo;
          lastAcknowledged = Instant.now();
        } else {
          pause();
        }
      }
    }

    private @Nullable ReportAck send(AuditReportSink sink, FromNode message) {
      try {
        return sink.submit(node, message).toCompletableFuture().join();
      } catch (CompletionException | IllegalStateException notNow) {
        return null;
      }
    }

    private static TimestampedAuditReport report(long number) {
      var cause = AuditEventCause.of("no " + number);
      var report =
          number % BATCH == 0
              ? new Report.Tunnel(PEER, TunnelStage.RELAYED, PathKind.RELAY, cause)
              : new Report.Started("", cause);
      return new TimestampedAuditReport(Instant.EPOCH, new HybridTimestamp(number, 0), report);
    }

    private static void pause() {
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
    }
  }

  private JournalSettings settings(TestDatabase database) throws IOException {
    var password = directory.resolve("password");
    AtomicFile.writeSecret(password, database.password() + "\n");
    return JournalSettings.parse(database.url(), password.toString(), directory);
  }

  private CloudAuthority.Parameters parts(JournalSettings journal) throws IOException {
    var key = directory.resolve("authority.key");
    KeyFixtures.writeNewKey(key);
    return AuthorityWithoutAgent.parameters(
        "beijing",
        "cloud1",
        key,
        journal,
        new CloudAuthority.ApiParameters(
            ADDRESS,
            freePort(),
            stores(),
            _ -> true,
            Map::of,
            SampleAuditHistory::diagnosticsReply),
        null);
  }

  private static RecordLookup emptyRecordLookup() {
    return _ -> CompletableFuture.completedFuture(List.of());
  }

  private AkkaClusterManager startManager(CloudAuthority authority) throws IOException {
    var settings =
        new AkkaClusterSettings(
            ADDRESS, freePort(), true, stores(), new TlsPeerAuthorizer((_, _) -> true));
    var manager =
        AkkaClusterManager.start(settings, AkkaClusterTimings.defaults(), authority.component());
    manager.update(List.of(ADDRESS));
    return manager;
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(ADDRESS.toString()))) {
      return socket.getLocalPort();
    }
  }

  private TlsStores stores() throws IOException {
    var issuer = CertificateAuthority.create("test", Instant.now(), random);
    return KeyFixtures.stores(issuer, ADDRESS, Files.createTempDirectory(directory, "stores"));
  }
}
