// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.membership.ClusterComponent;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Akka cluster component that applies an {@link AuditRetention} to the journal periodically.
 */
public final class JournalPruning implements ClusterComponent {
    private static final Logger LOG = LoggerFactory.getLogger(JournalPruning.class);

    /** The delay of the first pass, during which a host that has just booted sets its clock. */
    private static final Duration FIRST_DELAY = Duration.ofHours(1);

    private static final Duration INTERVAL = Duration.ofHours(6);

    private final Journal journal;
    private final AuditRetention retention;
    private final InstantSource clock;

    public JournalPruning(Journal journal, AuditRetention retention, InstantSource clock) {
        this.journal = journal;
        this.retention = retention;
        this.clock = clock;
    }

    @Override
    public void startOn(ActorSystem<?> system) {
        if (!retention.retainsAll()) {
            var _ =
                    system.scheduler()
                            .scheduleWithFixedDelay(
                                    FIRST_DELAY,
                                    INTERVAL,
                                    () -> prune(system),
                                    system.dispatchers().lookup(DispatcherSelector.blocking()));
        }
    }

    void prune(ActorSystem<?> system) {
        var cutoff = clock.instant().minus(retention.period());
        try {
            var result =
                    new JournalPruner(journal.reads(), AuditHandler.mapper(system)).prune(cutoff);
            if (result.deleted() > 0) {
                LOG.info(
                        "deleted {} events that were received before {}, as {} specifies",
                        result.deleted(),
                        cutoff,
                        AuditRetention.FIELD);
            }
            if (result.failed() > 0) {
                warn("%d objects failed; %s".formatted(result.failed(), result.problem()));
            }
        } catch (SQLException | RuntimeException failed) {
            warn(failed.toString());
        }
    }

    private static void warn(String cause) {
        LOG.warn(
                "failed to delete expired events from the journal ({}): check the database; the"
                        + " next attempt is in {} hours",
                cause,
                INTERVAL.toHours());
    }
}
