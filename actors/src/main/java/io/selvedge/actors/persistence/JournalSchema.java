// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.SQLException;
import java.util.function.Consumer;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.CoreErrorCode;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.exception.FlywayValidateException;

/**
 * Creates and migrates the journal's tables with the Flyway scripts in this package, such as {@code
 * h2/V1__*.sql} and the equivalent {@code postgresql/V1__*.sql}.
 */
final class JournalSchema {
  private JournalSchema() {}

  /**
   * Migrates the journal's tables to this build's schema. If several nodes start concurrently, only
   * one runs the migration.
   */
  static void migrate(JournalDataSource dataSource) throws JournalException {
    run(dataSource, Flyway::migrate);
  }

  /** Checks that the journal's tables have this build's schema, without changing them. */
  static void validate(JournalDataSource dataSource) throws JournalException {
    run(dataSource, Flyway::validate);
  }

  private static void run(JournalDataSource dataSource, Consumer<Flyway> action)
      throws JournalException {
    try {
      action.accept(
          Flyway.configure(JournalSchema.class.getClassLoader())
              .dataSource(dataSource.url(), dataSource.user(), dataSource.password())
              .locations(dataSource.dialect().migrations)
              .table("schema_history")
              .load());
    } catch (FlywayValidateException mismatch) {
      throw new JournalException(
          "%s: %s has a schema that this build cannot use: run the build that created it, or restore a backup into an empty database (%s)"
              .formatted(JournalSettings.FIELD, dataSource, oneLine(mismatch)),
          mismatch);
    } catch (FlywayException failed) {
      throw explain(dataSource, failed);
    }
  }

  private static JournalException explain(JournalDataSource dataSource, FlywayException failed) {
    for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
      if (cause instanceof SQLException sqlFailure) {
        return DatabaseErrors.explain(dataSource.settings(), sqlFailure);
      }
    }
    return new JournalException(
        failed.getErrorCode() == CoreErrorCode.NON_EMPTY_SCHEMA_WITHOUT_SCHEMA_HISTORY_TABLE
            ? "%s: %s already contains unrelated tables: use an empty database for the journal"
                .formatted(JournalSettings.FIELD, dataSource)
            : "%s: failed to create the journal tables in %s: %s"
                .formatted(JournalSettings.FIELD, dataSource, oneLine(failed)),
        failed);
  }

  private static String oneLine(FlywayException failed) {
    return String.valueOf(failed.getMessage()).strip().replaceAll("\\s*\\n\\s*", "; ");
  }
}
