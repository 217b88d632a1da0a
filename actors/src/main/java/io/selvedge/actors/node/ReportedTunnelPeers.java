// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The peers to which a node has tunnels, according to the node's reports. Immutable.
 *
 * @param current each current peer, with the id of the report that first mentioned it
 * @param removed the peers that were missing from a peer inventory, until their Tunnel entities
 *     acknowledge the removal
 */
public record ReportedTunnelPeers(
    PSortedMap<RecordSubjectId, ReportId> current,
    PSortedMap<RecordSubjectId, TunnelReportMetadata> removed) {
  static final ReportedTunnelPeers NONE =
      new ReportedTunnelPeers(TreePMap.empty(), TreePMap.empty());

  /**
   * Applies a tunnel report. At most {@code maxPeers} peers are tracked, because a node could
   * report an unlimited number of fake peers.
   */
  ReportedTunnelPeers with(RecordSubjectId peer, Report report, ReportId id, int maxPeers) {
    if (report instanceof Report.Tunnel tunnel && tunnel.stage() == Report.TunnelStage.REMOVED) {
      return new ReportedTunnelPeers(current.minus(peer), removed);
    }
    return current.containsKey(peer) || current.size() + removed.size() >= maxPeers
        ? this
        : new ReportedTunnelPeers(current.plus(peer, id), removed);
  }

  ReportedTunnelPeers with(Report.PlannedPeerRange inventory, TunnelReportMetadata origin) {
    var next = this;
    var after = inventory.after();
    for (var peer : (after == null ? current : current.tailMap(after, false)).keySet()) {
      if (!inventory.open() && peer.compareTo(inventory.peers().last()) > 0) {
        break;
      }
      if (inventory.lacks(peer)) {
        next = new ReportedTunnelPeers(next.current.minus(peer), next.removed.plus(peer, origin));
      }
    }
    return next;
  }

  ReportedTunnelPeers acknowledge(RecordSubjectId peer, ReportId upTo) {
    var end = removed.get(peer);
    return end == null || end.report().compareTo(upTo) > 0
        ? this
        : new ReportedTunnelPeers(current, removed.minus(peer));
  }
}
