// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.HealthChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the audit trail contract against the SQL tables of H2 or PostgreSQL. */
abstract class JdbcAuditTrailContract extends AuditTrailContract {
    @TempDir private Path directory;
    private Journal journal;

    abstract JournalSettings settings(Path directory) throws IOException;

    @BeforeEach
    void open() throws Exception {
        journal = Journal.open(settings(directory), TestJournals.singleNode("c1"));
    }

    @AfterEach
    void close() throws Exception {
        journal.close();
    }

    @Override
    AuditTrail trail() {
        return new JdbcAuditTrail(journal.reads());
    }

    @Override
    void record(List<AuditEvent> events) throws Exception {
        try (var connection = journal.reads().getConnection()) {
            connection.setAutoCommit(false);
            new JdbcAuditRecorder(connection).record(events);
            connection.commit();
        }
    }

    @Test
    void changesHealthVersionOnlyWithHealth() throws Exception {
        var trail = (JdbcAuditTrail) trail();
        long before = trail.healthVersion();
        record(factory.sampleHour());
        assertThat(trail.healthVersion()).isEqualTo(before);
        record(List.of(factory.tunnelHealth(1, 2, HealthChange.Level.DOWN, "no reply", 11)));
        assertThat(trail.healthVersion()).isNotEqualTo(before);
    }
}
