// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Subject;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.replication.gossip.HubReportLimiter;
import io.selvedge.wire.ReportMessage.FromNode;

/** The share of each node at a gateway. Owned by one thread. */
public final class JournalQuotas {
    /** For each node: a connector that starts tells of each tunnel more than once. */
    static final int HUB_RESERVE = 8;

    private static final int NODES_MAX = 16_384;

    private final BoundedCache<Subject, JournalQuota> ofNodes = new BoundedCache<>(NODES_MAX);
    private final BoundedCache<Subject, JournalQuota> ofHubs = new BoundedCache<>(NODES_MAX);
    private final HubReportLimiter hubs =
            new HubReportLimiter(JournalQuota.GRANTED_PER_SECOND, JournalQuota.GRANTED_AT_ONCE);

    /** Of an edge or a cloud agent. */
    public JournalQuota of(Subject node) {
        return ofNodes.get(node, _ -> JournalQuota.granted(this::journaled));
    }

    /** Of a hub in a fabric of so many nodes. */
    public JournalQuota ofHub(Subject hub, int nodes) {
        var allowance = hubs.of(hub, (long) HUB_RESERVE * nodes);
        return ofHubs.get(hub, _ -> new JournalQuota(allowance, _ -> {}));
    }

    /**
     * Notes what an edge or the gateway itself told: hubs may have to tell the same, of their ends
     * of its tunnels.
     */
    public void journaled(FromNode message) {
        hubs.news(JournalQuota.cost(message));
    }
}
