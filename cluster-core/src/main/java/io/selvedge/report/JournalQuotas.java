// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static io.selvedge.ratelimit.FloodLimits.MAX_SENDERS;

import io.selvedge.model.Subject;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.wire.ReportMessage.FromNode;

/**
 * Stores the {@link JournalQuota} that a report gateway enforces for each node. Not thread-safe.
 */
public final class JournalQuotas {
    /**
     * The extra reports that a connector or cloud node may send per node in the fabric. A connector
     * reports each tunnel several times while it starts.
     */
    static final int RESERVE_PER_NODE = 8;

    private final BoundedCache<Subject, JournalQuota> nodeQuotas = new BoundedCache<>(MAX_SENDERS);
    private final BoundedCache<Subject, JournalQuota> cloudNodeQuotas =
            new BoundedCache<>(MAX_SENDERS);

    /**
     * The quotas of cloud nodes. A cloud node reports on thousands of tunnels, so it has an edge's
     * quota, plus a reserve by the size of the fabric, plus the cost of what other nodes report.
     */
    private final KeyedLimiter<Subject> cloudNodeLimiter =
            new KeyedLimiter<>(FloodLimits.JOURNAL_RECEIVE);

    /** Returns the quota of an edge or a cloud agent. */
    public JournalQuota of(Subject node) {
        return nodeQuotas.get(node, _ -> JournalQuota.forGateway(this::journaled));
    }

    /**
     * Returns the quota of a connector or cloud node in a fabric with the given number of nodes.
     */
    public JournalQuota ofCloudNode(Subject node, int nodes) {
        var allowance = cloudNodeLimiter.bucket(node).withReserve((long) RESERVE_PER_NODE * nodes);
        return cloudNodeQuotas.get(node, _ -> new JournalQuota(allowance, _ -> {}));
    }

    /**
     * Raises the quotas of connectors and cloud nodes after a message from an edge or from the
     * gateway itself was journaled, because they may have to report the same events for their ends
     * of the tunnels.
     */
    public void journaled(FromNode message) {
        cloudNodeLimiter.creditAll(JournalQuota.cost(message));
    }
}
