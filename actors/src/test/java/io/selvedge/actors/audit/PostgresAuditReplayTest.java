// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("postgres")
@SharesFixture("postgres")
class PostgresAuditReplayTest extends AuditStatusReaderContract {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @Override
  JournalSettings settings(Path directory) throws IOException {
    return TestJournals.server(POSTGRES.newDatabase(), directory);
  }
}
