// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.testing.NetworkNamespace;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that only the task of a {@link CommandRunner} enters its namespace. Requires root. */
@Tag("kernel")
class CommandRunnerNetnsIT {
  /** Uses a new JVM, because this JVM may already have started all of its carrier threads. */
  @Test
  void virtualThreadStaysInItsNamespaceIfItResumesOnNewCarrier() throws IOException {
    try (var pod = NetworkNamespace.create("runner")) {
      var output =
          new CommandRunner(List.of())
              .run(
                  "",
                  Path.of(System.getProperty("java.home"), "bin/java").toString(),
                  "--enable-native-access=ALL-UNNAMED",
                  "-Djdk.virtualThreadScheduler.parallelism=64",
                  "-cp",
                  System.getProperty("java.class.path"),
                  VirtualCaller.class.getName(),
                  pod.path().toString());

      assertThat(output.lines())
          .containsExactly(
              "task " + pod.exec("readlink /proc/self/ns/net").strip(),
              "caller " + currentNamespace());
    }
  }

  @Test
  void killedCommandHasNoResult() {
    assertThatThrownBy(() -> new CommandRunner(List.of()).attempt("sh", "-c", "kill -KILL $$"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("exit code 137");
  }

  private static Path currentNamespace() throws IOException {
    return Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net"));
  }

  /** Calls a task from a virtual thread, and keeps all carriers busy while the task ends. */
  static final class VirtualCaller {
    private VirtualCaller() {}

    public static void main(String[] args) throws Exception {
      var runner = new CommandRunner(List.of()).inNamespace(Path.of(args[0]));
      var carriersAreBusy = new CountDownLatch(1);
      var caller =
          new FutureTask<>(() -> {
            var inside =
                runner.call(() -> {
                  carriersAreBusy.await();
                  return currentNamespace();
                });
            return "task " + inside + "\ncaller " + currentNamespace();
          });
      var thread = Thread.startVirtualThread(caller);
      await().until(() -> thread.getState() == Thread.State.WAITING);
      var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
      do {
        var running = new CountDownLatch(1);
        Thread.startVirtualThread(() -> {
          running.countDown();
          while (!caller.isDone()) {
            Thread.onSpinWait();
          }
        });
        running.await();
      } while (scheduler.getMountedVirtualThreadCount() < scheduler.getPoolSize());
      carriersAreBusy.countDown();
      System.out.println(caller.get());
    }
  }
}
