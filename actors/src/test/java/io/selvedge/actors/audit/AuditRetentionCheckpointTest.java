// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Report.TunnelStage;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditRetentionCheckpointTest {
  private static final int EVENTS = 24;

  @TempDir private Path directory;

  @Test
  void replacesAnyPrefixOfLateAndRepeatedReportsWithoutChangingLaterFacts() throws Exception {
    try (var journal =
            JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("c1"));
        var connection = journal.reads().getConnection()) {
      connection.setAutoCommit(false);
      for (int seed = 0; seed < 50; seed++) {
        var random = new Random(seed);
        var events = randomReports(random);
        int expired = 1 + random.nextInt(EVENTS - 2);
        var checkpoint = AuditRetentionCheckpoint.NONE;
        for (var event : events.subList(0, expired)) {
          checkpoint = checkpoint.plus(event);
        }
        new JdbcAuditRecorder(connection).record(events);
        var expected = factsAfter(connection, checkpoint.millis());
        connection.rollback();

        new JdbcAuditCheckpoints(connection).save(events.getFirst().entity(), checkpoint);
        var recorder = new JdbcAuditRecorder(connection);
        assertThatThrownBy(() -> recorder.record(events.subList(expired + 1, EVENTS)))
            .hasMessageContaining("is missing event " + (expired + 1));
        recorder.record(events.subList(expired, EVENTS));

        assertThat(factsAfter(connection, checkpoint.millis()))
            .as("seed %d", seed)
            .isEqualTo(expected);
        connection.rollback();
      }
    }
  }

  /** Each node reports in order, but the clocks of the two nodes differ. */
  private static List<AuditEvent> randomReports(Random random) {
    var factory = new AuditEventFactory();
    var events = new ArrayList<AuditEvent>();
    var minutes = new int[2];
    while (events.size() < EVENTS) {
      int end = random.nextInt(2);
      minutes[end] += random.nextInt(3);
      var stage = List.of(TunnelStage.values()).get(random.nextInt(TunnelStage.values().length));
      var level = List.of(HealthChange.Level.values()).get(random.nextInt(4));
      int backdated = minutes[end] - random.nextInt(3);
      events.add(
          switch (random.nextInt(3)) {
            case 0 -> factory.reported(1 + end, 2 - end, stage, minutes[end]);
            case 1 -> factory.foundAtStartup(1 + end, 2 - end, stage, minutes[end]);
            default -> factory.tunnelHealth(1 + end, 2 - end, level, "x", backdated);
          });
    }
    return events;
  }

  private static List<String> factsAfter(Connection connection, long millis) throws SQLException {
    return JdbcStatements.query(
        connection,
        "SELECT CONCAT_WS(' ', part, begins, ends, tree_node, fact) FROM audit_fact"
            + " WHERE ends > ? ORDER BY part, begins",
        row -> row.getString(1),
        millis);
  }
}
