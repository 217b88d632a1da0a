// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.testing;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.NodeCheckResult;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.paths.PathHealth;
import java.util.List;

/** Creates the check results of nodes that have applied the current records. */
public final class NodeCheckResults {
  private NodeCheckResults() {}

  /** Returns the result of a node that is healthy itself, and does not reach the given peers. */
  public static NodeCheckResult of(String node, int healthyTunnels, String... failedPeers) {
    return of(node, healthyTunnels, List.of(failedPeers), List.of());
  }

  public static NodeCheckResult of(
      String node, int healthyTunnels, List<String> failedPeers, List<Problem> problems) {
    return new NodeCheckResult(
        node,
        true,
        PathHealth.HEALTHY,
        LocalNodeHealth.Reason.NONE,
        "",
        failedPeers.isEmpty() ? PathHealth.HEALTHY : PathHealth.DEGRADED,
        healthyTunnels,
        healthyTunnels + failedPeers.size(),
        null,
        failedPeers,
        problems,
        null,
        false,
        null,
        null);
  }
}
