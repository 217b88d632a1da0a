// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.sharding.CloudNodeLocation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** Controls a {@link CloudMain} child process, which the test can kill, freeze and restart. */
final class CloudProcess implements AutoCloseable {
  private static final CloudProcessMessage.State INITIAL_STATE =
      new CloudProcessMessage.State(new TreeSet<>(), false);

  /** The directory for the standard error output of the processes. */
  private static final Path LOG_DIRECTORY = Path.of("target", "failover");

  private final CloudNodeLocation location;
  private final String journal;
  private final Path password;
  private final FailoverLedger ledger;
  private Process process;
  private volatile CloudProcessMessage.State state = INITIAL_STATE;

  CloudProcess(CloudNodeLocation location, String journal, Path password, FailoverLedger ledger)
      throws IOException {
    this.location = location;
    this.journal = journal;
    this.password = password;
    this.ledger = ledger;
    this.process = fork();
  }

  String name() {
    return location.address().toString();
  }

  /** Returns the members that were Up and reachable in this node's latest state message. */
  SortedSet<String> up() {
    return state.up();
  }

  boolean hostsFabricEntity() {
    return state.owner();
  }

  /** Kills the process and removes the reply times of its clients from the ledger. */
  void kill() {
    process.destroyForcibly().onExit().join();
    ledger.processExited(name());
  }

  /** Starts the process again after a kill, and starts its load clients. */
  void restart() throws IOException {
    process = fork();
    send(CloudMain.ControlCommand.START_LOAD);
  }

  void freeze() throws IOException {
    signal("STOP");
  }

  void thaw() throws IOException {
    signal("CONT");
  }

  void send(CloudMain.ControlCommand controlCommand) throws IOException {
    var line = (controlCommand + "\n").getBytes(StandardCharsets.UTF_8);
    process.getOutputStream().write(line);
    process.getOutputStream().flush();
  }

  @Override
  public void close() {
    kill();
  }

  private Process fork() throws IOException {
    state = INITIAL_STATE;
    var directory = password.resolveSibling(name());
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx192m",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                System.getProperty("java.class.path"),
                CloudMain.class.getName(),
                directory.toString(),
                name(),
                Integer.toString(location.port()),
                journal,
                password.toString()));
    location.all().forEach(address -> command.add(address.toString()));
    var log = Files.createDirectories(LOG_DIRECTORY).resolve(name() + ".log");
    var started =
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    Thread.ofVirtual().name("output of " + name()).start(() -> readOutput(started));
    return started;
  }

  private void readOutput(Process child) {
    try (var output = child.inputReader(StandardCharsets.UTF_8)) {
      for (var line = output.readLine(); line != null; line = output.readLine()) {
        CloudProcessMessage.parse(line).ifPresent(this::receive);
      }
    } catch (IOException killed) {
      // The output ends when the process is killed.
    }
  }

  private void receive(CloudProcessMessage message) {
    if (message instanceof CloudProcessMessage.State now) {
      state = now;
    } else {
      ledger.add(name(), message);
    }
  }

  private void signal(String name) throws IOException {
    var pid = Long.toString(process.pid());
    try {
      int status = new ProcessBuilder("kill", "-" + name, pid).inheritIO().start().waitFor();
      if (status != 0) {
        throw new IOException("kill -" + name + " " + pid + " exited with status " + status);
      }
    } catch (InterruptedException interrupted) {
      throw new UncheckedIOException(new IOException(interrupted));
    }
  }
}
