// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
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
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the chart's production profile with the real images on real kubelets. The connector is
 * cloud1, and cloud2 runs the authority. Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class ProductionProfileIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String UPGRADE =
      "helm upgrade selvedge deploy/chart -n selvedge --reuse-values ";
  private static final String IN_CONNECTOR =
      "kubectl -n selvedge exec daemonset/connector -c node -- ";

  private final LabLifecycleManager session =
      LabLifecycleManager.of("production", new ProgressPrinter(System.out)).withKubelets();

  @AfterEach
  void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void installsUpgradesAndUninstallsWithSeparateAuthority() {
    session.down();
    session.up(Path.of("src/test/resources/production"), (_, _) -> List.of(), TIMEOUT);
    sh("kubectl wait --for=condition=Healthy fabric/beijing --timeout=3m");
    lab().netns("cloud2-a").runOrThrow("ping", "-c1", "-w10", lab().podAddress("edge1-a"));
    checkConnectorHasNoKeyOrToken();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(sh("kubectl selvedge get enrollments"))
                .contains("edge1")
                .doesNotContain("no expiry"));
    assertThat(sh("kubectl selvedge backup beijing.tar >&2 && tar -tf beijing.tar"))
        .contains("authority.key");
    checkUpgrades();

    sh("helm uninstall selvedge -n selvedge");
    sh("kubectl -n selvedge rollout status daemonset/uninstall --timeout=4m");
    assertThat(enrollment("cloud1")).exists();
    assertThat(enrollment("cloud2")).exists();
    assertThat(enrollment("edge1")).doesNotExist();
  }

  private Path enrollment(String node) {
    return Path.of("/proc", lab().kubelet(node).pid(), "root/etc/selvedge/enrollment/root.pub");
  }

  private void checkConnectorHasNoKeyOrToken() {
    var list =
        "bash -c 'shopt -s globstar; echo /etc/selvedge/** /var/{lib/selvedge,run/secrets}/**'";
    assertThat(sh(IN_CONNECTOR + list))
        .contains("root.pub", "secrets/selvedge/token")
        .doesNotContain("authority.key", "ca.key", "kubernetes.io");
    assertThat(lab().requireStatus("cloud1").roles()).doesNotContain("cloud");
  }

  private void checkUpgrades() {
    assertThatThrownBy(() -> sh(UPGRADE + "--set profile=,cluster.authorityNode="))
        .hasMessageContaining("try-images");
    assertThat(sh("kubectl -n selvedge logs try-images -c layout 2>&1"))
        .contains("cannot clear cluster.authorityNode");
    sh(UPGRADE + "--set image.tag=next");
    sh("kubectl selvedge rollout");
    assertThat(
            sh("kubectl -n selvedge get pods -l selvedge.io/placement"
                    + " -o jsonpath={..spec.containers[0].image}")
                .split(" ", -1))
        .hasSize(3)
        .allMatch(image -> image.endsWith(":next"));
    assertThat(lab().awaitHealthy(TIMEOUT)).isTrue();
  }

  private String sh(String line) {
    return ProcessRunner.runOrThrow(lab().shellCommand("set -o pipefail; " + line), "");
  }

  private Lab lab() {
    return session.open();
  }
}
