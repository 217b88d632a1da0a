// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.node.NodeMain;
import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.kubernetes.ControlPlaneFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Emulates the kubelet of a lab host. While a Selvedge pod is scheduled on the host, this class
 * runs the node agent as a plain process from the current build, instead of the pod's container
 * image.
 *
 * <p>It connects to the API server with the Node's identity and over the lab's network, so
 * simulated network partitions affect it too. An agent joins the fabric with a service account
 * token bound to its pod.
 */
final class FakeKubelet {
  private static final String READY =
      "status: { conditions: [{ type: Ready, status: 'True', reason: KubeletReady, message: '' }],"
          + " allocatable: { pods: 9, cpu: 2, memory: 2Gi } }";

  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);

  private final LabPaths paths;
  private final Lab lab;
  private final String node;
  private final List<String> kubectl;
  private String runningPod = "";

  private record Pod(
      String name,
      boolean deleted,
      String audience,
      String invitation,
      List<String> arguments,
      String ready,
      List<String> settings,
      String endpointKey) {
    static final String JSONPATH =
        "{.metadata.name}|{.metadata.deletionTimestamp}|{.spec..audience}|{.spec..secretKeyRef.name}|{.spec.containers[0].args[*]}|{.status.conditions[?(@.type=='Ready')].status}|{.spec..env[?(@.name=='SELVEDGE_SETTINGS')].value}|{.spec..configMapKeyRef.key}|{.spec..env[?(@.name=='SELVEDGE_NODE_SETTINGS')].value}{'\\n'}";

    static Pod of(String line) {
      var field = line.split("\\|", -1);
      return new Pod(
          field[0],
          !field[1].isEmpty(),
          field[2],
          field[3],
          List.of(field[4].split(" (?=[-\\w.,]+:selvedge\\.)", -1)),
          field[5],
          Stream.concat(
                  Stream.of(field[6].split(" ", -1)),
                  Stream.of(field[8].isEmpty() ? "" : "selvedge.settings=" + field[8]))
              .filter(each -> !each.isEmpty())
              .toList(),
          field[7]);
    }
  }

  private FakeKubelet(LabPaths paths, String node) {
    this.paths = paths;
    this.lab = Lab.open(paths);
    this.node = node;
    var kubeconfig = new ControlPlaneFiles(paths.kubernetes(), 0).kubeconfig("system:node:" + node);
    this.kubectl =
        paths
            .netns(node)
            .enter(
                List.of(
                    LabKubernetes.programs(paths).path("kubectl"),
                    "--kubeconfig=" + kubeconfig,
                    "--namespace=selvedge",
                    "--request-timeout=10s"));
  }

  /**
   * Starts one process that emulates the kubelets of all hosts. The process exits when the lab is
   * removed.
   */
  static void start(LabPaths paths, Lab lab) throws IOException {
    // Grant the nodes read access to status subresources. The fake kubelet updates status with
    // kubectl, which, unlike a real kubelet, reads an object before patching it.
    lab.runKubectl(
        "create",
        "clusterrole",
        "fake-kubelet",
        "--verb=get",
        "--resource=nodes/status,pods/status");
    lab.runKubectl(
        "create",
        "clusterrolebinding",
        "fake-kubelet",
        "--clusterrole=fake-kubelet",
        "--group=system:nodes");
    var command = new ArrayList<>(List.of("setsid"));
    command.addAll(
        JvmCommand.of(FakeKubelet.class.getName(), List.of(paths.base().toString(), paths.lab())));
    new ProcessBuilder(paths.netns(LabTopology.WAN).enter(command))
        .redirectInput(new File("/dev/null"))
        .redirectOutput(paths.kubernetes().resolve("kubelets.log").toFile())
        .redirectErrorStream(true)
        .start();
  }

  public static void main(String[] lab) {
    var paths = new LabPaths(Path.of(lab[0]), lab[1]);
    Lab.fabric(paths)
        .members()
        .keySet()
        .forEach(node -> {
          var kubelet = new FakeKubelet(paths, node);
          Thread.ofPlatform().start(kubelet::sendHeartbeats);
          Thread.ofPlatform().start(kubelet::run);
        });
  }

  /**
   * Renews the Node's lease and its Ready condition for as long as the lab exists. Patching an
   * unchanged condition has no effect.
   */
  private void sendHeartbeats() {
    while (Files.exists(paths.fabric())) {
      try {
        ProcessRunner.runOrThrow(
            kubectl(
                "apply",
                "--namespace=kube-node-lease",
                "--server-side",
                "--validate=false",
                "--filename=-"),
            """
            apiVersion: coordination.k8s.io/v1
            kind: Lease
            metadata: { name: %1$s }
            spec: { holderIdentity: %1$s, leaseDurationSeconds: 40, renewTime: "%2$s.000000Z" }
            """
                .formatted(
                    node,
                    Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replace("Z", "")));
        runKubectl("patch", "node", node, "--subresource=status", "-p", READY);
        Await.sleep(HEARTBEAT_INTERVAL);
      } catch (LabException failed) {
        System.err.println(node + ": " + failed.getMessage());
        Await.sleep(Duration.ofSeconds(1));
      }
    }
  }

  private void run() {
    while (Files.exists(paths.fabric())) {
      try {
        watch();
      } catch (IOException | LabException failed) {
        System.err.println(node + ": " + failed.getMessage());
      }
      Await.sleep(Duration.ofSeconds(1));
    }
  }

  /**
   * Watches the node's pods and reconciles each change, until the request times out after ten
   * seconds. Without the timeout, a watch whose connection was broken by a network partition would
   * hang and never be restarted.
   */
  private void watch() throws IOException {
    var watch =
        new ProcessBuilder(
                kubectl(
                    "get",
                    "pods",
                    "--watch",
                    "--field-selector=spec.nodeName=" + node,
                    "-o",
                    "jsonpath=" + Pod.JSONPATH))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (var lines = watch.inputReader(StandardCharsets.UTF_8)) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        reconcile(Pod.of(line));
      }
    } finally {
      watch.destroyForcibly();
    }
  }

  private void reconcile(Pod pod) throws IOException {
    if (pod.deleted()) {
      if (pod.name().equals(runningPod)) {
        stop();
      }
      runKubectl("delete", "pod", pod.name(), "--force", "--ignore-not-found", "--wait=false");
      return;
    }
    if (!pod.name().equals(runningPod)) {
      stop();
      if (Files.notExists(paths.enrollment(node))) {
        join(pod);
      }
      Files.write(
          paths.options(node),
          Stream.concat(
                  pod.settings().stream(),
                  pod.arguments().stream()
                      .map(each -> each.split(":", 2))
                      .filter(each -> ("," + each[0] + ",").contains("," + node + ","))
                      .map(each -> each[1]))
              .map(each -> "'-D" + each + "'")
              .toList());
      lab.process(node).start();
      runningPod = pod.name();
    }
    var status = lab.status(node);
    boolean ready = status != null && status.isHealthy();
    if (!pod.ready().equals(ready ? "True" : "False")) {
      runKubectl(
          "patch",
          "pod",
          runningPod,
          "--subresource=status",
          "-p",
          "status: { phase: Running, conditions: [{ type: Ready, status: '%s' }], containerStatuses: [{ name: node, ready: %s, state: { running: {} } }] }"
              .formatted(ready ? "True" : "False", ready));
    }
  }

  private void stop() {
    runningPod = "";
    if (lab.process(node).pid().isPresent()) {
      lab.process(node).kill();
    }
  }

  private void join(Pod pod) throws IOException {
    var join = new ArrayList<>(List.of("join", "-", "--folder=" + paths.enrollment(node)));
    String joinInput;
    if (pod.invitation().isEmpty()) {
      var token = paths.node(node).resolve("token");
      AtomicFile.writeSecret(
          token,
          runKubectl(
              "create",
              "token",
              "agent",
              "--audience=" + pod.audience(),
              "--bound-object-kind=Pod",
              "--bound-object-name=" + pod.name(),
              "--bound-object-uid="
                  + runKubectl("get", "pod", pod.name(), "--template={{.metadata.uid}}")));
      join.add("--token-file=" + token);
      var template = "--template={{.data.%s}}".formatted(pod.endpointKey());
      joinInput = runKubectl("get", "configmap", "entrance", template);
    } else {
      joinInput =
          runKubectl(
              "get", "secret", pod.invitation(), "--template={{.data.invitation | base64decode}}");
    }
    ProcessRunner.runOrThrow(
        paths.netns(node).enter(JvmCommand.of(NodeMain.class.getName(), join)), joinInput);
  }

  private String runKubectl(String... arguments) {
    return ProcessRunner.runOrThrow(kubectl(arguments), "");
  }

  private List<String> kubectl(String... arguments) {
    return Stream.concat(kubectl.stream(), Stream.of(arguments)).toList();
  }
}
