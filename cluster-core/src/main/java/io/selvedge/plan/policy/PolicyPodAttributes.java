// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.PodIdentity;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a pod that network policies evaluate, some of which may be unknown.
 *
 * @param namespace empty, like the name, if the pod is not identified
 * @param labels null if the labels are unknown
 * @param ports the named container ports, or null if they are unknown
 */
public record PolicyPodAttributes(
    String namespace,
    String name,
    @Nullable Map<String, String> labels,
    @Nullable List<PodIdentity.NamedPort> ports) {
  /** A pod of this cluster about which nothing else is known. */
  public static final PolicyPodAttributes UNKNOWN = new PolicyPodAttributes("", "", null, null);

  public static PolicyPodAttributes of(PodIdentity pod) {
    return pod.isOversized()
        ? new PolicyPodAttributes(pod.namespace(), pod.name(), null, null)
        : new PolicyPodAttributes(pod.namespace(), pod.name(), pod.labels(), pod.ports());
  }

  /** Returns {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }
}
