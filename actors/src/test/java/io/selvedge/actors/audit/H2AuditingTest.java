// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import java.nio.file.Path;
import java.sql.SQLException;

class H2AuditingTest extends AuditProjectionsContract {
    @Override
    JournalSettings settings(Path folder) {
        return TestJournals.file(folder);
    }

    /**
     * Whatever a session does is given up, and rolled back. To end the session itself from another
     * thread is not safe in H2, and happens to nobody whose database lies in his own process.
     */
    @Override
    void killConnections() throws SQLException {
        execute(
                "SELECT CANCEL_SESSION(SESSION_ID) FROM INFORMATION_SCHEMA.SESSIONS"
                        + " WHERE SESSION_ID <> SESSION_ID()");
    }
}
