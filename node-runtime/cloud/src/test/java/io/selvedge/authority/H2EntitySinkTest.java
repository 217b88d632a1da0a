// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.persistence.JournalSettings;
import java.nio.file.Path;

class H2EntitySinkTest extends JournalingReportSinkContract {
  @Override
  JournalSettings settings(Path directory) {
    return JournalSettings.parse("h2", "", directory);
  }
}
