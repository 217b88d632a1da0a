// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.postgres.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.TreeSet;

/** Creates journal settings and {@link CloudNodeCountCheck} values for tests. */
public final class TestJournals {
  private TestJournals() {}

  public static JournalSettings file(Path directory) {
    return JournalSettings.parse("h2:" + directory.resolve("journal"), "", directory);
  }

  public static JournalSettings server(TestDatabase database, Path directory) throws IOException {
    var password = Files.writeString(directory.resolve("password"), database.password() + "\n");
    Files.setPosixFilePermissions(password, PosixFilePermissions.fromString("rw-------"));
    return JournalSettings.parse(database.url(), password.toString(), directory);
  }

  public static CloudNodeCountCheck singleNode(String node) {
    return of(node, Set.of(node));
  }

  public static CloudNodeCountCheck of(String node, Set<String> cloudNodes) {
    return new CloudNodeCountCheck("fabric-1", node, new TreeSet<>(cloudNodes));
  }
}
