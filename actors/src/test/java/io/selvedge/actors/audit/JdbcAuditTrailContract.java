// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.Sql;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.HealthChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the audit trail contract against the SQL tables of H2 or PostgreSQL. */
abstract class JdbcAuditTrailContract extends AuditTrailContract {
    @TempDir private static Path directory;

    /** The journal of all tests of a class, because migrating a schema takes longer than a test. */
    private static @Nullable Journal journal;

    abstract JournalSettings settings(Path directory) throws IOException;

    @BeforeEach
    void clearTables() throws Exception {
        if (journal == null) {
            journal = Journal.open(settings(directory), TestJournals.singleNode("c1"));
        }
        try (var connection = database().getConnection()) {
            for (var table : List.of("audit_fact", "history", "entity_name")) {
                Sql.update(connection, "DELETE FROM " + table);
            }
        }
    }

    @AfterAll
    static void close() throws Exception {
        try (var _ = journal) {
            journal = null;
        }
    }

    private static DataSource database() {
        return Objects.requireNonNull(journal).reads();
    }

    @Override
    AuditTrail trail() {
        return new JdbcAuditTrail(database());
    }

    @Override
    void record(List<AuditEvent> events) throws Exception {
        try (var connection = database().getConnection()) {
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
