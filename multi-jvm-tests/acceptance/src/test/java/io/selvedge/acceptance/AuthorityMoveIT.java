// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Restores the authority onto the Node {@code spare}, which has run a node agent with other keys.
 * The site of edge2 is offline from before the backup until after the restore. Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class AuthorityMoveIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final String PUBLIC_ADDRESS = "10.99.1.100/32 dev eth0";

  private final ProgressPrinter progress = new ProgressPrinter(System.out);
  private final LabLifecycleManager session = LabLifecycleManager.of("move", progress);

  @AfterEach
  void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void movesTheOnlyConnector() {
    move(
        "move-default",
        "cloud1",
        "connector",
        "connectorNode",
        () -> {
          lab().netns("cloud1").ip(List.of("address del " + PUBLIC_ADDRESS));
          lab().netns("spare").ip(List.of("address add " + PUBLIC_ADDRESS));
        });
  }

  @Test
  void movesASeparateAuthority() {
    move("move-production", "cloud2", "selvedge-authority", "authorityNode", () -> {});
  }

  private void move(
      String manifests, String lost, String role, String value, Runnable moveAddress) {
    session.down();
    session
        .withKubelets()
        .withBeforeInstall(lab -> lab.netns("cloud1").ip(List.of("address add " + PUBLIC_ADDRESS)))
        .up(Path.of("src/test/resources", manifests), (_, _) -> List.of(), TIMEOUT);
    awaitHealthy(lost, "spare", "edge1", "edge2");
    var address = lab().requireStatus(lost).fabricAddress();
    var edges = identities();
    lab().cut(NetworkPartition.of("plant-b", null));
    sh("kubectl selvedge backup beijing.tar");

    powerOff(lost);
    // The pod expects the API server, which survives in the lost host's namespace, on loopback.
    lab()
        .netns("spare")
        .runOrThrow(
            "sh",
            "-c",
            "setsid socat TCP4-LISTEN:6443,bind=127.0.0.1,fork TCP4:%s:6443 >/dev/null 2>&1 &"
                .formatted(lab().topology().node(lost).address()));
    moveAddress.run();
    var images = LabUnderTest.checkout().resolve("target/images").toAbsolutePath();
    lab()
        .kubelet("spare")
        .runOnHost("ctr -n k8s.io images import %s/selvedge-cloud.tar".formatted(images));
    sh(
        "kubectl label node spare node-role.kubernetes.io/edge- node-role.kubernetes.io/%s="
            .formatted(role));
    var upgrade =
        "selvedge upgrade --no-wait --set cluster.%s=spare,cluster.restoreNode=spare"
            .formatted(value);
    assertThatThrownBy(() -> sh(upgrade)).hasMessageContaining(lost);
    sh("kubectl delete node " + lost);
    sh(upgrade);
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> sh("selvedge restore --dry-run beijing.tar").contains("would restore"));
    var start = Instant.now();
    sh("selvedge restore beijing.tar");
    awaitPing("edge1-a", "spare-a");
    progress.print(
        "FIGURE from the restore until an edge reaches a pod of the new Node: %d s"
            .formatted(Duration.between(start, Instant.now()).toSeconds()));
    awaitHealthy("edge1");
    assertThat(lab().requireStatus("spare").fabricAddress()).isEqualTo(address);

    lab().healAll();
    awaitPing("edge2-a", "spare-a");
    lab()
        .applyManifest(
            "plants.yaml",
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: plants }
            spec: { members: [beijing.edge1, beijing.edge2] }
            """);
    awaitPing("edge2-a", "edge1-a");
    sh("selvedge status --wait --timeout 4m");
    assertThat(identities()).isEqualTo(edges);
    awaitHealthy("spare", "edge1", "edge2");
    assertThat(sh("selvedge get nodes").lines().map(row -> row.split(" ", -1)[0]))
        .containsOnlyOnce("spare")
        .doesNotContain(lost);
  }

  private List<String> identities() {
    return List.of("edge1", "edge2").stream()
        .map(edge ->
            lab().requireStatus(edge).fabricAddress()
                + lab().kubelet(edge).runOnHost("sha256sum /etc/selvedge/enrollment/*.key"))
        .toList();
  }

  /** Kills the init process of a host, which is the child of {@code unshare}. */
  private void powerOff(String node) {
    var kubelet = ProcessHandle.of(Long.parseLong(lab().kubelet(node).pid())).orElseThrow();
    var init =
        Stream.iterate(kubelet, each -> each.parent().orElseThrow())
            .filter(each ->
                each.parent().orElseThrow().info().command().orElse("").endsWith("/unshare"))
            .findFirst()
            .orElseThrow();
    init.destroyForcibly();
    await().atMost(TIMEOUT).until(() -> !init.isAlive());
  }

  private void awaitPing(String from, String to) {
    var ping = lab().netns(from).command(List.of("ping", "-c1", "-w2", lab().podAddress(to)));
    await().atMost(TIMEOUT).until(() -> ProcessRunner.run(ping, "").code() == 0);
  }

  private void awaitHealthy(String... nodes) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(lab().unhealthyNodes()).doesNotContainKeys(nodes));
  }

  private String sh(String line) {
    progress.print(line);
    return ProcessRunner.runOrThrow(lab().shellCommand("set -o pipefail; " + line), "");
  }

  private Lab lab() {
    return session.open();
  }
}
