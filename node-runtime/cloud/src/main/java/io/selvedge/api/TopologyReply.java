// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.FabricTopology;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Instant;
import java.util.List;

/**
 * The sites and the tunnels between nodes at one time, from {@code selvedge topology}.
 *
 * @param clusters the remote clusters; empty for a past time
 */
public record TopologyReply(
    Instant at,
    List<FabricTopology.Site> sites,
    List<FabricTopology.PlannedTunnelLink> links,
    List<RemoteClusterReport> clusters) {
  static TopologyReply of(FabricStatus status, List<RemoteClusterReport> clusters) {
    var topology = FabricTopology.of(status);
    return new TopologyReply(topology.at(), topology.sites(), topology.links(), clusters);
  }
}
