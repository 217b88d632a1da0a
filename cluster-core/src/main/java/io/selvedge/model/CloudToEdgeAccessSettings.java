// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Controls how pods in the cloud can reach an edge node.
 *
 * @param denied whether all traffic between the node's pods and cloud pods is blocked
 * @param addresses the node's addresses in Kubernetes, which are also those of its host-network
 *     pods
 */
public record CloudToEdgeAccessSettings(boolean denied, SortedSet<IpAddress> addresses) {

  /**
   * The Node label that blocks cloud access when set to {@code "false"}. Kubelets are not allowed
   * to modify labels in this domain.
   */
  public static final String LABEL = "selvedge.node-restriction.kubernetes.io/cloud-access";

  /** The default: the cloud can reach the node's pod addresses, but not its host addresses. */
  public static final CloudToEdgeAccessSettings PODS_ONLY =
      new CloudToEdgeAccessSettings(false, new TreeSet<>());

  public CloudToEdgeAccessSettings {
    addresses = ImmutableCopies.sortedSet(addresses);
  }
}
