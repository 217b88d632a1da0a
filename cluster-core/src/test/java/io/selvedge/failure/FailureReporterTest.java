// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.Problem;
import io.selvedge.socket.ExceptionLoggingScheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FailureReporterTest {
  private static final Duration SHORT = Duration.ofMillis(100);
  private static final Duration LONG = Duration.ofHours(1);
  private final Map<String, Problem> shown = new ConcurrentHashMap<>();

  @BeforeEach
  void listen() {
    FailureReporter.publishTo((code, problem) -> shown.compute(code, (_, _) -> problem));
  }

  @Test
  void showsFailedAttemptsOnlyOnceTheyLast() throws InterruptedException {
    var reporter = new FailureReporter("disk", "free some space", SHORT, LONG);
    reporter.retrying("failed to write", new IOException("full"));
    Thread.sleep(SHORT);
    reporter.clear();
    reporter.retrying("failed to write", new IOException("full"));
    assertThat(shown).doesNotContainKey("disk");

    Thread.sleep(SHORT);
    reporter.retrying("failed to write", new IOException("full"));
    assertThat(shown)
        .containsEntry("disk", Problem.warning("failed to write: full", "free some space"));

    reporter.clear();
    assertThat(shown).doesNotContainKey("disk");
  }

  @Test
  void expiresOnlyTheFailuresThatWouldRecur() {
    new FailureReporter("port", "", LONG, SHORT).persists("in use", null);
    new FailureReporter("event", "", LONG, Duration.ofSeconds(1)).occurred("forged", null);
    assertThat(shown).containsKeys("port", "event");

    await().until(() -> !shown.containsKey("event"));
    assertThat(shown).containsKey("port");
  }

  @Test
  void showsOneProblemForReportersWithTheSameCode() {
    var database = new FailureReporter("shared", "");
    var reports = new FailureReporter("shared", "");
    database.occurred("no database", null);
    reports.occurred("no reports", null);
    database.occurred("no database", null);
    assertThat(shown)
        .containsEntry("shared", Problem.warning("no database").withDetails("no reports"));

    database.clear();
    assertThat(shown).containsEntry("shared", Problem.warning("no reports"));
  }

  @Test
  void showsExceptionOfBackgroundTask() {
    try (var scheduler = new ExceptionLoggingScheduler(Thread.ofVirtual().factory())) {
      scheduler.execute(() -> {
        throw new IllegalStateException("a bug");
      });
      await().until(() -> shown.containsKey("internal-error"));
    }
  }
}
