// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the conditions under which the commands leave a release unchanged. */
class ReleaseGuardsTest {
  @Test
  void uninstallRejectsAFabricOfAnotherTool() {
    var none = new HelmRelease(List.of());
    var cluster = InstallFixture.typical().add("Fabric", "beijing", "status: { conditions: [] }");
    assertThatThrownBy(() -> UninstallCommand.requireOwnFabric(cluster.facts(), none))
        .hasMessageContaining("the tool that created it");
    cluster.add("Fabric", "beijing", "metadata: { deletionTimestamp: now }");
    UninstallCommand.requireOwnFabric(cluster.facts(), none);
  }

  @Test
  void uninstallRejectsARevisionThatCannotCleanTheHostsAsSpecified() {
    var working = revision("{}");
    var release = new HelmRelease(List.of(working));
    var pod =
        "spec: { nodeName: edge1, containers: [{ name: node, image: edge }] }, status: {"
            + " containerStatuses: [{ name: node, state: %s }] }";
    var cluster =
        InstallFixture.typical()
            .add("Pod", "a", pod.formatted("{ waiting: { reason: ErrImagePull } }"));
    assertThatThrownBy(
            () -> UninstallCommand.requireCleanupPossible(release, working, cluster.facts()))
        .hasMessageContaining("cannot pull edge, which cleans the hosts, and nothing was removed");

    cluster.add("Pod", "b", pod.formatted("{ running: {} }"));
    UninstallCommand.requireCleanupPossible(release, working, cluster.facts());

    var keepsHosts = new HelmRelease(List.of(working, revision("uninstall: { hosts: false }")));
    assertThatThrownBy(
            () -> UninstallCommand.requireCleanupPossible(keepsHosts, working, cluster.facts()))
        .hasMessageContaining("run 'selvedge rollback'");
  }

  private static HelmRelease.Revision revision(String values) {
    return new HelmRelease.Revision(
        "", 1, "deployed", "0.1.0", ChartValues.parse(values), "edge", false);
  }

  @Test
  void failedPurgeNamesAllHostsWithKeys() {
    var cluster =
        InstallFixture.typical().node("cloud2", "{ node-role.kubernetes.io/connector: agent }", "");
    assertThat(UninstallCommand.purgeFailure(cluster.facts(), "cloud1"))
        .hasMessageContaining("on cloud1, cloud2 and then");
  }

  @Test
  void upgradeNeedsANewDigestForEachPinnedImage() {
    var pinned = List.of("agent.image.digest", "connector.image.digest");
    var values = new ChartValues();
    values.set("agent.image.digest", "sha256:1", "--values");
    assertThatThrownBy(() -> HelmReleaseSteps.requireDigests(pinned, values))
        .hasMessageContaining("the new connector.image.digest,");
    values.set("connector.image.digest", "sha256:2", "--values");
    HelmReleaseSteps.requireDigests(pinned, values);
  }

  @Test
  void onlyHelmProcessesThatWriteTheReleaseOwnARevision() {
    assertThat(HelmRunner.isDeploying("/bin/helm4", List.of("rollback", "selvedge"))).isTrue();
    assertThat(HelmRunner.isDeploying("/bin/helm", List.of("status", "selvedge"))).isFalse();
    assertThat(HelmRunner.isDeploying("/bin/helm", List.of("upgrade", "other"))).isFalse();
    assertThat(HelmRunner.isDeploying("/helm/sh", List.of("selvedge", "install"))).isFalse();
  }

  @Test
  void findsARunningHelmProcess(@TempDir Path directory) throws IOException {
    var helm =
        Files.copy(
            Path.of("/bin/sh"), directory.resolve("helm"), StandardCopyOption.COPY_ATTRIBUTES);
    var process =
        new ProcessBuilder(helm.toString(), "-c", "read line", "upgrade", "selvedge").start();
    try {
      assertThat(HelmRunner.findDeployingProcess()).isPresent();
    } finally {
      process.destroyForcibly();
    }
  }
}
