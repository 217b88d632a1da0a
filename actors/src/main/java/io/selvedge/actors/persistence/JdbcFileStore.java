// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files of an authority directory in PostgreSQL. Only the node that last called {@link #claim}
 * can change them. Thread-safe; a method fails within about ten seconds if the server is
 * unreachable.
 */
public final class JdbcFileStore {
  private static final int TIMEOUT_MILLIS = 8_000;
  private static final String WRITE =
      """
      WITH owner AS (SELECT 1 FROM authority WHERE active = ? FOR UPDATE),
        old AS (DELETE FROM authority_file WHERE path = ? AND NOT ? AND EXISTS (TABLE owner)),
        new AS (INSERT INTO authority_file (path, appended, content) SELECT ?, ?, ? FROM owner WHERE ?)
      TABLE owner
      """;

  private final JournalSettings settings;
  private final String node;
  private @Nullable Connection connection;

  /** The content of a file, or of a part that is appended to it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Chunk(String path, boolean appended, byte[] content) {}

  private interface Work<T> {
    T run(Connection connection) throws SQLException, IOException;
  }

  public JdbcFileStore(JournalSettings settings, String node) {
    this.settings = settings;
    this.node = node;
  }

  /** Makes this node the only one that can write. */
  public void claim() throws IOException {
    var _ = query("UPDATE authority SET active = ? RETURNING 1", node);
  }

  public boolean isOwner() throws IOException {
    return query("SELECT 1 FROM authority WHERE active = ?", node);
  }

  /** Stores a chunk, or deletes its file. */
  public void write(Chunk chunk, boolean delete) throws IOException {
    var path = chunk.path();
    if (!query(
        WRITE, node, path, chunk.appended(), path, chunk.appended(), chunk.content(), !delete)) {
      throw new IOException(node + " is not the active authority node; try again");
    }
  }

  /** Returns all chunks in the order in which they were written. */
  public List<Chunk> read() throws IOException {
    return run(open ->
        JdbcStatements.query(
            open,
            "SELECT path, appended, content FROM authority_file ORDER BY ordering",
            row -> new Chunk(row.getString(1), row.getBoolean(2), row.getBytes(3))));
  }

  /** Replaces all files in one transaction, whichever node owns them. */
  public void replace(List<Chunk> files) throws IOException {
    var _ =
        run(open -> {
          open.setAutoCommit(false);
          JdbcStatements.update(open, "DELETE FROM authority_file");
          for (var file : files) {
            var sql = "INSERT INTO authority_file (path, appended, content) VALUES (?, FALSE, ?)";
            JdbcStatements.update(open, sql, file.path(), file.content());
          }
          open.setAutoCommit(true); // commits
          return true;
        });
  }

  /**
   * Checks that the database can store the journal of a fabric, and changes nothing.
   *
   * @param fabric empty to accept the journal of any fabric
   */
  public void check(String fabric) throws IOException {
    if (!query(
        "SELECT 1 WHERE has_schema_privilege(current_schema(), 'CREATE') AND NOT"
            + " pg_is_in_recovery()")) {
      throw new IOException(
          settings
              + " is read-only for this user: use the primary server, and the database's owner");
    }
    if (!fabric.isEmpty()
        && query("SELECT 1 FROM pg_tables WHERE schemaname = current_schema()")
        && (query("SELECT 1 WHERE to_regclass('authority_file') IS NULL")
            || query("SELECT 1 FROM authority WHERE fabric <> ?", fabric))) {
      throw new IOException(
          settings + " contains the tables of another fabric or program: use an empty database");
    }
  }

  private boolean query(String sql, Object... values) throws IOException {
    return !run(open -> JdbcStatements.query(open, sql, _ -> true, values)).isEmpty();
  }

  private synchronized <T> T run(Work<T> work) throws IOException {
    try {
      if (connection == null || !connection.isValid(2) || !connection.getAutoCommit()) {
        if (connection != null) {
          connection.close();
        }
        connection = JournalDataSource.of(settings).connect();
        connection.setNetworkTimeout(Runnable::run, TIMEOUT_MILLIS);
      }
      return work.run(connection);
    } catch (SQLException failed) {
      throw new IOException(DatabaseErrors.explain(settings, failed).inTermsOfSecret(), failed);
    } catch (JournalException failed) {
      throw new IOException(failed.inTermsOfSecret(), failed);
    }
  }
}
