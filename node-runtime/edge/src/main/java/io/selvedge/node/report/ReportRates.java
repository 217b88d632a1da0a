// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Subject;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.trust.View;

/**
 * What a node may report in the long run; it keeps the rest on its own disk. Each message is a
 * commit of the journal, and edges are many; a connector tells of all their tunnels. Owned by one
 * thread.
 */
final class ReportRates {
    private final KeyedLimiter<Subject> ofEdges = new KeyedLimiter<>(FloodLimits.EDGE_REPORT_BYTES);
    private final KeyedLimiter<Subject> ofOthers =
            new KeyedLimiter<>(FloodLimits.CLOUD_REPORT_BYTES);

    /** Whether so many bytes may be looked at; if so, they count. */
    boolean take(View view, Subject from, int bytes) {
        var grant = view.grant(from);
        var rates = grant == null || grant.payload().isEdge() ? ofEdges : ofOthers;
        return rates.tryTake(from, SignedDatagram.cost(bytes), SteadyClock.CLOCK.instant());
    }
}
