// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.io.UncheckedIOException;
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
 * Follows the guide to reaching kubelets, with real kubelets and the real metrics-server. edge1 and
 * edge2 have the same address in two shops behind NAT. edge3 runs its agent outside Kubernetes, and
 * reaches the API server only through the tunnel. Requires root and Go.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class KubeletAccessIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final Path MANIFESTS = Path.of("src/test/resources/kubelet-access");
  private static final String FLAG = "--cloud-provider=external";
  private static final String TAINT =
      "kubectl taint node --overwrite -l node-role.kubernetes.io/edge"
          + " node.cloudprovider.kubernetes.io/uninitialized=true:NoSchedule";

  private final ProgressPrinter progress = new ProgressPrinter(System.out);
  private final LabLifecycleManager session = LabLifecycleManager.of("kubelets", progress);

  @AfterEach
  void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void kubernetesReachesEachEdgeThroughItsTunnel(@TempDir Path home) throws Exception {
    var metricsServer =
        KubernetesBinaries.find(LabUnderTest.checkout(), "metrics-server").path("metrics-server");
    session.down();
    session
        .withKubelets()
        .withBeforeInstall(KubeletAccessIT::declareEdge3WithoutItsKubelet)
        .up(MANIFESTS, (_, _) -> List.of(), TIMEOUT);
    var commands = new InstallCommandChecks(session, progress, home);
    commands.createWorkstation();
    assertThat(Files.readString(LabUnderTest.checkout().resolve("docs/how-to/kubelets.md")))
        .contains(FLAG, TAINT);

    var warnings =
        new String[] {"dials edge1, edge2 outside", TAINT, "192.168.1.10 (edge1, edge2)"};
    eventually(() -> assertThat(doctor()).contains(warnings).contains("selvedge invite edge3"));
    assertThat(commands.selvedge("install --dry-run --registry localhost --cni none"))
        .contains(warnings);

    switchRegisteredEdge1();
    registerEdge2Again();
    joinEdge3BeforeItsKubelet();
    eventually(() -> assertThat(sh("kubectl selvedge doctor")).doesNotContain("kubelets.md"));
    assertThat(commands.install())
        .contains("no Node needs another InternalIP", "3 of 3 nodes are healthy");

    sh(
        "sed 's|METRICS_SERVER|%s|; s|KUBECONFIG|%s|' %s | kubectl apply -f -"
            .formatted(
                metricsServer,
                kubeconfigForClusterIp("admin"),
                MANIFESTS.resolve("workloads.template").toAbsolutePath()));
    List.of("edge1", "edge2", "edge3").forEach(this::checkCommandsReach);
    checkHostNetworkService();
    checkAgentCommands();

    lab().kubelet("edge1").powerOff();
    sh("kubectl delete pods --force --field-selector spec.nodeName=edge1 -l app");
    lab().kubelet("edge1").powerOn();
    checkCommandsReach("edge1");
    checkAgentCommands();
    progress.print("edge1 is reached after a reboot");

    checkLogOfCrashingAgent();
    checkIsolatedEdgeIsUnreachable();
    assertThat(ClearTextCounters.total(lab().counters().read())).isZero();
  }

  private static void declareEdge3WithoutItsKubelet(Lab lab) {
    try {
      lab.kubelet("edge3").restartWith("--kubeconfig=");
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    lab.kubelet("edge3").block();
    var nodes = MANIFESTS.resolve("nodes.yaml").toAbsolutePath().toString();
    ProcessRunner.runOrThrow(lab.kubectl(List.of("delete", "node", "edge3")), "");
    ProcessRunner.runOrThrow(
        lab.kubectl(List.of("apply", "-l", "selvedge.io/agent", "-f", nodes)), "");
  }

  /** The taint also reaches edge2, whose kubelet lacks the flag and restores its own address. */
  private void switchRegisteredEdge1() throws IOException {
    lab().kubelet("edge1").restartWith(FLAG);
    sh(TAINT.replace("io/edge", "io/edge,selvedge.io/agent!=systemd"));
    awaitGatewayAddress("edge1");
    eventually(() -> assertThat(get("node/edge2", ".spec.taints")).isEmpty());
    await()
        .during(Duration.ofSeconds(25))
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> internalIp("edge2").equals("192.168.1.10"));
    assertThat(doctor()).contains("dials edge2 outside").doesNotContain("same InternalIP");
  }

  /** Replaces edge2 with a host from a disk image that has the flag. */
  private void registerEdge2Again() throws IOException {
    var kubelet = lab().kubelet("edge2");
    kubelet.restartWith(FLAG);
    kubelet.runOnHost("rm -r /etc/selvedge/*");
    kubelet.powerOff();
    sh("kubectl delete node edge2");
    sh("kubectl -n selvedge delete pods --force --field-selector spec.nodeName=edge2");
    kubelet.powerOn();
    eventually(() -> assertThat(get("node/edge2", ".spec.taints")).contains("uninitialized"));
    assertThat(internalIp("edge2")).isEmpty();
    sh("kubectl label node edge2 node-role.kubernetes.io/edge= selvedge.io/site=shop-b");
    // Deleting the Node has revoked its name, and the tokens from before the invitation.
    eventually(() -> sh("kubectl selvedge invite --tokens edge2"));
    sh("kubectl -n selvedge delete pods --field-selector spec.nodeName=edge2");
    awaitGatewayAddress("edge2");
  }

  private void joinEdge3BeforeItsKubelet() throws IOException {
    // The lab's API server publishes no endpoint itself.
    sh("kubectl apply -f " + MANIFESTS.resolve("api-server.template").toAbsolutePath());
    var output = lab().files().resolve("nodes/edge3/invitation");
    sh("timeout 4m kubectl selvedge invite edge3 >%s 2>&1 &".formatted(output));
    eventually(() -> assertThat(output).content().contains("selvedge join "));
    // The lab's hosts with kubelets have no systemd, so this starts the command of its unit.
    var kubelet = lab().kubelet("edge3");
    kubelet.runOnHost(
        """
        set -e
        selvedge() {
          %1$s/bin/java @%2$s/cli.jvmoptions -Dselvedge.dist=%2$s -cp %2$s/selvedge.jar io.selvedge.cli.Selvedge "$@"
        }
        cp /run/debian-plugins/* /usr/lib/cni
        grep -oP 'selvedge join \\K\\S+' %3$s | selvedge join -
        mapfile -t agent < <(selvedge node --config /etc/selvedge/node.conf --print)
        setsid "${agent[@]}" </dev/null &>%4$s &
        """
            .formatted(
                System.getProperty("java.home"),
                LabUnderTest.checkout().toAbsolutePath().resolve("target/dist"),
                output,
                output.resolveSibling("agent.log")));
    eventually(() -> assertThat(lab().unhealthyNodes()).doesNotContainKey("edge3"));
    eventually(() -> kubelet.runOnHost("socat -u /dev/null TCP:10.96.0.1:443,connect-timeout=2"));
    kubelet.restartWith(FLAG + " --kubeconfig=" + kubeconfigForClusterIp("system-node-edge3"));
    awaitGatewayAddress("edge3");
    assertThat(sh("kubectl -n selvedge get pods -o jsonpath={..spec.nodeName}"))
        .doesNotContain("edge3");
  }

  private Path kubeconfigForClusterIp(String user) throws IOException {
    var directory = lab().files().resolve("kubernetes");
    return Files.writeString(
        directory.resolve(user + "-private.kubeconfig"),
        Files.readString(directory.resolve(user + ".kubeconfig"))
            .replaceFirst(
                "(tls-server-name: localhost, )?server: \"[^\"]*\"",
                "tls-server-name: localhost, server: \"https://10.96.0.1:443\""));
  }

  private void awaitGatewayAddress(String node) {
    eventually(() -> {
      assertThat(internalIp(node))
          .isEqualTo(get("node/" + node, ".spec.podCIDR").replace("0/24", "1"));
      assertThat(get("node/" + node, ".spec.taints")).isEmpty();
    });
    progress.print(node + " has its gateway address");
  }

  /** Each pod logs and serves the name of its node. */
  private void checkCommandsReach(String node) {
    eventually(() -> {
      var pod = pod("app=web", node);
      assertThat(sh("kubectl logs " + pod)).isEqualTo(node + "\n");
      assertThat(sh("kubectl exec %s -- /busybox cat /www/index.html".formatted(pod)))
          .isEqualTo(node + "\n");
      assertThat(
              sh(
                  """
                  kubectl port-forward %s 18080:8080 >/dev/null & trap "kill $!" EXIT
                  curl -sf -m 10 --noproxy '*' --retry 5 --retry-connrefused http://127.0.0.1:18080
                  """
                      .formatted(pod)))
          .isEqualTo(node + "\n");
      assertThat(fetchFromCloud(get(pod("app=exporter", node), ".status.podIP") + ":9100"))
          .isEqualTo(node + "\n");
      assertThat(sh("kubectl top node " + node)).containsPattern(node + " +\\d+m");
      assertThat(sh("kubectl top " + pod.replace('/', ' '))).containsPattern(" \\d+Mi");
    });
    progress.print("all commands reach " + node);
  }

  private void checkHostNetworkService() {
    for (var node : List.of("edge1", "edge2", "edge3")) {
      eventually(() -> assertThat(fetchFromCloud("10.96.0.91:9100")).isEqualTo(node + "\n"));
    }
  }

  private void checkAgentCommands() {
    for (var node : List.of("edge1", "edge2")) {
      eventually(() ->
          assertThat(sh("kubectl selvedge --node %s status -o json | jq -r .node".formatted(node)))
              .isEqualTo(node + "\n"));
    }
  }

  private void checkLogOfCrashingAgent() {
    var kubelet = lab().kubelet("edge1");
    kubelet.runOnHost("touch /etc/cni/net.d/fabedge.conflist");
    lab().process("edge1").kill();
    var agent =
        "-n selvedge "
            + sh("kubectl -n selvedge get pods -o name --field-selector spec.nodeName=edge1")
                .strip();
    eventually(() -> assertThat(get(agent, "..waiting.reason")).isEqualTo("CrashLoopBackOff"));
    assertThat(sh("kubectl logs " + agent)).contains("still has FabEdge's network");
    kubelet.runOnHost("rm /etc/cni/net.d/fabedge.conflist");
  }

  private void checkIsolatedEdgeIsUnreachable() {
    var logs = "timeout 10 kubectl logs " + pod("app=web", "edge2");
    sh(logs);
    sh("kubectl label node edge2 selvedge.node-restriction.kubernetes.io/cloud-access=false");
    eventually(() -> sh("! " + logs));
    var connect =
        "socat -u /dev/null TCP:%s:10250,connect-timeout=3".formatted(internalIp("edge2"));
    sh("! " + connect);
    assertThat(
            ProcessRunner.run(lab().netns("cloud1-a").command(List.of("sh", "-c", connect)), "")
                .err())
        .contains("timed out");
    sh(connect.replace(internalIp("edge2"), internalIp("edge3")));
  }

  private String fetchFromCloud(String address) {
    return lab().netns("cloud1-a").runOrThrow("curl", "-sf", "-m5", "--noproxy", "*", address);
  }

  private String pod(String selector, String node) {
    return sh("kubectl get pods -o name -l %s --field-selector spec.nodeName=%s"
            .formatted(selector, node))
        .strip();
  }

  private String internalIp(String node) {
    return get("node/" + node, ".status.addresses[?(@.type==\"InternalIP\")].address");
  }

  private String get(String object, String path) {
    return sh("kubectl get %s -o 'jsonpath={%s}'".formatted(object, path));
  }

  private String doctor() {
    return sh("kubectl selvedge doctor || true");
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .ignoreExceptions()
        .untilAsserted(assertion);
  }

  private String sh(String line) {
    return ProcessRunner.runOrThrow(lab().shellCommand("set -o pipefail; " + line), "");
  }

  private Lab lab() {
    return session.open();
  }
}
