// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The desired state for network policies. Its pods exclude those that use the host network, have
 * finished or are not scheduled.
 *
 * @param enabled whether nodes enforce the policies
 * @param listsAllPods whether every pod and namespace is normally listed, as in Kubernetes. A
 *     manifest directory lists only those that the user declared.
 * @param policies the policies, by {@link NetworkPolicy#id}
 * @param namespaces the labels of each namespace, by its name
 * @param podsByNode the pods, by node name and then by {@link PodIdentity#id}
 * @param unknown whether the policies or the pods have never been read, as without permission to
 *     list them. The published policy records must then remain as they are.
 */
public record PolicyIntent(
    boolean enabled,
    boolean listsAllPods,
    SortedMap<String, NetworkPolicy> policies,
    SortedMap<String, SortedMap<String, String>> namespaces,
    SortedMap<String, SortedMap<String, PodIdentity>> podsByNode,
    boolean unknown) {
  /** Enforcement is enabled, and no objects are declared. */
  public static final PolicyIntent EMPTY =
      new PolicyIntent(true, false, new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), false);

  /** Enforcement is disabled, and no objects are declared. It adds nothing to a digest. */
  public static final PolicyIntent DISABLED =
      new PolicyIntent(false, false, new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), false);

  /** The desired state is not known, so nothing may be published or removed. */
  public static final PolicyIntent UNKNOWN =
      new PolicyIntent(true, true, new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), true);

  public PolicyIntent {
    policies = ImmutableCopies.sortedMap(policies);
    namespaces = ImmutableCopies.sortedMap(namespaces);
    podsByNode = PersistentSortedMap.copyOf(podsByNode);
  }
}
