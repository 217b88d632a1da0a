// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.fabric.gossip.GossipSettings;
import io.selvedge.fabric.gossip.SignedDatagram;
import io.selvedge.fabric.node.SenderRates;
import io.selvedge.model.IpAddress;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds who sends more datagrams, in the long run, than an honest edge or cloud agent sends to a
 * hub. Thread-safe.
 */
public final class Talkers {
    /** Half as many again as an edge allows itself. */
    static final int GOSSIP_PER_SECOND = GossipSettings.TO_HUB_PER_SECOND * 3 / 2;

    /** An outbox that is not acknowledged repeats its window twice a second. */
    static final int REPORTS_PER_SECOND = 40;

    static final int AT_ONCE = GossipSettings.TO_HUB_AT_ONCE * 5 / 4;

    private final SenderRates<IpAddress> gossip = rates(GOSSIP_PER_SECOND);
    private final SenderRates<IpAddress> reports = rates(REPORTS_PER_SECOND);
    private final Set<IpAddress> beyond = new HashSet<>();

    private static SenderRates<IpAddress> rates(long perSecond) {
        return new SenderRates<>(
                perSecond * SignedDatagram.COST_MIN, (long) AT_ONCE * SignedDatagram.COST_MIN);
    }

    public void gossiped(IpAddress from, Instant now) {
        count(gossip, from, now);
    }

    public void reported(IpAddress from, Instant now) {
        count(reports, from, now);
    }

    private synchronized void count(SenderRates<IpAddress> rates, IpAddress from, Instant now) {
        if (!rates.take(from, 0, now)) {
            beyond.add(from);
        }
    }

    /** Those who have sent too many since the last call. */
    public synchronized Set<IpAddress> take() {
        var taken = Set.copyOf(beyond);
        beyond.clear();
        return taken;
    }
}
