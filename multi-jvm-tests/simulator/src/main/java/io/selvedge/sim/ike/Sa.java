// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.Selectors;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.Collections;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** One end of an IKE association with its child. The other end may know nothing of it any more. */
public final class Sa {
    final long id;
    final long spi;
    final Connection connection;
    final boolean initiator;
    IpAddress local;
    UdpEndpoint remote;
    long peerSpi;
    boolean established;

    /** The number of its child, which grows with every one that is installed. */
    long child;

    SortedSet<Cidr> localSelectors = Collections.emptySortedSet();
    SortedSet<Cidr> remoteSelectors = Collections.emptySortedSet();

    /** The second child; null while there is none. */
    @Nullable Selectors transit;

    /**
     * Whether the next listing comes when a rekeying has taken one child and not shown the next.
     */
    boolean betweenChildren;

    long transitChild;
    long widenedAt = Long.MIN_VALUE / 2;
    long establishedAt;
    long heardAt;
    long packetsIn;
    long packetsOut;

    /** What waits for an answer, how often it was sent, and over which exchange. */
    @Nullable IkePacket pending;

    int tries;
    int exchange;
    int rounds;

    Sa(
            long id,
            long spi,
            Connection connection,
            boolean initiator,
            IpAddress local,
            UdpEndpoint remote) {
        this.id = id;
        this.spi = spi;
        this.connection = connection;
        this.initiator = initiator;
        this.local = local;
        this.remote = remote;
    }

    /** Whether packets can be sent and received. */
    public boolean carries() {
        return established && !localSelectors.isEmpty() && !remoteSelectors.isEmpty();
    }

    /** Whether the peer began it, and may not have the answer yet by which it will stand there. */
    public boolean isAnswered(long now, long oneWayMillis) {
        return !initiator && now - Math.max(establishedAt, widenedAt) <= oneWayMillis;
    }

    /** Of its first child. */
    Selectors selectors() {
        return new Selectors(localSelectors, remoteSelectors);
    }

    public Connection connection() {
        return connection;
    }

    /**
     * How good a claim it has to a packet that goes out: longer prefixes first, then the newer
     * child; negative for none.
     */
    long claim(IpAddress source, IpAddress destination) {
        long first = claim(localSelectors, remoteSelectors, child, source, destination);
        return transit == null
                ? first
                : Math.max(
                        first,
                        claim(
                                transit.local(),
                                transit.remote(),
                                transitChild,
                                source,
                                destination));
    }

    private long claim(
            SortedSet<Cidr> local,
            SortedSet<Cidr> remote,
            long number,
            IpAddress source,
            IpAddress destination) {
        int here = longest(local, source);
        int there = longest(remote, destination);
        return !established || here < 0 || there < 0 ? -1 : ((long) (here + there) << 32) + number;
    }

    /** Whether a child's selectors fit a packet that comes in. */
    boolean gives(IpAddress source, IpAddress destination) {
        return claim(/* source= */ destination, /* destination= */ source) >= 0;
    }

    /** Whether packets between these are the first child's, whose counters are told. */
    boolean counts(IpAddress here, IpAddress there) {
        return longest(localSelectors, here) >= 0 && longest(remoteSelectors, there) >= 0;
    }

    private static int longest(Iterable<Cidr> selectors, IpAddress address) {
        int longest = -1;
        for (var cidr : selectors) {
            if (cidr.contains(address)) {
                longest = Math.max(longest, cidr.length());
            }
        }
        return longest;
    }
}
