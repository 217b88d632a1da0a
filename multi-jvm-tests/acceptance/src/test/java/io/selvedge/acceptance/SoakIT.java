// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Runs one round of {@code selvedge soak} with planted defects. Requires root and gnuplot. */
@Tag("lab")
@ResourceLock("large-lab")
class SoakIT {
  private static final String LAB = "soakit";

  @Test
  void reportsEachKindOfViolationAndCleansUp(@TempDir Path directory)
      throws IOException, InterruptedException {
    var session = LabLifecycleManager.of(LAB, new ProgressPrinter(System.out));
    var soak =
        ForkedSelvedge.start(
            directory.resolve("out"),
            "soak",
            "--duration=4m",
            "--seed=1",
            "--lab=" + LAB,
            "--output-dir=" + directory);
    try {
      Await.require(
          Duration.ofMinutes(4),
          "the soak did not start",
          () -> soak.readOutput().contains("running 1 round"));
      var lab = session.open();
      lab.netns("box-plant").runOrThrow("bash", "-c", "echo >/dev/udp/10.244.1.200/9");
      lab.netns("cloud1")
          .nft(
              "table inet planted { chain forward { type filter hook forward priority 0; udp dport"
                  + " 9000 drop; }; }\n");
      var ended =
          Await.until(
              Duration.ofMinutes(9),
              () -> {
                for (int policy = 0; policy < 3; policy++) {
                  Lab.delete(lab.intentDirectory().resolve("policy-" + policy + ".yaml"));
                }
                return !soak.process().isAlive();
              });
      assertThat(ended).as(soak.readOutput()).isTrue();
    } finally {
      soak.interrupt();
      soak.process().waitFor(60, TimeUnit.SECONDS);
    }

    assertThat(soak.process().exitValue()).as(soak.readOutput()).isOne();
    assertThat(Files.readString(directory.resolve("events.log")))
        .contains("packets were sent in clear text", "against a policy or a Community")
        .contains("did not reach cloud1-")
        .doesNotContain("ended early", "failed to measure")
        .doesNotContain("did not reach the DNS name", "not a backend");
    assertThat(Files.readString(directory.resolve("report.html")))
        .contains("FAILED", "packets were sent in clear text")
        .contains("<svg", "IKE daemons: threads", "Disk use");
    assertThat(session.exists()).isFalse();
  }
}
