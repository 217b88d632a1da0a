// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.Set;

/**
 * A plan where the {@link IkeWorker}s of some connectors are out of reach: tunnels go to their main
 * daemons.
 */
public final class WorkerBypassPlan {
    private WorkerBypassPlan() {}

    /** The same plan for none. */
    public static Plan of(Plan plan, Set<Subject> connectors) {
        var moved = new ArrayList<PeerPlan>();
        for (var connector : connectors) {
            var peer = plan.peers().get(connector);
            var connection = peer == null ? null : peer.toMain();
            var assigned = peer == null ? null : peer.detours().assigned();
            if (peer != null && connection != null && assigned != null && connection.initiator()) {
                moved.add(
                        peer.by(
                                connection,
                                "to its main IKE daemon, for UDP %d does not pass"
                                        .formatted(assigned.worker().port()),
                                peer.detours()));
            }
        }
        return plan.withConnectors(moved);
    }
}
