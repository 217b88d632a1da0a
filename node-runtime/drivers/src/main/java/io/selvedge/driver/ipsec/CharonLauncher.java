// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.file.SecretFile;
import io.selvedge.jvici.ViciClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * Starts an IKE daemon process and waits until it responds and has bound its UDP ports. The methods
 * block.
 */
record CharonLauncher(CharonSettings settings) {
  /**
   * The delay before retrying a failed daemon start, which gives the cause of the failure time to
   * clear.
   */
  static final Duration RETRY_DELAY = Duration.ofSeconds(3);

  private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  void requireBinary() throws IOException {
    if (!Files.isExecutable(settings.binary())) {
      throw new IOException(
          ("IKE daemon not found at %s; install the package"
                  + " charon-systemd, or set ipsec.charon to its path")
              .formatted(settings.binary()));
    }
  }

  /**
   * Writes the daemon's configuration, starts the daemon, and returns once it responds over VICI.
   */
  ProcessHandle launch(ActiveEspBackend esp) throws IOException {
    SecretFile.createDirectories(settings.directory());
    Files.writeString(settings.configuration(), settings.renderConfig(esp));
    Files.deleteIfExists(settings.socket());
    Files.deleteIfExists(settings.dropCounters());
    var command = new ArrayList<>(List.of("setsid"));
    command.addAll(settings.launcher());
    var plugin = esp.backend() == EspBackend.USERSPACE ? settings.checkoutPlugin() : null;
    if (plugin != null) { // The daemon searches only its own directory for plugins.
      command.addAll(List.of("env", "LD_PRELOAD=" + plugin));
    }
    command.add(settings.binary().toString());
    var builder = new ProcessBuilder(command).directory(Path.of("/").toFile());
    builder.redirectInput(Path.of("/dev/null").toFile());
    builder.redirectErrorStream(true);
    builder.redirectOutput(settings.output().toFile());
    builder.environment().clear();
    builder.environment().put("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
    builder.environment().put("STRONGSWAN_CONF", settings.configuration().toString());
    var process = builder.start().toHandle();
    var tempPidFile = settings.directory().resolve("charon.pid.new");
    Files.writeString(tempPidFile, process.pid() + "\n");
    Files.move(tempPidFile, settings.pid(), StandardCopyOption.ATOMIC_MOVE);
    awaitResponse(process);
    return process;
  }

  private void awaitResponse(ProcessHandle process) throws IOException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!isResponsive()) {
      if (!process.isAlive()) {
        throw new IOException(
            "the IKE daemon exited during startup: " + new CharonLog(settings).lastLines());
      }
      if (System.nanoTime() > deadline) {
        throw new IOException(
            "the IKE daemon did not respond on %s after starting: %s"
                .formatted(settings.socket(), new CharonLog(settings).lastLines()));
      }
      // Poll, because the socket is the only sign that charon has loaded its plugins.
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /**
   * Verifies that the daemon has bound its UDP ports. Charon continues to run when it fails to bind
   * them, but peers cannot reach it.
   */
  void requirePorts(ProcessHandle started) throws IOException {
    var process = new ProcessInspector(started.pid());
    var missing = new TreeSet<>(List.of(settings.port(), settings.natPort()));
    missing.remove(0);
    missing.removeAll(process.udpPorts());
    if (missing.isEmpty()) {
      return;
    }
    int port = missing.first();
    var owner = process.describePortOwner(port);
    throw new IOException(
        ("the IKE daemon failed to bind UDP port %d, which is in use by %s;"
                + " stop and disable it (retrying every %d s)")
            .formatted(
                port,
                owner == null ? "a process that has since released it" : owner,
                RETRY_DELAY.toSeconds()));
  }

  boolean isResponsive() {
    return isResponsive(Duration.ofSeconds(2));
  }

  boolean isResponsive(Duration timeout) {
    if (!Files.exists(settings.socket())) {
      return false;
    }
    try (var client = new ViciClient(settings.socket(), timeout)) {
      client.call("version");
      return true;
    } catch (IOException notYet) {
      return false;
    }
  }
}
