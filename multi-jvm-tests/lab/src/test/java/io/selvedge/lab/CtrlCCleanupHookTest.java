// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests cleanup on SIGINT, which Ctrl-C sends, and on SIGTERM, which also reaches a background
 * process that ignores SIGINT.
 */
class CtrlCCleanupHookTest {

  @ParameterizedTest
  @ValueSource(strings = {"INT", "TERM"})
  void cleansUpBeforeProcessExits(String signal) throws IOException, InterruptedException {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var classPath = System.getProperty("java.class.path");
    var work =
        new ProcessBuilder(
                List.of(
                    "env",
                    "--default-signal=INT",
                    java,
                    "-cp",
                    classPath,
                    BlockingProgram.class.getName()))
            .redirectErrorStream(true)
            .start();
    try (var output = work.inputReader()) {
      assertThat(output.readLine()).isEqualTo("at work");
      ProcessRunner.run(List.of("bash", "-c", "kill -%s %d".formatted(signal, work.pid())), "");
      assertThat(output.lines()).containsExactly("interrupted: cleaning up", "tidied up");
      assertThat(work.waitFor(30, TimeUnit.SECONDS)).isTrue();
      assertThat(work.exitValue()).isNotZero();
    } finally {
      work.destroyForcibly();
    }
  }

  @Test
  void interruptDuringCleanupDoesNotReachTheCleanup() {
    var caller = Thread.currentThread();
    var cleanupInterrupted = new AtomicBoolean(true);
    CtrlCCleanupHook.runCleanup(() -> {
      caller.interrupt();
      cleanupInterrupted.set(Thread.currentThread().isInterrupted());
    });
    assertThat(Thread.interrupted()).isTrue();
    assertThat(cleanupInterrupted).isFalse();
  }

  /** A program that blocks until it is interrupted. */
  static final class BlockingProgram {
    private BlockingProgram() {}

    public static void main(String[] arguments) {
      try (var _ = new CtrlCCleanupHook()) {
        System.out.println("at work");
        work();
      }
    }

    private static void work() {
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException interrupted) {
        System.out.println("tidied up");
      }
    }
  }
}
