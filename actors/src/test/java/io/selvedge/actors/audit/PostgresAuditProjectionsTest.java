// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.postgres.TestDatabase;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("postgres")
@SharesFixture("postgres")
class PostgresAuditProjectionsTest extends AuditProjectionsContract {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  private TestDatabase database;

  @Override
  @BeforeEach
  void open() throws Exception {
    database = POSTGRES.newDatabase();
    super.open();
  }

  @Override
  JournalSettings settings(Path directory) throws IOException {
    return TestJournals.server(database, directory);
  }

  @Override
  void killConnections() throws SQLException {
    execute(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE"
            + " datname = current_database() AND pid <> pg_backend_pid()");
  }
}
