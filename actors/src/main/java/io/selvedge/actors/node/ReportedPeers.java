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
 * To whom a node has tunnels, by its reports. Immutable.
 *
 * @param had since which report
 * @param gone those that an inventory lacked, until their Tunnels have journaled that
 */
public record ReportedPeers(
        PSortedMap<Subject, ReportId> had, PSortedMap<Subject, ReportOrigin> gone) {
    static final ReportedPeers NONE = new ReportedPeers(TreePMap.empty(), TreePMap.empty());

    /** Keeps track of {@code most} peers: a node may make up any number of them. */
    ReportedPeers with(Report.Tunnel tunnel, ReportId id, int most) {
        var peer = tunnel.peer();
        if (tunnel.stage() == Report.Stage.REMOVED) {
            return new ReportedPeers(had.minus(peer), gone);
        }
        return had.containsKey(peer) || had.size() + gone.size() >= most
                ? this
                : new ReportedPeers(had.plus(peer, id), gone);
    }

    ReportedPeers with(Report.Inventory inventory, ReportOrigin origin) {
        var next = this;
        for (var peer : had.keySet()) {
            if (inventory.lacks(peer)) {
                next = new ReportedPeers(next.had.minus(peer), next.gone.plus(peer, origin));
            }
        }
        return next;
    }

    ReportedPeers told(Subject peer, ReportId upTo) {
        var end = gone.get(peer);
        return end == null || end.report().compareTo(upTo) > 0
                ? this
                : new ReportedPeers(had, gone.minus(peer));
    }
}
