// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.plan.service.RunningPod;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/**
 * Adds readiness and current labels from the kubelet's Pods API (KEP-4188) to the pods reported by
 * the container runtime. The kubelet is not used to list pods, because a kubelet that starts while
 * the API server is unreachable knows no pods.
 */
record KubeletPodStatusMerger(Path socket) {
  List<RunningPod> enrich(List<RunningPod> running) throws IOException {
    var known = new HashMap<String, ProtobufFieldReader>();
    for (var pod :
        new UnixGrpcClient(socket).call("/v1alpha1.Pods/ListPods", new byte[0]).messages(1)) {
      known.put(pod.message(1).text(3) + "/" + pod.message(1).text(1), pod);
    }
    var enriched = new ArrayList<RunningPod>();
    for (var pod : running) {
      var kubeletPod = known.get(pod.id());
      // If the address differs, the kubelet's data describes a previous incarnation of the
      // pod.
      boolean same =
          kubeletPod != null
              && PodSandboxes.address(kubeletPod.message(3).text(6))
                  .anyMatch(pod.addresses()::contains);
      enriched.add(
          kubeletPod == null || !same
              ? pod
              : new RunningPod(
                  pod.namespace(),
                  pod.name(),
                  pod.addresses(),
                  kubeletPod.message(1).stringMap(11),
                  readiness(pod, kubeletPod)));
    }
    return enriched;
  }

  /**
   * Returns the readiness of a pod, normally from the kubelet's Ready condition. That condition is
   * not used if the pod has no running container or is terminating. The kubelet continues to report
   * a terminating pod as ready, although Services should no longer send new connections to it.
   */
  private static RunningPod.Readiness readiness(RunningPod pod, ProtobufFieldReader kubeletPod)
      throws IOException {
    if (pod.readiness() == RunningPod.Readiness.UNREADY || kubeletPod.message(1).has(9)) {
      return pod.readiness();
    }
    for (var condition : kubeletPod.message(3).messages(2)) {
      if (condition.text(1).equals("Ready")) {
        return condition.text(2).equals("True")
            ? RunningPod.Readiness.READY
            : RunningPod.Readiness.UNREADY;
      }
    }
    return pod.readiness();
  }
}
