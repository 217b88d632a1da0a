// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class H2JournalRetentionTest extends JournalRetentionContract {
  @Override
  JournalSettings settings(Path directory) {
    return TestJournals.file(directory);
  }
}
