// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.fabric.gossip.HubAllowances;
import io.selvedge.fabric.gossip.Recent;
import io.selvedge.model.Subject;
import io.selvedge.wire.ReportMessage.FromNode;

/** The share of each node at a gateway. Owned by one thread. */
public final class JournalShares {
    /** For each node: a connector that starts tells of each tunnel more than once. */
    static final int HUB_RESERVE = 8;

    private static final int NODES_MAX = 16_384;

    private final Recent<Subject, JournalShare> ofNodes = new Recent<>(NODES_MAX);
    private final Recent<Subject, JournalShare> ofHubs = new Recent<>(NODES_MAX);
    private final HubAllowances hubs =
            new HubAllowances(JournalShare.GRANTED_PER_SECOND, JournalShare.GRANTED_AT_ONCE);

    /** Of an edge or a cloud agent. */
    public JournalShare of(Subject node) {
        return ofNodes.get(node, _ -> JournalShare.granted(this::journaled));
    }

    /** Of a hub in a fabric of so many nodes. */
    public JournalShare ofHub(Subject hub, int nodes) {
        var allowance = hubs.of(hub, (long) HUB_RESERVE * nodes);
        return ofHubs.get(hub, _ -> new JournalShare(allowance, _ -> {}));
    }

    /**
     * Notes what an edge or the gateway itself told: hubs may have to tell the same, of their ends
     * of its tunnels.
     */
    public void journaled(FromNode message) {
        hubs.news(JournalShare.cost(message));
    }
}
