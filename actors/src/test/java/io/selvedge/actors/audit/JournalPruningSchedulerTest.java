// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Problem;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the schedule. The manual scheduler runs each pass on the test's thread. */
class JournalPruningSchedulerTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ManualTime.config()
              .withFallback(ConfigFactory.parseString("akka.actor.provider = local")));
  private final AtomicInteger passes = new AtomicInteger();
  private JournalDatabase journal;

  @BeforeEach
  void open(@TempDir Path directory) throws Exception {
    journal = JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("c1"));
  }

  @AfterEach
  void close() throws Exception {
    kit.shutdownTestKit();
    journal.close();
  }

  @Test
  void runsPeriodicallyAndReportsAFailureUntilARetrySucceeds() throws Exception {
    var problems = new ConcurrentHashMap<String, Problem>();
    FailureReporter.publishTo((code, problem) -> problems.compute(code, (_, _) -> problem));
    start(new AuditRetention(Duration.ofDays(400)));
    assertNextPassAfter(Duration.ofHours(1));
    assertThat(problems.values()).isEmpty();

    execute("ALTER TABLE snapshot RENAME TO hidden");
    assertNextPassAfter(Duration.ofHours(6));
    assertThat(problems.values())
        .singleElement()
        .asString()
        .contains("failed to delete expired events", "check the database")
        .hasLineCount(1);
    assertThat(problems.values())
        .flatMap(Problem::details)
        .anyMatch(line -> line.contains("snapshot"));

    execute("ALTER TABLE hidden RENAME TO snapshot");
    assertNextPassAfter(Duration.ofHours(1));
    assertThat(problems.values()).isEmpty();
    assertNextPassAfter(Duration.ofHours(6));
  }

  @Test
  void neverRunsIfAllEventsAreRetained() {
    start(new AuditRetention(Duration.ZERO));
    ManualTime.get(kit.system()).timePasses(Duration.ofDays(2));
    assertThat(passes).hasValue(0);
  }

  private void start(AuditRetention retention) {
    var pruning =
        new JournalPruningScheduler(
            journal, retention, () -> Instant.ofEpochSecond(passes.incrementAndGet()));
    pruning.startOn(kit.system());
  }

  private void assertNextPassAfter(Duration delay) {
    int before = passes.get();
    var time = ManualTime.get(kit.system());
    time.timePasses(delay.minusMinutes(1));
    assertThat(passes).hasValue(before);
    time.timePasses(Duration.ofMinutes(1));
    assertThat(passes).hasValue(before + 1);
  }

  private void execute(String sql) throws SQLException {
    try (var connection = journal.reads().getConnection()) {
      JdbcStatements.update(connection, sql);
    }
  }
}
