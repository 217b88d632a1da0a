// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a fabric whose only connector does not run the authority, with real nodes, the real
 * operator and fake kubelets. The cloud uses Flannel. Requires root.
 */
@Tag("kubernetes")
class SeparateAuthorityIT {
  /** Only checks that Kubernetes is available. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final Path MANIFESTS =
      Path.of("src/test/resources/io/selvedge/kubernetes/separate-authority");
  private static final Duration TIMEOUT = Duration.ofMinutes(6);

  private final ProgressPrinter progress = new ProgressPrinter(System.out);
  private final LabLifecycleManager session =
      LabLifecycleManager.of("separate", progress).withOperator();

  @AfterEach
  void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void nodesJoinReportAndUpdateThroughConnectorWithoutAuthority() {
    session.down();
    var lab =
        session
            .withBeforeInstall(SeparateAuthorityIT::hideAuthorityAndOpenMetrics)
            .up(MANIFESTS, (_, _) -> List.of(), TIMEOUT);
    assertThat(lab.awaitHealthy(TIMEOUT)).as("%s", lab.unhealthyNodes()).isTrue();
    lab.netns("cloud2-a").runOrThrow("ping", "-c1", "-w10", lab.podAddress("edge1-a"));
    lab.runKubectl("wait", "fabric/beijing", "--for=condition=Healthy", "--timeout=2m");
    assertThat(lab.requireStatus("cloud1").roles()).containsExactlyInAnyOrder("agent", "connector");
    assertThat(lab.files().resolve("nodes/cloud1"))
        .isDirectoryRecursivelyContaining("glob:**/root.pub")
        .satisfies(directory ->
            assertThat(ProcessRunner.runOrThrow(List.of("find", "" + directory), ""))
                .doesNotContain("authority.key", "ca.key"));

    progress.print("the edge's reports reach the authority");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(get(lab, "edge1", "127.0.0.1").out())
                .containsPattern("(?m)^selvedge_cloud_reachable 1")
                .doesNotContainPattern("(?m)^selvedge_outbox_oldest"));

    progress.print("the operator replaces the pods, and only cloud pods can read the metrics");
    lab.runKubectl(
        "patch", "fabric/beijing", "--type=merge", "-p", "spec: { workloads: { metrics: true } }");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          for (var node : List.of("edge1", "cloud1")) {
            assertThat(get(lab, "cloud2-a", metricsAddress(lab, node)).out())
                .as(node)
                .contains("selvedge_ready");
          }
        });
    assertThat(get(lab, "edge1-a", metricsAddress(lab, "cloud1")).code()).isNotZero();
    assertThat(get(lab, "cloud2", "10.99.1.2").code()).as("public address").isNotZero();
  }

  /** Lets only the connector reach the authority's join port, and enables the metrics port. */
  private static void hideAuthorityAndOpenMetrics(Lab lab) {
    lab.netns("cloud2")
        .nft(
            """
            table ip private {
              chain input {
                type filter hook input priority 0;
                tcp dport 7949 ip daddr 10.99.1.3 ip saddr != 10.99.1.2 drop
              }
            }
            """);
    for (var node : lab.fabric().members().keySet()) {
      var config = lab.files().resolve("nodes/%s/node.conf".formatted(node));
      ProcessRunner.runOrThrow(
          List.of("tee", "--append", config.toString()), "selvedge.node.metrics.port = 7950\n");
    }
  }

  private static String metricsAddress(Lab lab, String node) {
    return lab.runKubectl(
        "get",
        "node/" + node,
        "--output=jsonpath={.metadata.annotations.selvedge\\.io/metrics-address}");
  }

  private static ProcessRunner.Result get(Lab lab, String from, String address) {
    int port = address.equals("127.0.0.1") ? 7950 : 7951;
    return lab.netns(from)
        .run(
            "curl",
            "-sf",
            "-m5",
            "--noproxy",
            "*",
            "http://%s:%d/metrics".formatted(address, port));
  }
}
