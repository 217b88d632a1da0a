// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.LivenessCheck;
import io.selvedge.node.status.ComponentHeartbeats;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests that the watchdog detects hung or dead threads and exits the process. */
class WatchdogTest {
  private static final Duration HANG_TIMEOUT = Duration.ofMinutes(1);

  private long now;
  private final ComponentHeartbeats heartbeats = new ComponentHeartbeats(() -> now);
  private final CompletableFuture<Void> begun = new CompletableFuture<>();
  private final List<String> systemd = new ArrayList<>();
  private final List<String> exitReasons = new ArrayList<>();
  private Set<String> reportedHung = Set.of();
  private final Watchdog watchdog =
      new Watchdog(new FakeLivenessCheck(), () -> now, systemd::add, exitReasons::add);

  @Test
  void notifiesSystemdOfReadinessAndLiveness() {
    advanceTime(Duration.ofSeconds(90), true);
    assertThat(systemd).containsOnly("WATCHDOG=1").hasSizeGreaterThan(3);

    begun.complete(null);

    assertThat(systemd).containsOnlyOnce("READY=1");
    assertThat(exitReasons).isEmpty();
  }

  @Test
  void reportsHungThreadInTenSecondsAndExitsAfterOneMinute() {
    heartbeats.beat("paths");

    advanceTime(Duration.ofSeconds(10), false);
    assertThat(reportedHung).containsExactly("paths");
    advanceTime(HANG_TIMEOUT.minusSeconds(10), false);
    assertThat(exitReasons).isEmpty();
    advanceTime(Duration.ofSeconds(6), false);

    assertThat(exitReasons).singleElement().asString().contains("paths");
  }

  @Test
  void keepsRunningAfterHostWasSuspended() {
    heartbeats.beat("paths");
    now += Duration.ofHours(1).toNanos();

    advanceTime(Duration.ofSeconds(4), false);
    advanceTime(HANG_TIMEOUT, true);

    assertThat(exitReasons).isEmpty();
    assertThat(reportedHung).isEmpty();
  }

  @Test
  void exitsWithinTenSecondsWhenComponentFailsPermanently() {
    heartbeats.markFailed("health");

    advanceTime(Duration.ofSeconds(10), true);

    assertThat(exitReasons).isNotEmpty();
  }

  @Test
  void exitsJvmOnUncaughtErrorInAnyThread() throws IOException, InterruptedException {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var process =
        new ProcessBuilder(
                java,
                "-cp",
                System.getProperty("java.class.path"),
                StackOverflowProgram.class.getName())
            .redirectErrorStream(true)
            .start();

    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).as(output).isEqualTo(ExitCode.HUNG.code());
    assertThat(output).contains("thread 'watcher' died");
  }

  private void advanceTime(Duration time, boolean beating) {
    for (long end = now + time.toNanos(); now < end; ) {
      now += Watchdog.CHECK_INTERVAL.toNanos();
      if (beating) {
        heartbeats.beat("paths");
      }
      watchdog.check();
    }
  }

  private final class FakeLivenessCheck implements LivenessCheck {
    @Override
    public CompletionStage<Void> started() {
      return begun;
    }

    @Override
    public SortedMap<String, Duration> hung() {
      return heartbeats.overdue(HANG_TIMEOUT);
    }

    @Override
    public void reportHung(Duration threshold) {
      reportedHung = heartbeats.overdue(threshold).keySet();
    }
  }

  /**
   * A program with a background thread that throws {@link StackOverflowError}, while its main
   * thread would exit normally.
   */
  static final class StackOverflowProgram {
    private StackOverflowProgram() {}

    public static void main(String[] args) throws InterruptedException {
      Watchdog.haltOnUncaughtException();
      Thread.ofPlatform()
          .name("watcher")
          .start(() -> {
            throw new StackOverflowError();
          })
          .join();
    }
  }
}
