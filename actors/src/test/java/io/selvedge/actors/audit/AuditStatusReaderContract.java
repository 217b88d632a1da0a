// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Report.TunnelStage;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the SQL of the console's replay on H2 or PostgreSQL. */
abstract class AuditStatusReaderContract {
  @TempDir private Path directory;

  private final AuditEventFactory factory = new AuditEventFactory();

  abstract JournalSettings settings(Path directory) throws IOException;

  @Test
  void agreesWithTheAuditTrailWhileEventsArriveLateAndOutOfOrder() throws Exception {
    try (var journal = open()) {
      var trail = new JdbcAuditTrail(journal.reads());
      var replay = new JdbcAuditStatusReader(journal.reads());
      var now = minute(100);
      var random = new Random(1);
      var stages =
          List.of(
              TunnelStage.ESTABLISHED, TunnelStage.LOST, TunnelStage.RELAYED, TunnelStage.REMOVED);
      for (int node = 0; node < 4; node++) {
        write(journal, factory.declared(node, "n" + node, "site", 0));
      }
      for (int round = 0; round < 60; round++) {
        int node = random.nextInt(3);
        double time = round % 3 == 0 ? 99.95 + round / 1e4 : 1 + random.nextDouble() * 90;
        write(
            journal,
            round % 5 == 4
                ? factory.tunnelHealth(node, 3, HealthChange.Level.DOWN, "a" + round, time)
                : factory.reported(node, 3, stages.get(random.nextInt(4)), time));
        assertThat(replay.current(now).at(now)).isEqualTo(trail.status(now));
        var past = minute(random.nextDouble() * 100);
        assertThat(replay.statusAt(past)).isEqualTo(trail.statusAt(past));
      }
      assertThat(replay.current(now)).isSameAs(replay.current(now.plusSeconds(1)));
    }
  }

  @Test
  void largeFabricShowsRecentReportsAtOnceAndLateReportsAtTheNextChecksum() throws Exception {
    try (var journal = open()) {
      var replay = new JdbcAuditStatusReader(journal.reads(), 100, 1);
      for (int node = 0; node < 3; node++) {
        write(journal, factory.declared(node, "n" + node, "site", 0));
      }
      var now = minute(100);
      assertThat(replay.current(now).tunnels()).isEmpty();

      write(journal, factory.reported(0, 1, TunnelStage.LOST, 50));
      write(journal, factory.reported(0, 2, TunnelStage.LOST, 99.9));

      assertThat(replay.current(now.plusSeconds(1)).tunnels()).hasSize(1);
      assertThat(replay.current(now.plusSeconds(10)).tunnels()).hasSize(2);
    }
  }

  @Test
  void countsChangesAndFindsTheNearestChange() throws Exception {
    try (var journal = open()) {
      var replay = new JdbcAuditStatusReader(journal.reads());
      write(journal, factory.reported(1, 2, TunnelStage.ESTABLISHED, 1));
      write(journal, factory.reported(1, 2, TunnelStage.LOST, 12));
      write(journal, factory.tunnelHealth(2, 1, HealthChange.Level.DOWN, "no reply", 13));

      assertThat(replay.activity(minute(0), 600_000, 3))
          .containsExactly(
              new AuditStatusReader.ChangesPerPeriod(1, 0),
              new AuditStatusReader.ChangesPerPeriod(2, 2),
              new AuditStatusReader.ChangesPerPeriod(0, 0));
      assertThat(replay.changeBefore(minute(12))).isEqualTo(minute(1));
      assertThat(replay.changeAfter(minute(1))).isEqualTo(minute(12));
      assertThat(replay.changeBefore(minute(1))).isNull();
    }
  }

  @Test
  void answersForAnEmptyLogAndForTheExtremeTimesOfARequest() throws Exception {
    var latest = Instant.parse("9999-12-31T23:59:59Z");
    try (var journal = open()) {
      var replay = new JdbcAuditStatusReader(journal.reads());
      assertThat(replay.current(minute(1)).hasNothing()).isTrue();
      assertThat(replay.changeAfter(Instant.EPOCH)).isNull();
      write(journal, factory.declared(1, "edge1", "", 0));

      assertThat(replay.current(minute(2)).nodes()).hasSize(1);
      assertThat(replay.statusAt(Instant.EPOCH).hasNothing()).isTrue();
      assertThat(replay.statusAt(latest).nodes()).hasSize(1);
      assertThat(replay.activity(Instant.EPOCH, latest.toEpochMilli() + 1, 1))
          .singleElement()
          .matches(activity -> activity.events() > 0);
      assertThat(replay.activity(latest, 1, 1_000))
          .containsOnly(new AuditStatusReader.ChangesPerPeriod(0, 0));
    }
  }

  @Test
  void doesNotCountAFailureThatAReportedCauseImitates() throws Exception {
    try (var journal = open()) {
      var cause = "\"health\":\"lost\" '; --";
      write(journal, factory.tunnelHealth(1, 2, HealthChange.Level.UNKNOWN, cause, 1));

      assertThat(new JdbcAuditStatusReader(journal.reads()).activity(minute(0), 600_000, 1))
          .containsExactly(new AuditStatusReader.ChangesPerPeriod(1, 0));
    }
  }

  @Test
  void rejectsStateThatDoesNotFitIntoTheHeap() throws Exception {
    try (var journal = open()) {
      write(journal, factory.declared(1, "edge1", "", 0));
      write(journal, factory.declared(2, "edge2", "", 0));

      assertThatThrownBy(() -> new JdbcAuditStatusReader(journal.reads(), 1, 1).current(minute(1)))
          .isInstanceOf(AuditUnavailableException.class)
          .hasMessageContaining("more memory");
    }
  }

  private JournalDatabase open() throws IOException, JournalException {
    return JournalDatabase.open(settings(directory), TestJournals.singleNode("c1"));
  }

  private static Instant minute(double minute) {
    return AuditEventFactory.minute(minute);
  }

  private static void write(JournalDatabase journal, AuditEvent event) throws SQLException {
    try (var connection = journal.reads().getConnection()) {
      new JdbcAuditRecorder(connection).record(List.of(event));
    }
  }
}
