// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.RecordSubjectId;
import java.util.ArrayList;
import java.util.Set;

/**
 * Rewrites a plan so that tunnels go to a connector's main IKE daemon when the assigned {@link
 * IkeWorkerDaemon} is unreachable.
 */
public final class IkeWorkerFallbackPlanRewriter {
  private IkeWorkerFallbackPlanRewriter() {}

  /**
   * Returns the plan with the tunnels to the given connectors addressed to their main IKE daemons
   * instead of their workers. Returns the same plan if none of these tunnels uses a worker.
   */
  public static NodeNetworkPlan of(NodeNetworkPlan plan, Set<RecordSubjectId> connectors) {
    var moved = new ArrayList<PeerTunnelPlan>();
    for (var connector : connectors) {
      var peer = plan.peers().get(connector);
      var connection = peer == null ? null : peer.toMainDaemon();
      var assigned = peer == null ? null : peer.alternates().assigned();
      if (peer != null && connection != null && assigned != null && connection.initiator()) {
        moved.add(
            peer.withConnection(
                connection,
                "using the main IKE daemon because UDP port %d is unreachable"
                    .formatted(assigned.worker().port()),
                peer.alternates()));
      }
    }
    return plan.withConnectors(moved);
  }
}
