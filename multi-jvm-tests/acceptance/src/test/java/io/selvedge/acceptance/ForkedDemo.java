// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.lab.Await;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.node.testing.JsonSchemas;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A run of {@code selvedge demo} in its own process. Closing it interrupts the demo. */
record ForkedDemo(ForkedSelvedge forked, Path report) implements AutoCloseable {
  private static final Path LAB = Path.of("/run/selvedge-lab/demo");

  /**
   * Ends a demo that hangs. Each step enforces its own time limit, and their sum depends on the
   * tests that share the host.
   */
  private static final Duration TIMEOUT = Duration.ofMinutes(8);

  static ForkedDemo start(Path directory, String... options) throws IOException {
    var report = directory.resolve("report.json");
    var command = new ArrayList<>(List.of("demo", "--report", report.toString()));
    command.addAll(List.of(options));
    var output = directory.resolve("demo.out");
    return new ForkedDemo(ForkedSelvedge.start(output, command.toArray(String[]::new)), report);
  }

  void assertPassesAndCleansUp() throws IOException, InterruptedException {
    boolean exited = forked.process().waitFor(TIMEOUT);
    System.out.print(forked.readOutput());
    assertThat(exited).as("the demo has exited").isTrue();
    var failures = forked.readOutput().lines().filter(line -> line.contains("FAILED")).toList();
    assertThat(forked.process().exitValue()).as("the exit code, after %s", failures).isZero();
    var text = Files.readString(report);
    assertThat(JsonSchemas.violations("report.schema.json", text)).isEmpty();
    assertThat(JSON.std.mapFrom(text)).containsEntry("ok", true);
    assertThat(leftovers()).isEmpty();
  }

  @Override
  public void close() {
    if (forked.process().isAlive()) {
      forked.interrupt();
      Await.until(Duration.ofSeconds(60), () -> !forked.process().isAlive());
    }
  }

  static long runningCharons() {
    return processes().stream().filter(line -> line.contains("charon-systemd")).count();
  }

  /** Returns the network namespaces, processes and directories of the lab that still exist. */
  static List<String> leftovers() {
    var remaining = new ArrayList<>(namespaces());
    remaining.addAll(processes());
    if (Files.exists(LAB)) {
      remaining.add(LAB.toString());
    }
    return remaining;
  }

  private static List<String> namespaces() {
    return ProcessRunner.run(List.of("ip", "netns", "list"), "")
        .out()
        .lines()
        .filter(line -> line.startsWith("selv-demo-"))
        .toList();
  }

  /**
   * Returns the processes of the lab. An IKE daemon has the lab's path in its environment, and a
   * node has the path in its command line.
   */
  private static List<String> processes() {
    return ProcessHandle.allProcesses()
        .map(process ->
            process.pid()
                + " "
                + read(process.pid(), "cmdline")
                + " "
                + read(process.pid(), "environ"))
        .filter(line -> line.contains(LAB + "/"))
        .toList();
  }

  private static String read(long pid, String file) {
    try {
      return Files.readString(Path.of("/proc/" + pid + "/" + file)).replace('\0', ' ');
    } catch (IOException exited) {
      return "";
    }
  }
}
