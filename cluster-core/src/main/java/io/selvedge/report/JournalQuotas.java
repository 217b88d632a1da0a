// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static io.selvedge.ratelimit.FloodLimits.MAX_SENDERS;

import io.selvedge.model.Subject;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.wire.ReportMessage.FromNode;

/** The share of each node at a gateway. Owned by one thread. */
public final class JournalQuotas {
    /** For each node: a connector that starts tells of each tunnel more than once. */
    static final int HUB_RESERVE = 8;

    private final BoundedCache<Subject, JournalQuota> ofNodes = new BoundedCache<>(MAX_SENDERS);
    private final BoundedCache<Subject, JournalQuota> ofHubs = new BoundedCache<>(MAX_SENDERS);

    /**
     * The quotas of cloud nodes. A cloud node reports on thousands of tunnels, so it has an edge's
     * quota, plus a reserve by the size of the fabric, plus the cost of what other nodes report.
     */
    private final KeyedLimiter<Subject> hubs = new KeyedLimiter<>(FloodLimits.JOURNAL_RECEIVE);

    /** Of an edge or a cloud agent. */
    public JournalQuota of(Subject node) {
        return ofNodes.get(node, _ -> JournalQuota.granted(this::journaled));
    }

    /** Of a hub in a fabric of so many nodes. */
    public JournalQuota ofHub(Subject hub, int nodes) {
        var allowance = hubs.bucket(hub).withReserve((long) HUB_RESERVE * nodes);
        return ofHubs.get(hub, _ -> new JournalQuota(allowance, _ -> {}));
    }

    /**
     * Notes what an edge or the gateway itself told: hubs may have to tell the same, of their ends
     * of its tunnels.
     */
    public void journaled(FromNode message) {
        hubs.creditAll(JournalQuota.cost(message));
    }
}
