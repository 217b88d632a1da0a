// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.backup.BackupHead;
import io.selvedge.actors.backup.BackupWriter;
import io.selvedge.actors.backup.Rows;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Exports the authority's journal to a backup, and imports a backup into an empty H2 or PostgreSQL journal. All methods block.
 */
public final class JournalRows {
    /**
     * The tables that must be empty before an import. Otherwise the audit projections would skip the imported events.
     */
    private static final List<String> TABLES =
            List.of(
                    "event_journal",
                    "snapshot",
                    "akka_projection_offset_store",
                    "history",
                    "standing",
                    "entity_name");

    private JournalRows() {}

    /**
     * Writes a consistent backup of a journal without interrupting the nodes that use it.
     *
     * @param head the header to write to the backup
     * @param out the destination, which is not closed; the backup is valid only if its final checksum line was written
     */
    public static void export(JournalSettings settings, BackupHead head, OutputStream out)
            throws JournalException, IOException {
        if (settings instanceof JournalSettings.H2 file) {
            if (Files.notExists(file.folder().resolve("journal.mv.db"))) {
                throw absent(settings);
            }
            if (ExportSocket.copy(file, request(head), out)) {
                return;
            }
        }
        var connector = JournalDataSource.of(settings);
        try (var connection = connector.connect()) {
            requireTables(connection, settings);
            var writer = new BackupWriter(out, head);
            write(connection, connector.dialect(), writer);
            writer.finish();
        } catch (SQLException failed) {
            throw DatabaseFaults.explain(settings, failed);
        }
    }

    /**
     * Imports rows into an empty journal in one transaction, and returns the number of rows.
     *
     * @param claim identifies the single node that locks the journal during the import
     */
    public static long fill(JournalSettings settings, JournalModeCheck claim, Rows rows)
            throws JournalException, IOException {
        try (var journal = Journal.open(settings, claim);
                var connection = journal.reads().getConnection()) {
            connection.setAutoCommit(false);
            requireEmpty(connection, settings);
            try (var store =
                    new JournalImporter(connection, JournalDataSource.of(settings).dialect())) {
                long put = store.put(rows);
                connection.commit();
                return put;
            } finally {
                connection.rollback();
            }
        } catch (SQLException failed) {
            throw DatabaseFaults.explain(settings, failed);
        }
    }

    /**
     * Writes all rows of the journal to a backup, from one consistent database snapshot.
     */
    static void write(Connection connection, JournalDataSource.Dialect dialect, BackupWriter writer)
            throws SQLException, IOException {
        connection.setAutoCommit(false);
        connection.setTransactionIsolation(dialect.snapshotIsolation);
        connection.setReadOnly(true);
        var rows = new JournalExporter(connection);
        try {
            for (var row = rows.next(); row != null; row = rows.next()) {
                writer.write(row);
            }
        } finally {
            connection.rollback();
        }
    }

    private static String request(BackupHead head) throws IOException {
        var line = new ByteArrayOutputStream();
        var _ = new BackupWriter(line, head);
        return line.toString(StandardCharsets.UTF_8);
    }

    private static void requireEmpty(Connection connection, JournalSettings settings)
            throws SQLException, JournalException {
        for (var table : TABLES) {
            var sql = "SELECT count(*) FROM " + table;
            long count = Sql.query(connection, sql, row -> row.getLong(1)).getFirst();
            if (count > 0) {
                throw new JournalException(
                        ("%s: %s is not empty (%d rows in table %s): specify an" + " empty database, or move the existing journal away")
                                .formatted(JournalSettings.FIELD, settings, count, table));
            }
        }
    }

    private static void requireTables(Connection connection, JournalSettings settings)
            throws SQLException, JournalException {
        try (var tables =
                connection
                        .getMetaData()
                        .getTables(null, connection.getSchema(), "event_journal", null)) {
            if (!tables.next()) {
                throw absent(settings);
            }
        }
    }

    private static JournalException absent(JournalSettings settings) {
        return new JournalException(
                ("%s: %s does not contain a journal: specify the database that the" + " authority uses")
                        .formatted(JournalSettings.FIELD, settings));
    }
}
