// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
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

/** Runs one round of {@code selvedge soak} with planted defects. Requires root. */
@Tag("lab")
@Tag("alone")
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
      Await.until(
          Duration.ofMinutes(10),
          () -> !soak.process().isAlive() || soak.readOutput().contains("running 1 round"));
      assertThat(soak.readOutput()).contains("running 1 round");
      var lab = session.open();
      lab.netns("box-plant").runOrThrow("bash", "-c", "echo >/dev/udp/10.244.1.200/9");
      lab.netns("cloud1")
          .nft(
              "table inet planted { chain forward { type filter hook forward priority 0; udp dport"
                  + " 9000 drop; }; }\n");
      lab.netns("edge7-a")
          .nft(
              "table inet planted { chain input { type filter hook input priority 0; udp dport 9001"
                  + " ip saddr 10.244.5.0/24 numgen inc mod 1000 == 500 drop; tcp dport 9001 reject"
                  + " with tcp reset; }; }\n");
      lab.applyManifest(
          "planted",
          """
          apiVersion: networking.k8s.io/v1
          kind: NetworkPolicy
          metadata: { name: planted, namespace: default }
          spec: { podSelector: {}, policyTypes: [Ingress, Egress], ingress: [{}], egress: [{}] }
          """);
      var ended = Await.until(Duration.ofMinutes(15), () -> !soak.process().isAlive());
      assertThat(ended).as(soak.readOutput()).isTrue();
    } finally {
      soak.interrupt();
      soak.process().waitFor(60, TimeUnit.SECONDS);
    }

    assertThat(soak.process().exitValue()).as(soak.readOutput()).isOne();
    assertThat(Files.readString(directory.resolve("events.log")))
        .contains("packets were sent in clear text", "against a policy or a Community")
        .contains("did not reach cloud1-", "UDP directly through NAT: edge5-a lost")
        .contains("The TCP connection from edge5-a to edge7-a broke")
        .doesNotContain("ended early", "failed to measure", "UDP on a LAN")
        .doesNotContain("did not reach the DNS name", "not a backend");
    assertThat(Files.readString(directory.resolve("evidence.log")))
        .contains("# UDP directly through NAT: edge5-a lost", "table inet selvedge");
    assertThat(Files.readString(directory.resolve("report.html")))
        .contains("FAILED", " 1 clear-text packets")
        .contains("<svg", "IKE daemons: threads", "Disk use");
    assertThat(session.exists()).isFalse();
  }
}
