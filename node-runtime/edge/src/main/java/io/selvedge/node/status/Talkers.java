// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.fabric.gossip.GossipSettings;
import io.selvedge.fabric.node.SenderRates;
import io.selvedge.model.IpAddress;
import io.selvedge.report.OutboxSettings;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds who sends more datagrams, for some seconds or in the long run, than an honest edge or cloud
 * agent sends to a hub. Thread-safe.
 */
public final class Talkers {
    /** Half as many again as an edge allows itself. */
    static final int GOSSIP_PER_SECOND = GossipSettings.TO_HUB_PER_SECOND * 3 / 2;

    static final int REPORTS_PER_SECOND = OutboxSettings.BATCHES_PER_SECOND * 5 / 4;

    static final int AT_ONCE = GossipSettings.TO_HUB_AT_ONCE * 5 / 4;

    static final int PEAK = GossipSettings.HUB_HEARS;

    /** For so long datagrams may be held up on their way, and then come all at once. */
    static final int LATE_SECONDS = 3;

    private final Door gossip = new Door(GOSSIP_PER_SECOND);
    private final Door reports = new Door(REPORTS_PER_SECOND);
    private final Set<IpAddress> beyond = new HashSet<>();

    private record Door(SenderRates<IpAddress> lasting, SenderRates<IpAddress> peak) {

        Door(int perSecond) {
            this(
                    SenderRates.counting(perSecond, AT_ONCE),
                    SenderRates.counting(PEAK, GossipSettings.TO_HUB_BURST + LATE_SECONDS * PEAK));
        }
    }

    public void gossiped(IpAddress from, Instant now) {
        count(gossip, from, now);
    }

    public void reported(IpAddress from, Instant now) {
        count(reports, from, now);
    }

    private synchronized void count(Door door, IpAddress from, Instant now) {
        if (!door.lasting().take(from, 0, now) || !door.peak().take(from, 0, now)) {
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
