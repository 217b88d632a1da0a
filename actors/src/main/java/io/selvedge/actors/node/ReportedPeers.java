// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.Report;
import io.selvedge.model.Subject;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The peers to which a node has tunnels, according to the node's reports. Immutable.
 *
 * @param had each current peer, with the id of the report that first mentioned it
 * @param gone the peers that were missing from a peer inventory, until their Tunnel entities
 *     acknowledge the removal
 */
public record ReportedPeers(
        PSortedMap<Subject, ReportId> had, PSortedMap<Subject, ReportOrigin> gone) {
    static final ReportedPeers NONE = new ReportedPeers(TreePMap.empty(), TreePMap.empty());

    /**
     * Applies a tunnel report. At most {@code maxPeers} peers are tracked, because a node could
     * report an unlimited number of fake peers.
     */
    ReportedPeers with(Report.Tunnel tunnel, ReportId id, int maxPeers) {
        var peer = tunnel.peer();
        if (tunnel.stage() == Report.Stage.REMOVED) {
            return new ReportedPeers(had.minus(peer), gone);
        }
        return had.containsKey(peer) || had.size() + gone.size() >= maxPeers
                ? this
                : new ReportedPeers(had.plus(peer, id), gone);
    }

    ReportedPeers with(Report.Inventory inventory, ReportOrigin origin) {
        var next = this;
        var after = inventory.after();
        for (var peer : (after == null ? had : had.tailMap(after, false)).keySet()) {
            if (!inventory.open() && peer.compareTo(inventory.peers().last()) > 0) {
                break;
            }
            if (inventory.lacks(peer)) {
                next = new ReportedPeers(next.had.minus(peer), next.gone.plus(peer, origin));
            }
        }
        return next;
    }

    ReportedPeers acknowledge(Subject peer, ReportId upTo) {
        var end = gone.get(peer);
        return end == null || end.report().compareTo(upTo) > 0
                ? this
                : new ReportedPeers(had, gone.minus(peer));
    }
}
