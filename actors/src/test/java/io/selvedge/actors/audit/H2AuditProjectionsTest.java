// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;

@Tag("integration")
class H2AuditProjectionsTest extends AuditProjectionsContract {
  @Override
  JournalSettings settings(Path directory) {
    return TestJournals.file(directory);
  }

  /**
   * Cancels and rolls back the current statement of every other session. The sessions stay open,
   * because closing an H2 session from another thread is unsafe and does not happen to an embedded
   * database.
   */
  @Override
  void killConnections() throws SQLException {
    execute(
        "SELECT CANCEL_SESSION(SESSION_ID) FROM INFORMATION_SCHEMA.SESSIONS"
            + " WHERE SESSION_ID <> SESSION_ID()");
  }
}
