// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.failure.FailureReporter;
import io.selvedge.membership.AkkaClusterComponent;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Akka cluster component that applies an {@link AuditRetention} to the journal periodically.
 */
public final class JournalPruningScheduler implements AkkaClusterComponent {
  private static final Logger LOG = LoggerFactory.getLogger(JournalPruningScheduler.class);
  private final FailureReporter failure =
      new FailureReporter(
          "audit-retention", "check the database, and wait up to an hour for the next attempt");

  /**
   * The delay after a failed pass, and of the first pass. A host that has just booted sets its
   * clock in the meantime.
   */
  private static final Duration SHORT_DELAY = Duration.ofHours(1);

  private static final Duration INTERVAL = Duration.ofHours(6);

  private final JournalDatabase journal;
  private final AuditRetention retention;
  private final InstantSource clock;
  private volatile Duration delay = SHORT_DELAY;

  public JournalPruningScheduler(
      JournalDatabase journal, AuditRetention retention, InstantSource clock) {
    this.journal = journal;
    this.retention = retention;
    this.clock = clock;
  }

  @Override
  public void startOn(ActorSystem<?> system) {
    if (!retention.retainsAll()) {
      schedule(system);
    }
  }

  private void schedule(ActorSystem<?> system) {
    var _ =
        system
            .scheduler()
            .scheduleOnce(
                delay,
                () -> {
                  try {
                    prune(system);
                  } finally {
                    schedule(system);
                  }
                },
                system.dispatchers().lookup(DispatcherSelector.blocking()));
  }

  void prune(ActorSystem<?> system) {
    try {
      var cutoff = clock.instant().minus(retention.period());
      var result =
          new JournalPruner(journal.reads(), AuditProjectionHandler.mapper(system)).prune(cutoff);
      if (result.deleted() > 0) {
        LOG.info(
            "deleted {} events that were received before {}, as {} specifies",
            result.deleted(),
            cutoff,
            AuditRetention.FIELD);
      }
      if (result.failed() > 0) {
        report("%d objects failed, such as %s".formatted(result.failed(), result.problem()));
      } else {
        failure.clear();
        delay = INTERVAL;
      }
    } catch (SQLException | RuntimeException failed) {
      report(failed.toString());
    }
  }

  private void report(String cause) {
    failure.persists("failed to delete expired events from the journal: " + cause, null);
    delay = SHORT_DELAY;
  }
}
