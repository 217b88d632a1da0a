// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Declares lab pods to the authority, so that network policies can select them. A pod becomes a Pod
 * object in the lab's API server, or the file {@code pod-NAME.yaml} in its manifest directory. Pods
 * without labels, named ports and a namespace are not declared.
 */
record LabPodManifests(LabPaths paths) {
  /** Returns the UID of a pod, which does not change when the pod restarts. */
  String uid(LabTopology.Pod pod) {
    var assigned = paths.podUid(pod.name());
    try {
      return Files.exists(assigned)
          ? Files.readString(assigned)
          : UUID.nameUUIDFromBytes(pod.id().getBytes(StandardCharsets.UTF_8)).toString();
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + assigned, unreadable);
    }
  }

  /** Creates or updates the declaration of a pod, if it needs one or already has one. */
  void declare(Lab lab, LabTopology.Pod pod) {
    if (!pod.isDeclared() && !exists(pod)) {
      return;
    }
    if (lab.hasKubernetes()) {
      apply(lab, pod);
    } else {
      write(file(pod), manifest(pod, uid(pod), status(lab, pod)));
    }
  }

  /** Writes the current addresses into the status of a declared pod, as a kubelet does. */
  void reportAddresses(Lab lab, LabTopology.Pod pod) {
    if (!exists(pod)) {
      return;
    }
    if (lab.hasKubernetes()) {
      lab.runKubectl(
          "patch",
          "pod",
          pod.name(),
          "--namespace=" + pod.namespace(),
          "--subresource=status",
          "--type=merge",
          "-p",
          "status: " + status(lab, pod));
    } else {
      declare(lab, pod);
    }
  }

  /** Applies a Pod object to the API server, and creates its namespace if that is missing. */
  void apply(Lab lab, LabTopology.Pod pod) {
    var namespace = "--namespace=" + pod.namespace();
    // These commands fail if the objects exist. Any other failure also fails the next command.
    ProcessRunner.run(lab.kubectl(List.of("create", "namespace", pod.namespace())), "");
    ProcessRunner.run(lab.kubectl(List.of("create", "serviceaccount", "default", namespace)), "");
    var apply = new ArrayList<>(List.of("apply", "-f", "-", "-o", "jsonpath={.metadata.uid}"));
    if (Files.exists(paths.podUid(pod.name()))) {
      // The node of a Pod is immutable, so a pod that has moved must be replaced.
      apply.addAll(List.of("--force", "--grace-period=0"));
    }
    var uid = ProcessRunner.runOrThrow(lab.kubectl(apply), manifest(pod, "", "{}"));
    write(paths.podUid(pod.name()), uid.strip());
  }

  /** Deletes the declaration of a pod, if it has one. */
  void delete(Lab lab, LabTopology.Pod pod) {
    if (Files.exists(paths.podUid(pod.name()))) {
      lab.runKubectl(
          "delete",
          "pod",
          pod.name(),
          "--namespace=" + pod.namespace(),
          "--force",
          "--ignore-not-found");
    }
    Lab.delete(paths.podUid(pod.name()));
    Lab.delete(file(pod));
  }

  private boolean exists(LabTopology.Pod pod) {
    return Files.exists(paths.podUid(pod.name())) || Files.exists(file(pod));
  }

  private Path file(LabTopology.Pod pod) {
    return paths.intent().resolve("pod-" + pod.name() + ".yaml");
  }

  private String status(Lab lab, LabTopology.Pod pod) {
    var addresses = LabPods.addresses(lab.pods().netns(pod));
    return addresses.isEmpty()
        ? "{}"
        : json(
            Map.of(
                "phase", "Running",
                "podIP", addresses.getFirst(),
                "podIPs", addresses.stream().map(ip -> Map.of("ip", ip)).toList()));
  }

  /**
   * Returns the Pod manifest of a lab pod.
   *
   * @param uid empty to let the API server assign the UID
   */
  String manifest(LabTopology.Pod pod, String uid, String status) {
    return
"""
# Written by the lab. To change the labels, run 'selvedge lab pod label'.
apiVersion: v1
kind: Pod
metadata: { name: '%s', namespace: '%s', labels: %s%s }
spec:
  nodeName: '%s'
  automountServiceAccountToken: false
  tolerations:
  - { key: node.kubernetes.io/unreachable, operator: Exists }
  - { key: node.kubernetes.io/not-ready, operator: Exists }
  containers: [{ name: idle, image: "localhost/pause:1", args: [%s], ports: %s }]
status: %s
"""
        .formatted(
            pod.name(),
            pod.namespace(),
            json(pod.labels()),
            uid.isEmpty() ? "" : ", uid: '%s'".formatted(uid),
            pod.node(),
            paths.netns(pod.name()).name(),
            json(ports(pod)),
            status);
  }

  /** Returns the named ports of a pod as the {@code ports} field of a container. */
  static List<Map<String, Object>> ports(LabTopology.Pod pod) {
    return pod.ports().stream()
        .map(port ->
            Map.<String, Object>of(
                "name", port.name(),
                "containerPort", port.port(),
                "protocol", port.protocol().name()))
        .toList();
  }

  private static String json(Object value) {
    try {
      return JSON.std.asString(value);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private static void write(Path file, String text) {
    try {
      AtomicFile.write(file, text);
    } catch (IOException failed) {
      throw new LabException("failed to write " + file, failed);
    }
  }
}
