// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.function.Consumer;

/** Starts, kills and restarts a {@link CloudNodeMain} process. */
final class CloudNodeProcess implements AutoCloseable {
  /** The directory for the logs of the nodes. */
  private static final Path LOGS = Path.of("target", "authority-scale");

  private final Path home;
  private final Properties settings;
  private final Consumer<SignedRecord> recordListener;
  private Process process;
  private volatile int up;
  private volatile boolean hostsFabricEntity;

  /**
   * Starts the process.
   *
   * @param home the directory with the node's TLS stores and the authority key
   * @param recordListener receives each record that the node publishes
   */
  CloudNodeProcess(Path home, Properties settings, Consumer<SignedRecord> recordListener)
      throws IOException {
    this.home = home;
    this.settings = settings;
    this.recordListener = recordListener;
    this.process = fork();
  }

  /** Returns the number of cloud nodes that this node sees as Up and reachable. */
  int up() {
    return up;
  }

  boolean hostsFabricEntity() {
    return hostsFabricEntity;
  }

  /** Returns the CPU time that the current process has used. */
  Duration cpuTime() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  void kill() {
    process.destroyForcibly().onExit().join();
    up = 0;
    hostsFabricEntity = false;
  }

  /**
   * Restarts the process.
   *
   * @param manifestsRoot the parent of the manifest and registration directories, or empty if this
   *     node reads no manifests
   * @param storedRecords the records that the node starts with
   */
  void restart(String manifestsRoot, Collection<SignedRecord> storedRecords) throws IOException {
    settings.setProperty("fed", manifestsRoot);
    Files.write(
        home.resolve(CloudNodeMain.RECORDS_FILE),
        storedRecords.stream().map(record -> record.bytes().hex()).toList());
    process = fork();
  }

  @Override
  public void close() {
    kill();
  }

  private Process fork() throws IOException {
    try (BufferedWriter writer = Files.newBufferedWriter(home.resolve(CloudNodeMain.SETTINGS))) {
      settings.store(writer, null);
    }
    var log = Files.createDirectories(LOGS).resolve(settings.getProperty("address") + ".log");
    var builder =
        new ProcessBuilder(
                List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-Xmx512m",
                    "--sun-misc-unsafe-memory-access=allow",
                    "-cp",
                    System.getProperty("java.class.path"),
                    CloudNodeMain.class.getName(),
                    home.toString()))
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().put("KUBERNETES_SERVICE_HOST", "127.0.0.1");
    builder.environment().put("KUBERNETES_SERVICE_PORT", settings.getProperty("kubernetes-port"));
    var started = builder.start();
    Thread.ofVirtual()
        .name("output of " + home.getFileName())
        .start(() -> readOutput(started, log));
    return started;
  }

  private void readOutput(Process source, Path log) {
    try (var output = source.inputReader(StandardCharsets.UTF_8);
        var logWriter =
            Files.newBufferedWriter(
                log,
                java.nio.file.StandardOpenOption.CREATE,
                java.nio.file.StandardOpenOption.APPEND)) {
      for (var line = output.readLine(); line != null; line = output.readLine()) {
        if (line.startsWith(CloudNodeMain.RECORD)) {
          recordListener.accept(record(line));
        } else if (line.startsWith(CloudNodeMain.STATE)) {
          receive(source, line.split(" "));
        } else {
          logWriter.write(line + "\n");
          logWriter.flush();
        }
      }
    } catch (IOException | MalformedRecordException truncated) {
      // The process was killed in the middle of a line.
    }
  }

  private void receive(Process source, String[] state) {
    if (source.equals(process)) {
      up = Integer.parseInt(state[1]);
      hostsFabricEntity = Boolean.parseBoolean(state[2]);
    }
  }

  private static SignedRecord record(String line) throws MalformedRecordException {
    return SignedRecord.parse(Bytes.ofHex(line.substring(CloudNodeMain.RECORD.length())));
  }
}
