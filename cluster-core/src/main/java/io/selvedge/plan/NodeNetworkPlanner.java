// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;

/**
 * Computes a node's plan (its desired state) from its view. The function is deterministic and
 * defined for every view. Two nodes with equal views get matching plans: the same allowed pairs,
 * opposite traffic selectors, and exactly one initiator per tunnel.
 */
public final class NodeNetworkPlanner {
  private NodeNetworkPlanner() {}

  /**
   * Returns the plan for the node {@code self}. The plan is empty if the view has no fabric
   * settings. If the node has no trusted grant, the plan fails closed: it has no tunnels and allows
   * no fabric traffic.
   */
  public static NodeNetworkPlan plan(
      RecordSubjectId self, TrustedFabricView view, HostNetworkSettings config) {
    return new IncrementalPlanner(self, config).next(view);
  }
}
