// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Map;

/**
 * A pod as observed on its host, independently of the Kubernetes API.
 *
 * @param labels the pod's labels; empty if the source does not provide them
 */
public record RunningPod(
    String namespace,
    String name,
    List<IpAddress> addresses,
    Map<String, String> labels,
    Readiness readiness) {
  public RunningPod {
    addresses = List.copyOf(addresses);
    labels = Map.copyOf(labels);
  }

  /**
   * The readiness of a pod as known on its host. Only the kubelet can confirm that a pod is ready;
   * a container runtime can only show that it is not.
   */
  public enum Readiness {
    READY,
    UNREADY,
    UNKNOWN
  }

  /** Returns the pod's identifier as {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }

  /**
   * Returns whether the pod belongs to the Service, either because its labels match the selector or
   * because the API lists a pod with the same name on any node.
   */
  boolean belongsTo(ServiceSpec service) {
    var selector = service.options().selector();
    return namespace.equals(service.namespace())
        && ((!selector.isEmpty() && labels.entrySet().containsAll(selector.entrySet()))
            || service.pods().stream().anyMatch(pod -> pod.name().equals(name)));
  }
}
