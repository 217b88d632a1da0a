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
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Runs {@code selvedge demo} as a new user would, both to completion and interrupted with Ctrl-C.
 * Requires root.
 */
@Tag("demo")
@ResourceLock("large-lab")
@ResourceLock("demo-lab")
class DemoIT {
  private static final Path LAB = Path.of("/run/selvedge-lab/demo");

  @TempDir private Path directory = Path.of("");

  private @Nullable ForkedSelvedge demo;

  @AfterEach
  void stopDemo() throws InterruptedException {
    if (demo != null && demo.process().isAlive()) {
      demo.interrupt();
      demo.process().waitFor(60, TimeUnit.SECONDS);
    }
  }

  @Test
  void passesAllChecksAndCleansUp() throws IOException, InterruptedException {
    var report = directory.resolve("report.json");
    var forked =
        demo("--cut-seconds", "25", "--restart", "edge1,cloud1", "--report", report.toString());
    assertPasses(forked, report, 240);
  }

  @Test
  void passesAllChecksWithThreeClusters() throws IOException, InterruptedException {
    var report = directory.resolve("report.json");
    var forked = demo("--clusters", "--cut-seconds", "15", "--report", report.toString());
    assertPasses(forked, report, 300);
  }

  private static void assertPasses(ForkedSelvedge forked, Path report, int timeoutSeconds)
      throws IOException, InterruptedException {
    assertThat(forked.process().waitFor(timeoutSeconds, TimeUnit.SECONDS)).isTrue();
    System.out.print(forked.readOutput());
    assertThat(forked.process().exitValue()).isZero();
    var text = Files.readString(report);
    assertThat(JsonSchemas.violations("report.schema.json", text)).isEmpty();
    assertThat(JSON.std.mapFrom(text)).containsEntry("ok", true);
    assertThat(leftovers()).isEmpty();
  }

  @Test
  void cleansUpWhenInterrupted() throws IOException, InterruptedException {
    var forked = demo();
    assertThat(Await.until(Duration.ofSeconds(150), () -> runningCharons() >= 3))
        .as(forked.readOutput())
        .isTrue();
    assertThat(leftovers()).as("before").isNotEmpty();
    forked.interrupt();
    assertThat(forked.process().waitFor(45, TimeUnit.SECONDS)).isTrue();
    assertThat(forked.process().exitValue()).isNotZero();
    assertThat(forked.readOutput()).contains("interrupted: cleaning up");
    assertThat(leftovers()).isEmpty();
  }

  private ForkedSelvedge demo(String... options) throws IOException {
    var command = new java.util.ArrayList<>(List.of("demo"));
    command.addAll(List.of(options));
    var started =
        ForkedSelvedge.start(directory.resolve("demo.out"), command.toArray(String[]::new));
    demo = started;
    return started;
  }

  private static long runningCharons() {
    return processes().stream().filter(line -> line.contains("charon-systemd")).count();
  }

  /** Returns the network namespaces, processes and directories of the lab that still exist. */
  private static List<String> leftovers() {
    var remaining = new java.util.ArrayList<>(namespaces());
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
