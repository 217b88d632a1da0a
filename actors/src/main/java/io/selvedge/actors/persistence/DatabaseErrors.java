// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.persistence.JournalSettings.H2;
import io.selvedge.actors.persistence.JournalSettings.PostgreSql;
import java.sql.SQLException;
import java.util.Set;

/**
 * Translates SQL exceptions into error messages that explain how to fix the journal's
 * configuration.
 */
final class DatabaseErrors {
  private static final int H2_IN_USE = 90020;
  private static final int H2_CORRUPT = 90030;

  /**
   * The H2 error codes for a closed database, a database that was shut down, and the failed write
   * that closes a database.
   */
  private static final Set<Integer> H2_CLOSED = Set.of(90098, 90121, 90028);

  private DatabaseErrors() {}

  static JournalException explain(JournalSettings settings, SQLException failed) {
    var message =
        switch (settings) {
          case H2 file -> h2Message(file, failed);
          case PostgreSql server -> postgresMessage(server, failed);
        };
    boolean inUse = settings instanceof H2 && failed.getErrorCode() == H2_IN_USE;
    return new JournalException(JournalSettings.FIELD + ": " + message, failed, inUse);
  }

  /** Returns whether an exception means that H2 has closed its database file. */
  static boolean isClosed(SQLException failed) {
    return H2_CLOSED.contains(failed.getErrorCode());
  }

  private static String h2Message(H2 file, SQLException failed) {
    return switch (failed.getErrorCode()) {
      case H2_IN_USE ->
          ("%s is in use by another process, and an H2 file supports only"
                  + " one cloud node: stop that process, or use PostgreSQL to share"
                  + " the journal among three or more cloud nodes")
              .formatted(file);
      case H2_CORRUPT ->
          "%s is corrupt: restore it from a backup (%s)".formatted(file, failed.getMessage());
      default -> "cannot open %s: %s".formatted(file, failed.getMessage());
    };
  }

  private static String postgresMessage(PostgreSql server, SQLException failed) {
    var state = failed.getSQLState() == null ? "" : failed.getSQLState();
    return switch (state) {
      case "28P01", "28000" ->
          ("%s rejected the login of user '%s': correct the user parameter"
                  + " in the URL, or the password in the file specified by %s")
              .formatted(server, server.user(), JournalSettings.PASSWORD_FIELD);
      case "08004" ->
          "%s rejected the connection (%s): store the password in a file and set %s to its path"
              .formatted(server, failed.getMessage(), JournalSettings.PASSWORD_FIELD);
      case "3D000" ->
          ("%s has no database '%s': create it (createdb -O %s %s), or"
                  + " specify a different database in the URL")
              .formatted(server, server.database(), server.user(), server.database());
      case "42501" ->
          ("user '%s' is not permitted to create tables in %s: make the user the owner of the"
                  + " database, or run GRANT CREATE ON SCHEMA for the user")
              .formatted(server.user(), server);
      case "08001", "08006", "57P03" ->
          "cannot connect to %s (%s): correct the host and port in the URL or the CA certificate, or start the server"
              .formatted(server, failed.getMessage());
      default -> "cannot use %s: %s".formatted(server, failed.getMessage());
    };
  }
}
