// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.audit.AuditTrail.Query;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.postgres.PostgresExtension;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the latency of audit queries over a large history: 10,000 events by default, or the
 * number given by {@code -Daudit.events}. Most events belong to one tenth of the tunnels.
 */
@Tag("slow")
class AuditScaleTest {
  private static final int EVENTS = Integer.getInteger("audit.events", 10_000);
  private static final int NODES = 1_000;
  private static final int TUNNELS = 5_000;
  private static final int BATCH_SIZE = 5_000;
  private static final int QUERY_COUNT = 30;

  /**
   * Ten times the target latency, so that a missing index fails the test but a busy host does not.
   */
  private static final Duration MAX_MEDIAN_LATENCY = Duration.ofSeconds(3);

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;
  private final AuditEventFactory factory = new AuditEventFactory();
  private final Random random = new Random(1);

  @Test
  void answersQueriesQuicklyOnH2() throws Exception {
    measure("h2", TestJournals.file(directory));
  }

  @Test
  void answersQueriesQuicklyOnPostgres() throws Exception {
    measure("postgresql", TestJournals.server(POSTGRES.newDatabase(), directory));
  }

  private void measure(String database, JournalSettings settings) throws Exception {
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("c1"))) {
      long started = System.nanoTime();
      fill(journal);
      double seconds = (System.nanoTime() - started) / 1e9;
      var trail = new JdbcAuditTrail(journal.reads());
      System.out.printf(
          "FIGURE %s: %d events recorded, %.0f per second%n", database, EVENTS, EVENTS / seconds);
      assertFast(database + " history of a tunnel", () -> entries(trail, busyTunnel(), 1_000));
      assertFast(database + " history of a node", () -> entries(trail, "n5", 1_000));
      assertFast(database + " status", () -> trail.statusAt(randomInstant()).tunnels().size());
    }
  }

  private void fill(JournalDatabase journal) throws SQLException {
    try (var connection = journal.reads().getConnection()) {
      connection.setAutoCommit(false);
      var batch = new ArrayList<AuditEvent>();
      for (int node = 0; node < NODES; node++) {
        batch.add(factory.declared(node, "n" + node, "site-" + node % 100, 0));
      }
      for (int event = NODES; event < EVENTS; event++) {
        batch.add(event < NODES + TUNNELS ? planned(event - NODES) : changed(event));
        if (batch.size() == BATCH_SIZE) {
          commit(connection, batch);
        }
      }
      commit(connection, batch);
    }
  }

  private static void commit(Connection connection, List<AuditEvent> batch) throws SQLException {
    new JdbcAuditRecorder(connection).record(batch);
    connection.commit();
    batch.clear();
  }

  private AuditEvent planned(int tunnel) {
    return factory.reported(firstNode(tunnel), secondNode(tunnel), TunnelStage.PLANNED, 1);
  }

  /**
   * Returns a random tunnel state change. Time advances by one minute per 1,000 events, and about 1
   * % of the events have an earlier timestamp, as if they had been delayed.
   */
  private AuditEvent changed(int event) {
    int tunnel = random.nextInt(random.nextInt(10) == 0 ? TUNNELS : TUNNELS / 10);
    var changes = List.of(TunnelStage.RELAYED, TunnelStage.ESTABLISHED, TunnelStage.LOST);
    var change = changes.get(random.nextInt(changes.size()));
    double late = random.nextInt(50) == 0 ? random.nextDouble() * 2 : 1;
    double minute = 1 + event / 1_000.0 * Math.min(1, late);
    return factory.reported(firstNode(tunnel), secondNode(tunnel), change, minute);
  }

  private static int firstNode(int tunnel) {
    return tunnel % NODES;
  }

  private static int secondNode(int tunnel) {
    return (tunnel % NODES + 1 + tunnel / NODES) % NODES;
  }

  private String busyTunnel() {
    int tunnel = random.nextInt(TUNNELS / 10);
    return "n%d|n%d".formatted(firstNode(tunnel), secondNode(tunnel));
  }

  private Instant randomInstant() {
    return AuditEventFactory.minute(2 + random.nextDouble() * EVENTS / 1_000);
  }

  private static int entries(AuditTrail trail, String name, int limit) {
    var found = trail.history(new Query(null, name, null, null, 0, limit, true));
    return found instanceof HistoryResult.Entries(var entries, _) ? entries.size() : 0;
  }

  private static void assertFast(String description, Supplier<Integer> query) {
    var nanos = new long[QUERY_COUNT];
    int rows = 0;
    for (int run = 0; run < QUERY_COUNT; run++) {
      long started = System.nanoTime();
      rows = query.get();
      nanos[run] = System.nanoTime() - started;
    }
    assertThat(rows).as(description).isPositive();
    Arrays.sort(nanos);
    System.out.printf(
        "FIGURE %s: median %.1f ms (target 300), worst %.1f ms, %d rows%n",
        description, nanos[QUERY_COUNT / 2] / 1e6, nanos[QUERY_COUNT - 1] / 1e6, rows);
    assertThat(Duration.ofNanos(nanos[QUERY_COUNT / 2]))
        .as(description)
        .isLessThanOrEqualTo(MAX_MEDIAN_LATENCY);
  }
}
