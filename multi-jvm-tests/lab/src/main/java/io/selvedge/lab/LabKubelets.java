// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs a real kubelet and containerd on each lab host. Selvedge is {@linkplain HelmInstaller
 * installed} from its container images. The kubelets start the cloud pod, which contains the
 * operator, then the agent pods that the operator creates, and the lab's test pods. The agents join
 * with their service account tokens.
 */
record LabKubelets(LabPaths paths, Lab lab) {

  private static final Map<String, String> DEFAULT_LABELS = Map.of("app", "lab");
  private static final String SCRIPT = "multi-jvm-tests/kubernetes/machine";

  /** Returns whether the lab runs real kubelets. */
  static boolean isEnabled(LabPaths paths) {
    return Files.exists(paths.root().resolve("images.tar"));
  }

  /**
   * Boots all hosts, and waits until they have loaded the container images and their kubelets have
   * reported to the API server. Selvedge is not yet installed on any host.
   */
  void up() throws IOException {
    ProcessRunner.runOrThrow(script(), "image", paths.root().toString());
    var kubernetes = LabKubernetes.of(paths, lab.fabric());
    kubernetes.prepareForKubelets(lab);
    for (var node : lab.fabric().members().keySet()) {
      List.of(paths.enrollment(node), paths.data(node), paths.authority(node)).forEach(Lab::delete);
      boot(node);
    }
    try {
      kubernetes.awaitKubelets();
    } catch (LabException notStarted) {
      throw new LabException(
          notStarted.getMessage() + LabBuilder.unhealthyNodeLogs(lab), notStarted);
    }
  }

  /** Starts containerd and the kubelet of a lab host, without waiting for them to become ready. */
  void boot(String node) throws IOException {
    var command =
        List.of(
            "setsid",
            "unshare",
            "--mount",
            "--pid",
            "--uts",
            "--fork",
            "--kill-child",
            "--mount-proc",
            script(),
            "up",
            paths.root().toString(),
            node,
            lab.host(node).address().toString(),
            LabKubernetes.programs(paths, "kubelet").path("kubelet"));
    new ProcessBuilder(paths.netns(node).enter(command))
        .redirectInput(new File("/dev/null"))
        .redirectOutput(ProcessBuilder.Redirect.appendTo(paths.log(node).toFile()))
        .redirectErrorStream(true)
        .start();
  }

  /**
   * Starts the lab's test pods through the kubelets, and registers each pod's network namespace
   * under the name that the lab uses for it.
   */
  void pods(Duration timeout) {
    for (var pod : lab.topology().pods()) {
      new LabPodManifests(paths)
          .apply(lab, pod.labels().isEmpty() ? pod.withLabels(DEFAULT_LABELS) : pod);
    }
    for (var pod : lab.topology().pods()) {
      var netns = paths.netns(pod.name()).name();
      if (!Await.until(timeout, () -> processOf(netns).isPresent())) {
        throw new LabException(
            "pod %s is not running after %d s%n%s%s"
                .formatted(
                    pod.name(),
                    timeout.toSeconds(),
                    ProcessRunner.run(
                            lab.kubectl(
                                List.of("get", "events", "-A", "--field-selector=type=Warning")),
                            "")
                        .out(),
                    LabBuilder.unhealthyNodeLogs(lab)));
      }
      ProcessRunner.runOrThrow(
          "ip", "netns", "attach", netns, Long.toString(processOf(netns).orElseThrow().pid()));
      lab.pods().startServers(pod);
    }
  }

  private static Optional<ProcessHandle> processOf(String netns) {
    return ProcessHandle.allProcesses()
        .filter(each ->
            each.info().commandLine().filter(line -> line.endsWith("wait " + netns)).isPresent())
        .findFirst();
  }

  /**
   * Returns the log file of the most recent Selvedge container on a host, or null if no such
   * container has run yet.
   */
  static @Nullable Path lastLog(Path hostDirectory) throws IOException {
    var pods = hostDirectory.resolve("pods");
    if (Files.notExists(pods)) {
      return null;
    }
    try (var logs = Files.walk(pods)) {
      return logs.filter(each -> each.resolveSibling("").endsWith("node"))
          .max(Comparator.comparingLong(each -> each.toFile().lastModified()))
          .orElse(null);
    }
  }

  /** Cleans up after the kubelets. Call this method after all processes of the lab have exited. */
  static void cleanUp(LabPaths paths) {
    paths.clusters().forEach(LabKubelets::cleanUp);
    if (isEnabled(paths)) {
      ProcessRunner.run(List.of(script(), "tidy", paths.root().toString()), "");
    }
  }

  private static String script() {
    return LabKubernetes.checkout().resolve(SCRIPT).toAbsolutePath().normalize().toString();
  }
}
