// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.NodeInvitation;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code selvedge install}, {@code upgrade} and {@code uninstall} with a real API server and
 * the real Helm 3 and Helm 4. The test writes the status that kubelets and the operator would
 * write.
 */
@Tag("kubernetes")
class InstallCommandsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final String CLUSTER =
      """
      { apiVersion: v1, kind: Namespace, metadata: { name: selvedge } }
      ---
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: uninstall, namespace: selvedge }
      spec:
        selector: { matchLabels: { app: earlier } }
        template:
          metadata: { labels: { app: earlier } }
          spec:
            nodeSelector: { nowhere: "" }
            initContainers: [{ name: leave, image: none, env: [{ name: SELVEDGE_PURGE, value: "yes" }] }]
            containers: [{ name: done, image: none }]
      ---
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: kube-flannel-ds, namespace: kube-system }
      spec:
        selector: { matchLabels: { app: flannel } }
        template:
          metadata: { labels: { app: flannel } }
          spec: { containers: [{ name: flannel, image: flannel }] }
      ---
      apiVersion: v1
      kind: ConfigMap
      metadata: { name: kubeadm-config, namespace: kube-system }
      data: { ClusterConfiguration: "{ clusterName: beijing, networking: { podSubnet: 10.244.0.0/16 } }" }
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud1, labels: { kubernetes.io/os: linux } }
      status:
        addresses: [{ type: ExternalIP, address: 203.0.113.9 }]
        allocatable: { cpu: "4", memory: 8Gi, pods: "100" }
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud2, labels: { kubernetes.io/os: linux } }
      status: { conditions: [{ type: Ready, status: Unknown }] }
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: edge1, labels: { kubernetes.io/os: linux } }
      spec: { podCIDR: 10.244.9.0/24, podCIDRs: [10.244.9.0/24] }
      status:
        conditions: [{ type: Ready, status: Unknown }]
        nodeInfo: { kubeletVersion: v1.32.0-kubeedge-v1.23.1 }
      """;

  @TempDir private Path directory = Path.of("");

  /** A command that runs in the background. */
  private record Invocation(CompletableFuture<Integer> exit, StringWriter out, StringWriter err) {
    Invocation expect(int code) throws Exception {
      assertThat(exit.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .as("%s%s", err, out)
          .isEqualTo(code);
      System.out.print(err + "" + out);
      return this;
    }

    void awaitMessage(String text) {
      awaitThat("the message '%s'".formatted(text), () -> err.toString().contains(text));
    }

    /** Waits for a condition, and fails with the output if the command ends without it. */
    void awaitThat(String description, Callable<Boolean> condition) {
      try {
        await().atMost(TIMEOUT).failFast(() -> exit.isDone() && !condition.call()).until(condition);
      } catch (ConditionTimeoutException | TerminalFailureException failed) {
        throw new AssertionError(
            "expected %s, but the command printed:%n%s%s".formatted(description, err, out), failed);
      }
    }
  }

  /**
   * A webhook that never responds blocks Helm's first hook, so that the test can interrupt the
   * installation. A finalizer would not, because Helm 4 does not wait for a hook's deletion.
   */
  private static String blockingWebhook(int port) {
    return """
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata: { name: block }
    webhooks:
    - name: block.example.com
      clientConfig: { url: "https://127.0.0.1:%d" }
      rules: [{ apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [daemonsets] }]
      admissionReviewVersions: [v1]
      sideEffects: None
      timeoutSeconds: 30
    """
        .formatted(port);
  }

  @ParameterizedTest
  @ValueSource(strings = {"helm3", "helm4"})
  void installsUpgradesAndUninstallsDespiteInterruptions(String helm) throws Exception {
    var program = KubernetesBinaries.find(Path.of("../.."), helm).path(helm);
    try (var cluster = ControlPlane.start()) {
      cluster.apply(CLUSTER);
      cluster.kubectl("taint", "node", "cloud1", "node.kubernetes.io/not-ready-");
      var workstation = new Workstation(cluster, program, directory.resolve("keys"));
      workstation.checkNothingChangesBeforeTheChecksPass();
      workstation.checkInterruptedInstall();
      workstation.checkInterruptedUpgrade();
      workstation.checkTimeoutAndRollback();
      workstation.checkRollbackOfFailedHelmWait();
      workstation.mistypeTags();
      workstation.checkUninstallAndReinstall();
      workstation.checkPurgeAfterUninstall();
    }
  }

  private record Workstation(ControlPlane cluster, String helm, Path keys) {
    void checkNothingChangesBeforeTheChecksPass() throws Exception {
      var before = state();
      assertThat(run("upgrade", "--dry-run").expect(ExitCode.NOT_FOUND.code()).err().toString())
          .contains("run 'selvedge install'");
      assertThat(install("--dry-run", "--patch-daemonsets").expect(1).err().toString())
          .contains("--skip-check cni", "selvedge enroll root");
      var production =
          install(
                  "--dry-run",
                  "--profile=production",
                  "--authority-node=cloud2",
                  "--skip-check=cni,nodes")
              .expect(0);
      assertThat(production.out().toString()).contains("authorityNode: \"cloud2\"");
      var member = install("--dry-run", "--skip-check=cni", "--token=" + token()).expect(0);
      assertThat(member.out() + "" + member.err())
          .contains("role: \"member\"", "create secret generic cluster-token")
          .doesNotContain(token());
      var dryRun = install("--dry-run", "--skip-check=cni", "--set=cluster.zone=no").expect(0);
      assertThat(dryRun.out().toString())
          .startsWith("agent:\n")
          .contains(
              "name: \"beijing\"",
              "zone: \"no\"",
              "serviceClusterIPRange: [\"10.96.0.0/16\"]",
              "placement: \"Pods\"");
      assertThat(dryRun.err().toString())
          .contains("kubectl label --overwrite node cloud2 node-role.kubernetes.io/cloud-agent=");
      assertThat(install().expect(1).err().toString())
          .contains("kubectl -n kube-system patch daemonset kube-flannel-ds");
      assertThat(install("--patch-daemonsets", "--set=cluster.nmae=x").expect(1).err().toString())
          .contains("nmae");
      assertThat(keys).doesNotExist();
      assertThat(state()).isEqualTo(before);
      assertThat(cluster.kubectl("get", "nodes", "--show-labels")).doesNotContain("node-role");
      assertThat(cluster.kubectl("get", "crds", "-o", "name")).isEmpty();
    }

    void checkInterruptedInstall() throws Exception {
      try (var webhook = ServerSocketChannel.open()) {
        webhook.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        webhook.configureBlocking(false);
        cluster.apply(blockingWebhook(webhook.socket().getLocalPort()));
        var first = install("--patch-daemonsets");
        var request = new AtomicReference<SocketChannel>();
        first.awaitThat(
            "Helm's first hook",
            () -> {
              request.set(webhook.accept());
              return request.get() != null;
            });
        try (var _ = request.get()) {
          killHelmAt(first, "pending-install");
        }
      }
      cluster.kubectl("delete", "validatingwebhookconfiguration/block");
      assertThat(Files.getPosixFilePermissions(keys))
          .isEqualTo(PosixFilePermissions.fromString("rwx------"));
      assertThat(Files.getPosixFilePermissions(keys.resolve("root/root.key")))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      var root = Files.readString(keys.resolve("root/root.pub"));
      var pending = state();
      assertThat(install("--dry-run").expect(0).out().toString()).contains("beijing");
      assertThat(state()).isEqualTo(pending);

      var second = install("--set=monitoring.dashboard=true,cluster.zone=north");
      second.awaitMessage("waiting for the authority");
      assertThat(keys.resolve("root/root.pub")).hasContent(root);
      assertThat(kubectl("get", "secret/authority", "-o", "jsonpath={.data}"))
          .contains("root.pub")
          .doesNotContain("root.key");
      setStatus(
          second,
          "app.kubernetes.io/component=cloud",
          "initContainerStatuses: [{ name: strongswan, state: { waiting: { reason: ErrImagePull } }"
              + " }]");
      second.awaitMessage("on cloud1 cannot pull registry.example/selvedge-strongswan");
      becomeHealthy(second, "COMPLETE", "all pods are up to date");
      assertThat(second.expect(0).out().toString())
          .contains("1 of 1 nodes are healthy", keys.toString(), "cloud2, edge1");

      kubectl("delete", "secret/authority");
      assertThat(install().expect(0).err().toString()).contains("the Helm release is up to date");
      assertThat(kubectl("get", "secrets", "-o", "name")).hasLineCount(1);
      assertThat(install("--name=other").expect(2).err().toString()).contains("cannot be renamed");
    }

    void checkInterruptedUpgrade() throws Exception {
      var before = state();
      var preview = run("upgrade", "--dry-run", "--tag=next").expect(0);
      assertThat(preview.out().toString()).contains("tag: \"next\"", "zone: \"north\"");
      assertThat(preview.err().toString()).contains("would apply the CRDs");
      assertThat(install("--dry-run").expect(0).out().toString()).contains("zone: \"north\"");
      assertThat(run("uninstall", "--dry-run").expect(0).out().toString())
          .contains("would remove Selvedge from");
      assertThat(run("uninstall", "--dry-run", "--purge").expect(0).out().toString())
          .contains("the authority's keys");
      assertThat(state()).isEqualTo(before);

      var first = run("upgrade", "--tag=broken");
      first.awaitThat("the hook's pod", () -> !hookPod().isEmpty());
      killHelmAt(first, "pending-upgrade");
      var abandoned = hookPod();
      cluster.kubectl("delete", "crd/globalservices.dns.fabedge.io");

      var second = run("upgrade", "--set=cluster.zone=null,cluster.region=east");
      second.awaitThat("a new pod", () -> !List.of("", abandoned).contains(hookPod()));
      kubectl(
          "patch",
          "pod/try-images",
          "--subresource=status",
          "--patch=status: { phase: Succeeded }");
      second.awaitMessage("waiting for the operator");
      becomeHealthy(second, "COMPLETE", "the offline nodes are updated when they return: edge1");
      assertThat(second.expect(0).out().toString()).contains("when they return: edge1");
      assertThat(kubectl("get", "fabric/beijing", "-o", "jsonpath={.spec}"))
          .contains("east", "Pods")
          .doesNotContain("broken", "north");
      assertThat(kubectl("get", "configmaps", "-l", "grafana_dashboard", "-o", "name"))
          .isNotEmpty();
      assertThat(cluster.kubectl("get", "crds", "-o", "name")).contains("globalservices");
    }

    void checkTimeoutAndRollback() throws Exception {
      var start = Instant.now();
      assertThat(run("upgrade", "--tag=typo", "--timeout=20s").expect(1).err().toString())
          .contains("'helm upgrade' failed");
      assertThat(Duration.between(start, Instant.now()))
          .as("the hook never finishes")
          .isLessThan(Duration.ofSeconds(60));
      assertThat(run("rollback", "--dry-run").expect(0).out().toString())
          .contains("revision 2 (registry.example/selvedge-edge:");

      var abandoned = hookPod();
      var broken = run("upgrade", "--tag=broken", "--set=rollout.canary.first=true");
      broken.awaitThat("a new pod", () -> !List.of("", abandoned).contains(hookPod()));
      kubectl(
          "patch",
          "pod/try-images",
          "--subresource=status",
          "--patch=status: { phase: Succeeded }");
      broken.awaitMessage("waiting for the operator");
      becomeHealthy(broken, "STOPPED", "the rollout stopped at edge1");
      assertThat(broken.expect(1).err().toString())
          .contains("stopped at edge1", "selvedge rollback");
      assertThat(
              kubectl("get", "fabric/beijing", "-o", "jsonpath={.spec.workloads.rollout.canary}"))
          .isEqualTo("{\"first\":\"true\"}");

      var rollback = run("rollback");
      rollback.awaitMessage("waiting for the operator");
      becomeHealthy(rollback, "COMPLETE", "all pods are up to date");
      assertThat(rollback.expect(0).out().toString())
          .contains("finished the rollback to Helm revision 2");
      assertThat(run("rollback").expect(0).err().toString()).contains("already at this revision");
      assertThat(kubectl("get", "fabric/beijing", "-o", "jsonpath={.spec}"))
          .contains("east")
          .doesNotContain("broken", "first");
    }

    /** The new authority crashes, and Helm marks the revision as failed after applying it. */
    void checkRollbackOfFailedHelmWait() throws Exception {
      assertThat(
              helmUpgrade(
                  "--set=connector.image.tag=crashes",
                  "--set=console.viewers[0].kind=Group,console.viewers[0].name=desk",
                  "--no-hooks",
                  "--wait",
                  "--timeout=3s"))
          .isNotZero();
      kubectl("delete", "pods", "-l", "app.kubernetes.io/component=cloud", "--force");
      var rollout = run("rollout");
      setStatus(
          rollout,
          "app.kubernetes.io/component=cloud",
          "containerStatuses: [{ name: node, state: { terminated: { exitCode: 1, message: boom } }"
              + " }]");
      assertThat(rollout.expect(1).err().toString()).contains("boom", "run 'selvedge rollback'");

      assertThat(run("rollback", "--no-wait").expect(0).err().toString())
          .contains("deleted the authority's pod");
      assertThat(kubectl("get", "daemonset/cloud", "-o", "jsonpath={.spec}"))
          .doesNotContain("crashes");
      assertThat(kubectl("get", "statefulsets", "-o", "name")).isEmpty();
    }

    /** Leaves a deployed, a failed and a pending revision, none of whose images exist. */
    void mistypeTags() throws Exception {
      var image = kubectl("get", "fabric/beijing", "-o", "jsonpath={.spec.workloads.image}");
      kubectl("patch", "configmap/operator", "--patch=data: { proven: '%s 1' }".formatted(image));
      assertThat(helmUpgrade("--set=agent.image.tag=nxet", "--no-hooks")).isZero();
      assertThat(helmUpgrade("--set=image.tag=nxet", "--timeout=2s")).isNotZero();
      var abandoned = hookPod();
      var pending = run("upgrade", "--tag=nxet2");
      pending.awaitThat("a new pod", () -> !List.of("", abandoned).contains(hookPod()));
      killHelmAt(pending, "pending-upgrade");
    }

    private int helmUpgrade(String... arguments) throws Exception {
      var command =
          new ArrayList<>(
              List.of(
                  helm,
                  "upgrade",
                  "selvedge",
                  "../../deploy/chart",
                  "--namespace=selvedge",
                  "--reuse-values",
                  "--kubeconfig=" + cluster.kubeconfig()));
      command.addAll(List.of(arguments));
      var process = new ProcessBuilder(command).redirectErrorStream(true).start();
      System.out.print(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
      return process.waitFor();
    }

    void checkUninstallAndReinstall() throws Exception {
      assertThat(run("uninstall").expect(2).err().toString()).contains("--yes");
      var uninstall = run("uninstall", "--yes");
      setStatus(uninstall, "job-name=clean-nodes", "phase: Succeeded");
      uninstall.awaitMessage("waiting for cloud1");
      assertThat(kubectl("get", "daemonset/uninstall", "-o", "jsonpath={.spec}"))
          .doesNotContain("nxet");
      assertThat(hookPod()).isEmpty();
      kubectl("delete", "pods", "-l", "selvedge.io/placement", "--force");
      setStatus(
          uninstall,
          "app.kubernetes.io/name=selvedge-uninstall",
          "conditions: [{ type: Ready, status: 'True' }]");
      assertThat(uninstall.expect(0).out().toString())
          .contains("the audit log on cloud1", "when they reconnect: cloud2, edge1");

      var elsewhere = new Workstation(cluster, helm, keys.resolveSibling("elsewhere"));
      assertThat(elsewhere.install("--no-wait").expect(0).err().toString())
          .contains("no keys were created");
      assertThat(elsewhere.keys()).doesNotExist();

      var purge = run("uninstall", "--yes", "--purge", "--no-wait");
      setStatus(purge, "job-name=clean-nodes", "phase: Succeeded");
      purge.expect(0);
      assertThat(
              kubectl(
                  "get",
                  "daemonset/uninstall",
                  "-o",
                  "jsonpath={..initContainers[0].env[?(@.name==\"SELVEDGE_PURGE\")].value}"))
          .isEqualTo("yes");
      var member =
          elsewhere.install(
              "--no-wait",
              "--token-file=" + Files.writeString(keys.resolveSibling("token"), token()));
      assertThat(member.expect(0).err().toString())
          .contains("created the keys")
          .doesNotContain(token());
      assertThat(
              kubectl(
                  "get",
                  "secret/cluster-token",
                  "-o",
                  "go-template={{.data.token | base64decode}}"))
          .isEqualTo(token());
      assertThat(kubectl("get", "fabric/shanghai", "-o", "yaml")).contains("cluster-token-secret");
    }

    void checkPurgeAfterUninstall() throws Exception {
      cluster.kubectl("delete", "node/cloud2", "node/edge1");
      kubectl(
          "patch",
          "fabric/shanghai",
          "--subresource=status",
          "--type=merge",
          "--patch=status: { conditions: [] }");
      var uninstall = run("uninstall", "--yes");
      setStatus(uninstall, "job-name=clean-nodes", "phase: Succeeded");
      assertThat(cleanHost(uninstall)).contains("selvedge/uninstall without pods");
      assertThat(run("uninstall", "--dry-run").expect(0).out().toString())
          .contains("nothing was changed");
      assertThat(run("uninstall", "--dry-run", "--purge").expect(0).out().toString())
          .contains("the authority's keys");

      var purge = run("uninstall", "--yes", "--purge");
      purge.awaitMessage("waiting for cloud1");
      assertThat(kubectl("get", "daemonset/uninstall", "-o", "jsonpath={.spec.template}"))
          .contains("\"SELVEDGE_PURGE\",\"value\":\"yes\"");
      assertThat(cleanHost(purge)).doesNotContain("the audit log on");
      assertThat(state()).doesNotContain("uninstall", "selvedge-authority");
    }

    /** Acts as the kubelet of cloud1 until an uninstall ends, and returns its output. */
    private String cleanHost(Invocation uninstall) throws Exception {
      uninstall.awaitMessage("waiting for cloud1");
      kubectl("delete", "pods", "--all", "--force");
      setStatus(
          uninstall,
          "app.kubernetes.io/name=selvedge-uninstall",
          "conditions: [{ type: Ready, status: 'True' }]");
      return uninstall.expect(0).out().toString();
    }

    /** Returns the objects that the commands can change, for a comparison. */
    private String state() throws IOException {
      return kubectl(
          "get",
          "nodes,crds,daemonsets,secrets,configmaps",
          "--all-namespaces",
          "-o",
          "jsonpath={range .items[*]}{.metadata['name','generation','labels']}{'\\n'}{end}");
    }

    /** Returns the UID of the pod of the pre-upgrade hook, or an empty string. */
    private String hookPod() throws IOException {
      return kubectl(
              "get", "pod/try-images", "--ignore-not-found", "-o", "jsonpath={.metadata.uid}")
          .strip();
    }

    private static String token() {
      var bytes = Bytes.of(new byte[32]);
      var key = RecordPublicKey.ofHex("58" + "66".repeat(31));
      var expiry = Instant.parse("2100-01-01T00:00:00Z");
      return new ClusterSetToken(
              new NodeInvitation(
                  "shanghai",
                  "hangzhou",
                  List.of("192.0.2.1:7949"),
                  bytes,
                  expiry,
                  key,
                  key,
                  bytes,
                  bytes))
          .text();
    }

    private void becomeHealthy(Invocation command, String phase, String state) throws IOException {
      setStatus(
          command,
          "app.kubernetes.io/component=cloud",
          "initContainerStatuses: null, conditions: [{ type: Ready, status: 'True' }],"
              + " containerStatuses: [{ name: node, state: { running: {} } }]");
      kubectl(
          "patch",
          "fabric/beijing",
          "--subresource=status",
          "--type=merge",
          "--patch=status: { conditions: [] }");
      var generations =
          kubectl(
              "get",
              "fabric/beijing",
              "daemonset/cloud",
              "-o",
              "jsonpath={.items[*].metadata.generation}");
      cluster.apply(
          """
          apiVersion: v1
          kind: ConfigMap
          metadata: { name: operator, namespace: selvedge }
          data: { observed: %s, phase: %s, state: "%s" }
          """
              .formatted(generations.replace(' ', '/'), phase, state));
    }

    private void setStatus(Invocation command, String selector, String fields) throws IOException {
      var pod = new AtomicReference<>("");
      command.awaitThat(
          "a pod with " + selector,
          () -> {
            pod.set(
                kubectl(
                    "get",
                    "pods",
                    "-l",
                    selector,
                    "--field-selector=spec.nodeName=cloud1,status.phase!=Succeeded",
                    "-o",
                    "name"));
            return !pod.get().isBlank();
          });
      kubectl(
          "patch",
          pod.get().strip(),
          "--subresource=status",
          "--patch=status: { %s }".formatted(fields));
    }

    private void killHelmAt(Invocation command, String status) throws Exception {
      command.awaitThat(
          "the status " + status,
          () -> !kubectl("get", "secrets", "-l", "status=" + status, "-o", "name").isBlank());
      ProcessHandle.current()
          .children()
          .filter(child -> child.info().commandLine().orElse("").contains("upgrade --install"))
          .forEach(ProcessHandle::destroyForcibly);
      command.expect(1);
    }

    private String kubectl(String... arguments) throws IOException {
      return cluster.kubectl(
          Stream.concat(Stream.of("--namespace=selvedge"), Stream.of(arguments))
              .toArray(String[]::new));
    }

    private Invocation install(String... arguments) {
      return run(
          Stream.concat(
                  Stream.of(
                      "install",
                      "--registry=registry.example",
                      "--connector=cloud1",
                      "--keys=" + keys),
                  Stream.of(arguments))
              .toArray(String[]::new));
    }

    private Invocation run(String... arguments) {
      var all =
          Stream.concat(
                  Stream.of(arguments),
                  Stream.of("--kubeconfig=" + cluster.kubeconfig(), "--helm=" + helm))
              .filter(each -> !arguments[0].equals("rollout") || !each.startsWith("--helm="))
              .toArray(String[]::new);
      var out = new StringWriter();
      var err = new StringWriter();
      var line =
          Selvedge.commandLine(all).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
      return new Invocation(
          CompletableFuture.supplyAsync(() -> line.execute(all), Thread::startVirtualThread),
          out,
          err);
    }
  }
}
