// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.Comparator;

/**
 * Where a peer's IKE daemon is asked whether it is there, outside of any tunnel: an underlay
 * address and a UDP port (RFC 3948). An answer proves nothing but that packets come and go.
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
