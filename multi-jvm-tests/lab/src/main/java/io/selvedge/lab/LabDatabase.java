// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A PostgreSQL server with TLS that runs next to a lab's API server, until the lab is removed. Its
 * user owns its databases, and is not a superuser.
 */
public record LabDatabase(Lab lab) {
  private static final String SCRIPT = "multi-jvm-tests/kubernetes/database";

  /**
   * Creates an empty database, and a Secret of the same name for it in the namespace {@code
   * selvedge}. The first call starts the server.
   */
  public void createWithSecret(String name) {
    var address = lab.host(lab.fabric().authority()).address().toString();
    if (Files.notExists(directory())) {
      run("create", address);
    }
    query("postgres", "CREATE DATABASE %s OWNER selvedge".formatted(name));
    lab.runKubectl(
        "--namespace=selvedge",
        "create",
        "secret",
        "generic",
        name,
        "--from-literal=uri=postgresql://%s:5432/%s".formatted(address, name),
        "--from-literal=username=selvedge",
        "--from-file=" + directory().resolve("password"),
        "--from-file=" + directory().resolve("ca.crt"));
  }

  /** Stops the server without a checkpoint, which breaks all connections. */
  public void crash() {
    run("crash");
  }

  /** Starts the server after {@link #crash}, and waits until it has recovered. */
  public void start() {
    run("start");
  }

  /** Runs SQL as the superuser, and returns the rows, with a {@code |} between the columns. */
  public List<String> query(String database, String sql) {
    return run("query", database, sql).lines().toList();
  }

  private Path directory() {
    return lab.files().resolve("database");
  }

  private String run(String action, String... arguments) {
    var script = LabKubernetes.checkout().resolve(SCRIPT).toAbsolutePath().toString();
    var command = new ArrayList<>(List.of(script, action, directory().toString()));
    command.addAll(List.of(arguments));
    return ProcessRunner.runOrThrow(lab.netns(lab.fabric().authority()).enter(command), "");
  }
}
