// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.SQLException;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.CoreErrorCode;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.exception.FlywayValidateException;

/**
 * Creates and migrates the journal's tables with the Flyway scripts in this package, such as {@code h2/V1__*.sql} and the equivalent {@code postgresql/V1__*.sql}. A released script must never change, and later scripts must not drop tables or columns, so that old and new releases can run at the same time.
 */
final class Schema {
    private Schema() {}

    /**
     * Migrates the journal's tables to this release's schema. If several nodes start concurrently, only one runs the migration.
     */
    static void migrate(JournalDataSource connector) throws JournalException {
        try {
            Flyway.configure(Schema.class.getClassLoader())
                    .dataSource(connector.url(), connector.user(), connector.password())
                    .locations(connector.dialect().migrations)
                    .table("schema_history")
                    .load()
                    .migrate();
        } catch (FlywayValidateException unlike) {
            throw new JournalException(
                    ("%s: the schema of %s does not match this release: run the" + " release that created the tables (%s)")
                            .formatted(JournalSettings.FIELD, connector, oneLine(unlike)),
                    unlike);
        } catch (FlywayException failed) {
            throw explain(connector, failed);
        }
    }

    private static JournalException explain(JournalDataSource connector, FlywayException failed) {
        for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException refused) {
                return DatabaseFaults.explain(connector.settings(), refused);
            }
        }
        return new JournalException(
                failed.getErrorCode() == CoreErrorCode.NON_EMPTY_SCHEMA_WITHOUT_SCHEMA_HISTORY_TABLE
                        ? ("%s: %s already contains unrelated tables: use an empty" + " database for the journal")
                                .formatted(JournalSettings.FIELD, connector)
                        : "%s: failed to create the journal tables in %s: %s"
                                .formatted(JournalSettings.FIELD, connector, oneLine(failed)),
                failed);
    }

    private static String oneLine(FlywayException failed) {
        return String.valueOf(failed.getMessage()).strip().replaceAll("\\s*\\n\\s*", "; ");
    }
}
