// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.backup.BackupHeader;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.actors.backup.BackupWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Exports the authority's journal to a backup, and imports a backup into an empty H2 or PostgreSQL
 * journal. All methods block.
 */
public final class JournalBackups {
  /**
   * The tables that must be empty before a backup is imported. For example, leftover projection
   * offsets would make the audit projections treat the imported events as already processed.
   */
  private static final List<String> TABLES =
      List.of(
          "event_journal",
          "snapshot",
          "akka_projection_offset_store",
          "history",
          "audit_fact",
          "entity_name");

  private JournalBackups() {}

  /**
   * Writes a consistent backup of a journal without interrupting the nodes that use it.
   *
   * @param header the header to write to the backup
   * @param out the destination, which is not closed; the backup is valid only if its final checksum
   *     line was written
   */
  public static void export(JournalSettings settings, BackupHeader header, OutputStream out)
      throws JournalException, IOException {
    if (settings instanceof JournalSettings.H2 file) {
      if (Files.notExists(file.directory().resolve("journal.mv.db"))) {
        throw noJournal(settings);
      }
      if (JournalBackupSocketServer.copy(file, request(header), out)) {
        return;
      }
    }
    var dataSource = JournalDataSource.of(settings);
    try (var connection = dataSource.connect()) {
      requireTables(connection, settings);
      JournalSchema.validate(dataSource);
      var writer = new BackupWriter(out, header);
      write(connection, dataSource.dialect(), writer);
      writer.finish();
    } catch (SQLException failed) {
      throw DatabaseErrors.explain(settings, failed);
    }
  }

  /**
   * Imports rows into an empty journal in one transaction, and returns the number of rows.
   *
   * @param mode identifies the single node that locks the journal during the import
   */
  public static long restore(
      JournalSettings settings, CloudNodeCountCheck mode, BackupRowSource rows)
      throws JournalException, IOException {
    try (var journal = JournalDatabase.open(settings, mode);
        var connection = journal.reads().getConnection()) {
      connection.setAutoCommit(false);
      requireEmpty(connection, settings);
      try (var importer =
          new JournalImporter(connection, JournalDataSource.of(settings).dialect())) {
        long rowCount = importer.put(rows);
        connection.commit();
        return rowCount;
      } finally {
        connection.rollback();
      }
    } catch (SQLException failed) {
      throw DatabaseErrors.explain(settings, failed);
    }
  }

  /** Copies a journal that no node uses into an empty one, in one transaction. */
  public static void copy(JournalSettings from, JournalSettings to, CloudNodeCountCheck mode)
      throws JournalException, IOException {
    try (var connection = JournalDataSource.of(from).connect()) {
      connection.setAutoCommit(false);
      var _ = restore(to, mode, new JournalExporter(connection));
    } catch (SQLException failed) {
      throw DatabaseErrors.explain(from, failed);
    }
  }

  /** Writes all rows of the journal to a backup, from one consistent database snapshot. */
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

  private static String request(BackupHeader header) throws IOException {
    var line = new ByteArrayOutputStream();
    var _ = new BackupWriter(line, header);
    return line.toString(StandardCharsets.UTF_8);
  }

  private static void requireEmpty(Connection connection, JournalSettings settings)
      throws SQLException, JournalException {
    for (var table : TABLES) {
      var sql = "SELECT count(*) FROM " + table;
      long count = JdbcStatements.query(connection, sql, row -> row.getLong(1)).getFirst();
      if (count > 0) {
        throw new JournalException(
            ("%s: %s is not empty (%d rows in table %s): specify an"
                    + " empty database, or move the existing journal away")
                .formatted(JournalSettings.FIELD, settings, count, table));
      }
    }
  }

  private static void requireTables(Connection connection, JournalSettings settings)
      throws SQLException, JournalException {
    try (var tables =
        connection.getMetaData().getTables(null, connection.getSchema(), "event_journal", null)) {
      if (!tables.next()) {
        throw noJournal(settings);
      }
    }
  }

  private static JournalException noJournal(JournalSettings settings) {
    return new JournalException(
        "%s: %s does not contain a journal: specify the database that the authority uses"
            .formatted(JournalSettings.FIELD, settings));
  }
}
