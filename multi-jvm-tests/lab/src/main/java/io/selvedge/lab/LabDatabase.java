// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.recovery.DatabaseMigration;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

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
    var uri = create(name);
    lab.runKubectl(
        "--namespace=selvedge",
        "create",
        "secret",
        "generic",
        name,
        "--from-literal=uri=" + uri,
        "--from-literal=username=selvedge",
        "--from-file=" + directory().resolve("password"),
        "--from-file=" + directory().resolve("ca.crt"));
  }

  /**
   * Moves the authority to a new database, and configures more nodes as authorities, as the chart
   * does for its pods. The lab must have an API server, and none of its nodes may have started.
   */
  public void shareAuthority(List<String> standbyNodes) throws IOException {
    var paths = lab.paths();
    var first = lab.fabric().authority();
    var uri = create("authority");
    Files.writeString(directory().resolve("uri"), uri);
    Files.writeString(directory().resolve("username"), "selvedge");
    var key = AuthorityDirectories.KEY_FILE;
    migrate(first);
    for (var node : standbyNodes) {
      SecretFile.createDirectories(paths.authority(node));
      Files.copy(paths.authority(first).resolve(key), paths.authority(node).resolve(key));
      migrate(node);
      LabNodeConfigWriter.write(paths, node, LabNodeConfigWriter.IntentMode.KUBERNETES);
      var _ = // The kubeconfig names the loopback address.
          lab.netns(node)
              .start(
                  paths.node(node).resolve("api-server.log"),
                  "socat",
                  "TCP4-LISTEN:%d,bind=127.0.0.1,fork,nodelay".formatted(LabKubernetes.PORT),
                  "TCP4:%s:%d,nodelay".formatted(lab.host(first).address(), LabKubernetes.PORT));
    }
    for (var connector : OfflineLabEnroller.intent(paths).fabric().connectors().keySet()) {
      Files.writeString(
          paths.config(connector), "selvedge.node.join-relay = on\n", StandardOpenOption.APPEND);
    }
  }

  private void migrate(String node) {
    var fabric = OfflineLabEnroller.intent(lab.paths()).fabric().cluster();
    var migration = new DatabaseMigration(lab.paths().authority(node), fabric, node);
    var failure = lab.netns(node).inside(() -> Objects.toString(migration.run(directory()), ""));
    if (!failure.isEmpty()) {
      throw new LabException("%s cannot use the database: %s".formatted(node, failure));
    }
  }

  /** Creates a database, and returns its URI. */
  private String create(String name) {
    var address = lab.host(lab.fabric().authority()).address().toString();
    if (Files.notExists(directory())) {
      run("create", address);
    }
    query("postgres", "CREATE DATABASE %s OWNER selvedge".formatted(name));
    return "postgresql://%s:5432/%s".formatted(address, name);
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
