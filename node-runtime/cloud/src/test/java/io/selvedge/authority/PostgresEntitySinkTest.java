// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.postgres.PostgresExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("postgres")
class PostgresEntitySinkTest extends JournalingReportSinkContract {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @Override
  JournalSettings settings(Path directory) throws IOException {
    var database = POSTGRES.newDatabase();
    var password = Files.writeString(directory.resolve("password"), database.password() + "\n");
    Files.setPosixFilePermissions(password, PosixFilePermissions.fromString("rw-------"));
    return JournalSettings.parse(database.url(), password.toString(), directory);
  }
}
