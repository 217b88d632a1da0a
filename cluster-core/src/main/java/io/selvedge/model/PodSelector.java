// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Map;

/**
 * Selects pods by their own labels and by the labels of their namespace. It never selects a pod in
 * the host network or in another cluster.
 */
public record PodSelector(LabelSelector namespaces, LabelSelector pods) {
  /** The label that Kubernetes sets to the name of each namespace. */
  public static final String NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name";

  /** Returns a selector for the matching pods of one namespace. */
  public static PodSelector inNamespace(String namespace, LabelSelector pods) {
    return new PodSelector(LabelSelector.of(Map.of(NAMESPACE_NAME_LABEL, namespace)), pods);
  }
}
