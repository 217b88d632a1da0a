// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.postgres.TestPostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs a benchmark against both H2 and PostgreSQL, with commits that are flushed to disk. */
final class DatabaseBenchmarks {
  private DatabaseBenchmarks() {}

  /** A benchmark to run against one database. */
  interface Benchmark {
    void run(String database, JournalSettings settings) throws Exception;
  }

  interface Work {
    void run() throws Exception;
  }

  static void measure(Benchmark benchmark) throws Exception {
    var directory = Files.createTempDirectory("journal-rate");
    try (var server = TestPostgresServer.start(TestPostgresServer.Durability.FULL)) {
      benchmark.run("h2", TestJournals.file(directory));
      benchmark.run("postgresql", TestJournals.server(server.newDatabase(), directory));
    } finally {
      delete(directory);
    }
  }

  static double perSecond(int operations, Work work) throws Exception {
    long started = System.nanoTime();
    work.run();
    return operations / ((System.nanoTime() - started) / 1e9);
  }

  private static void delete(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      for (Path file : files.sorted((a, b) -> b.compareTo(a)).toList()) {
        Files.delete(file);
      }
    }
  }
}
