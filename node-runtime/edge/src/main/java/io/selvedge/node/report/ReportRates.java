// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Subject;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.replication.node.SenderRateLimiter;
import io.selvedge.replication.trust.View;

/**
 * What a node may report in the long run; it keeps the rest on its own disk. Each message is a
 * commit of the journal, and edges are many; a connector tells of all their tunnels. Owned by one
 * thread.
 */
final class ReportRates {
    /** In bytes. */
    static final long PER_SECOND = 32 * 1024;

    static final long BURST = 4 * 1024 * 1024;

    private final SenderRateLimiter<Subject> ofEdges =
            new SenderRateLimiter<>(PER_SECOND / 8, BURST / 2);
    private final SenderRateLimiter<Subject> ofOthers = new SenderRateLimiter<>(PER_SECOND, BURST);

    /** Whether so many bytes may be looked at; if so, they count. */
    boolean take(View view, Subject from, int bytes) {
        var grant = view.grant(from);
        var rates = grant == null || grant.payload().isEdge() ? ofEdges : ofOthers;
        return rates.take(from, bytes, SteadyClock.CLOCK.instant());
    }
}
