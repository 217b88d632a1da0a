// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Adds, labels and removes the pods of a running lab. Unlike {@link LabFaultInjector}, it also
 * updates the API server or the manifests. It does not wait for the nodes to receive the change.
 * Each method returns the lab with its updated topology.
 */
public final class LabPodEditor {
  private static final String LABEL_WORD = "[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?";
  private static final Pattern LABEL =
      Pattern.compile("([a-z0-9.-]{1,253}/)?" + LABEL_WORD + "=(" + LABEL_WORD + ")?");

  private final Lab lab;
  private final LabPods pods;
  private final LabPodManifests manifests;

  LabPodEditor(LabPaths paths, Lab lab) {
    if (LabKubelets.isEnabled(paths)) {
      throw new LabException(
          ExitCode.USAGE,
          "the pods of this lab are managed by kubelets; use 'selvedge lab kubectl'");
    }
    this.lab = lab;
    this.pods = lab.pods();
    this.manifests = new LabPodManifests(paths);
  }

  /** Declares a new pod and starts it. */
  public Lab add(LabTopology.Pod pod) {
    lab.host(pod.node());
    var topology = lab.topology();
    var problem = LabManifestParser.nameProblem(pod.name(), topology.nodes(), topology.pods());
    if (problem != null) {
      throw new LabException(ExitCode.USAGE, problem + "; choose another name");
    }
    if (!LabManifestParser.isValidName(pod.namespace())) {
      throw new LabException(
          ExitCode.USAGE,
          "'%s' is not a valid namespace; use lower-case letters, digits and hyphens"
              .formatted(pod.namespace()));
    }
    requireValid(pod.labels());
    manifests.declare(lab, pod);
    var updated = lab.save(topology.withPod(pod));
    pods.add(pod);
    manifests.reportAddresses(lab, pod);
    return updated;
  }

  /**
   * Replaces the labels of a pod, and reports its current addresses. If the API server assigns a
   * new UID, the pod is attached again, because its node identifies it by that UID.
   */
  public Lab label(String name, Map<String, String> labels) {
    requireValid(labels);
    var pod = lab.topology().pod(name).withLabels(labels);
    var uid = manifests.uid(pod);
    manifests.declare(lab, pod);
    if (!uid.equals(manifests.uid(pod))) {
      pods.detach(pod);
      pods.attach(pod);
    }
    manifests.reportAddresses(lab, pod);
    return lab.save(lab.topology().withPod(pod));
  }

  /** Stops a pod and deletes its declaration. */
  public Lab remove(String name) {
    var pod = lab.topology().pod(name);
    pods.remove(pod);
    manifests.delete(lab, pod);
    return lab.save(lab.topology().withoutPod(name));
  }

  private static void requireValid(Map<String, String> labels) {
    labels.forEach((key, value) -> {
      if (!LABEL.matcher(key + "=" + value).matches()) {
        throw new LabException(
            ExitCode.USAGE,
            "'%s=%s' is not a valid label; use a label such as app=web".formatted(key, value));
      }
    });
  }
}
