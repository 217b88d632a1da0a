// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.acceptance.PodConnection.Outcome;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the real images with stock container runtimes: Debian's containerd on cloud1, containerd 2
 * behind Multus on edge1, and containerd 2 alone on edge2. Requires root and Go.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class MultusIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String CONFLIST = "/etc/cni/net.d/10-selvedge.conflist";
  private static final String LEASES = "/var/lib/cni/networks/selvedge/";

  private final LabLifecycleManager session =
      LabLifecycleManager.of("multus", new ProgressPrinter(System.out));

  @AfterEach
  void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void attachesPodsBehindMultusAndBeforeChainedPlugins(@TempDir Path directory) throws Exception {
    session.down();
    var extensions = LabUnderTest.checkout().resolve("multi-jvm-tests/kubernetes/extensions");
    var up =
        ForkedSelvedge.start(
            List.of("env", "SELVEDGE_LAB_EXTENSION=" + extensions.resolve("multus.sh")),
            directory.resolve("output"),
            "lab",
            "up",
            "--kubelet",
            "--lab=multus",
            "--timeout=400s",
            "-f",
            extensions.resolve("lab").toString());
    assertThat(up.process().waitFor()).as(up.readOutput()).isZero();
    eventually(() -> assertThat(onHost("edge1", "ls /etc/cni/net.d")).contains("00-multus.conf"));
    assertThat(sh("kubectl get nodes -o wide"))
        .containsPattern("cloud1 .* containerd://1\\.")
        .containsPattern("edge1 .* containerd://2\\.");
    onHost("edge2", "mkdir -p %1$s && echo orphan >%1$s10.244.2.99".formatted(LEASES));

    var released = startPod("first", "edge1");
    assertThat(sh("kubectl get pod first -o yaml")).contains("k8s.v1.cni.cncf.io/network-status");
    sh("kubectl delete pod first");
    var address = startPod("second", "edge1");
    assertThat(address).isNotEqualTo(released);
    awaitAnswer("cloud1-a>%s:80".formatted(address));

    checkHostPortIsRestored();
    checkChainedPluginIsKept();
    eventually(() ->
        assertThat(onHost("edge2", "ls " + LEASES))
            .doesNotContain("10.244.2.99")
            .contains("10.244.2.2"));
    assertThat(onHost("edge1", "ls " + LEASES)).contains(address);
    eventually(
        () -> assertThat(sh("kubectl selvedge doctor")).contains("Multus queries the API server"));
    assertThat(lab().unhealthyNodes()).isEmpty();

    onHost("edge1", "sed -i 's/\"mtu\": *[0-9]*/\"mtu\":1000/' /etc/cni/net.d/00-multus.conf*");
    eventually(() -> assertThat(sh("kubectl selvedge doctor")).contains("outdated copy"));
  }

  private void checkHostPortIsRestored() {
    awaitAnswer("edge2>192.168.50.11:8088");
    lab().netns("edge1").runOrThrow("sh", "-c", "nft flush ruleset; iptables-legacy -t nat -F");
    awaitAnswer("edge2>192.168.50.11:8088");
  }

  private void checkChainedPluginIsKept() {
    onHost(
        "edge2",
        """
        printf '#!/bin/sh\\ntouch /run/chained; jq .prevResult\\n' | install /dev/stdin /opt/cni/bin/mesh
        jq -c '.plugins += [{ type: "mesh" }]' %1$s >%1$s.new && mv %1$s.new %1$s
        """
            .formatted(CONFLIST));
    // The agent has reconciled the host when it has restored its table.
    lab().netns("edge2").runOrThrow("nft", "delete", "table", "inet", "selvedge");
    eventually(() -> assertThat(onHost("edge2", "nft list tables")).contains("inet selvedge\n"));
    awaitAnswer("cloud1-a>%s:80".formatted(startPod("meshed", "edge2")));
    assertThat(Files.exists(Path.of("/proc", lab().kubelet("edge2").pid(), "root/run/chained")))
        .isTrue();
    assertThat(onHost("edge2", "cat " + CONFLIST)).contains("mesh");
  }

  /** Starts a server with a hostPort, and returns its address. */
  private String startPod(String name, String node) {
    lab()
        .applyManifest(
            name + ".yaml",
            """
            apiVersion: v1
            kind: Pod
            metadata: { name: %s, namespace: default }
            spec:
              nodeName: %s
              automountServiceAccountToken: false
              terminationGracePeriodSeconds: 1
              containers:
              - { name: web, image: "localhost/pause:1", command: [/busybox, httpd, -f], ports: [{ containerPort: 80, hostPort: 8088 }] }
            """
                .formatted(name, node));
    sh("kubectl wait --for=condition=Ready --timeout=4m pod/" + name);
    return sh("kubectl get -o jsonpath={.status.podIP} pod/" + name);
  }

  private void awaitAnswer(String connection) {
    eventually(() ->
        assertThat(PodConnection.parse(connection).attempt(lab()))
            .as(connection)
            .isEqualTo(Outcome.ANSWERED));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).untilAsserted(assertion);
  }

  private String onHost(String node, String line) {
    return ProcessRunner.runOrThrow(
        List.of(
            "nsenter",
            "--mount",
            "--net",
            "--pid",
            "--target=" + lab().kubelet(node).pid(),
            "bash",
            "-ec",
            line),
        "");
  }

  private String sh(String line) {
    return ProcessRunner.runOrThrow(lab().shellCommand(line), "");
  }

  private Lab lab() {
    return session.open();
  }
}
