// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.Comparator;

/**
 * The underlay address and port of an IKE daemon (RFC 3948), used as the target of IKE probes and other packets sent outside any tunnel. A reply to an IKE probe is unauthenticated and shows only that packets pass in both directions.
 */
public record IkeProbe(IpAddress address, int port) implements Comparable<IkeProbe> {
    private static final Comparator<IkeProbe> ORDER =
            Comparator.comparing(IkeProbe::address).thenComparingInt(IkeProbe::port);

    public static IkeProbe at(IkeSa association) {
        return new IkeProbe(association.remoteAddress(), association.remotePort());
    }

    @Override
    public int compareTo(IkeProbe other) {
        return ORDER.compare(this, other);
    }
}
