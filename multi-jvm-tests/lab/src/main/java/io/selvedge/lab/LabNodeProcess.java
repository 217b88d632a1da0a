// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.node.NodeMain;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.NodeLauncher;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Starts, finds and kills the JVM of a lab node. The JVM runs in its own session in the node's
 * network namespace and outlives the process that started it. It is identified by its command line,
 * so there is no pid file that could become stale. On a {@link BootedHost}, systemd runs the JVM.
 */
public final class LabNodeProcess {
  private static final String MAIN = NodeMain.class.getName();

  /**
   * A shell loop that restarts the JVM after it has hung (exit code 70) or run out of memory (exit
   * code 3), as the systemd unit does.
   */
  private static final String RESTART_LOOP =
      "\"$@\"; while case $? in 3 | 70) ;; *) false ;; esac; do \"$@\"; done";

  /**
   * A shell prefix that gives a starting node about ten times its normal CPU share for five
   * seconds, as StartupCPUWeight does in the systemd unit. It sets the nice value of the node's
   * scheduler autogroup to -10 (see sched(7)).
   */
  private static final String STARTUP_CPU_BOOST =
      "(echo -10 >/proc/self/autogroup; sleep 5; echo 0 >/proc/self/autogroup) 2>/dev/null & ";

  private final Netns netns;
  private final Path config;
  private final Path log;
  private final Path enrollment;
  private final String node;
  private final LabPaths paths;
  private final @Nullable BootedHost booted;

  LabNodeProcess(LabPaths paths, LabTopology.Node host) {
    var node = host.name();
    this.booted = BootedHost.find(paths, host);
    this.netns = paths.netns(node);
    this.config = paths.config(node);
    this.log = paths.log(node);
    this.enrollment = paths.enrollment(node);
    this.node = node;
    this.paths = paths;
  }

  /** Starts the node's JVM without waiting for it to become ready. */
  public void start() {
    start(RESTART_LOOP);
  }

  /**
   * Starts the node's JVM with a temporarily raised CPU weight, as systemd does when a host boots.
   */
  void boot() {
    start(STARTUP_CPU_BOOST + RESTART_LOOP);
  }

  private void start(String script) {
    if (LabKubelets.isEnabled(paths)) {
      return; // The kubelet starts the node.
    }
    if (isRunning()) {
      throw new LabException(
          "a node is already running in "
              + netns.name()
              + "; stop it first with 'selvedge lab kill'");
    }
    if (booted != null) {
      booted.shell("systemctl start selvedge");
      return;
    }
    if (Files.notExists(enrollment)) {
      throw new LabException(
          ("cannot start %s because its enrollment directory %s is"
                  + " missing; run 'selvedge lab remove %s' and then add the node"
                  + " again with 'selvedge lab add'")
              .formatted(node, enrollment, node));
    }
    var command = new ArrayList<>(List.of("setsid", "sh", "-c", script, "unit"));
    int java = command.size();
    command.addAll(program());
    if (Files.exists(paths.options(node))) {
      command.add(java + 1, "@" + paths.options(node));
    }
    try {
      var builder = new ProcessBuilder(netns.enter(command));
      // Use a single malloc arena for all threads, as the node's systemd unit does.
      builder.environment().put("MALLOC_ARENA_MAX", "1");
      builder
          .redirectInput(new File("/dev/null"))
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .redirectErrorStream(true)
          .start();
    } catch (IOException failed) {
      throw new LabException("failed to start the node in " + netns.name() + ": " + failed, failed);
    }
  }

  /**
   * Kills the node's JVM with SIGKILL and waits up to five seconds for it to exit. Other processes,
   * such as the IKE daemon, keep running.
   */
  public void kill() {
    if (!isRunning()) {
      throw new LabException(
          "no node is running in " + netns.name() + "; start it first with 'selvedge lab start'");
    }
    if (booted != null) { // Without the stop, systemd would start it again.
      booted.shell("systemctl kill --kill-whom=main -s KILL selvedge; systemctl stop selvedge");
      return;
    }
    pid().ifPresent(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
    for (int i = 0; i < 500 && pid().isPresent(); i++) {
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos()); // wait for the process to exit
    }
  }

  boolean isRunning() {
    return booted == null
        ? pid().isPresent()
        : booted.run("systemctl", "is-active", "selvedge").code() == 0;
  }

  /** Returns the process id of the node's JVM, or empty if it is stopped or in a booted host. */
  public OptionalLong pid() {
    return netns.pids().stream().filter(this::isNodeJvm).mapToLong(Long::longValue).findFirst();
  }

  private boolean isNodeJvm(long pid) {
    try {
      var command = List.of(Files.readString(Path.of("/proc/" + pid + "/cmdline")).split("\0", -1));
      // Identify the node JVM by its arguments.
      int at = Collections.indexOfSubList(command, List.of("node", "--config"));
      return command.getFirst().endsWith("/java")
          && at > 0
          && (command.contains(config.toString())
              || command.contains(NodeSettings.DEFAULT_FILE.toString()));
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the resident memory of the node's JVM in MiB, or -1 if the JVM is not running. */
  public long residentMiB() {
    var pid = pid();
    if (pid.isEmpty()) {
      return -1;
    }
    try (var lines = Files.lines(Path.of("/proc/" + pid.getAsLong() + "/status"))) {
      return lines
              .filter(line -> line.startsWith("VmRSS:"))
              .map(line -> line.replaceAll("\\D", ""))
              .mapToLong(Long::parseLong)
              .findFirst()
              .orElse(-1024)
          / 1024;
    } catch (IOException e) {
      return -1;
    }
  }

  /** Names the node's log in a message. */
  String describeLog() {
    return booted == null
        ? "the node log " + log
        : "'selvedge lab exec %s -- journalctl -u selvedge'".formatted(node);
  }

  /** Returns the last lines of the node's log, or an empty list if the log cannot be read. */
  public List<String> logTail(int count) {
    if (booted != null) {
      var journal = booted.run("journalctl", "-q", "-u", "selvedge", "-o", "cat", "-n", "" + count);
      return journal.out().lines().toList();
    }
    try (var lines =
        Files.lines(Objects.requireNonNullElse(LabKubelets.lastLog(paths.node(node)), log))) {
      var all = lines.toList();
      return all.subList(Math.max(0, all.size() - count), all.size());
    } catch (IOException e) {
      return List.of();
    }
  }

  /**
   * Returns the command line that starts the node's JVM. If a distribution has been built, this is
   * the command line of an installed node. Otherwise the JVM runs from the current class path.
   */
  private List<String> program() {
    var dist = dist();
    var build = dist == null ? null : new NodeLauncher(dist);
    if (build != null && build.exists()) {
      try {
        var command = new ArrayList<>(build.command(NodeIdentity.load(enrollment), config));
        command.add(1, "-Dselvedge.dist=" + dist); // for the checkout's ESP plugin
        return command;
      } catch (IOException unreadable) {
        throw new LabException("failed to read " + enrollment, unreadable);
      }
    }
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(LOW_MEMORY_OPTIONS);
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(MAIN, "node", "--config", config.toString()));
    return command;
  }

  static @Nullable Path dist() {
    var property = System.getProperty("selvedge.dist");
    return property == null ? null : Path.of(property);
  }

  private static final List<String> LOW_MEMORY_OPTIONS =
      List.of(
          "-XX:+UseSerialGC",
          "-Xmx128m",
          "-Xss256k",
          "-XX:TieredStopAtLevel=1",
          "-XX:ReservedCodeCacheSize=32m",
          "-XX:+UseCompactObjectHeaders",
          "--sun-misc-unsafe-memory-access=allow",
          "--enable-native-access=ALL-UNNAMED");
}
