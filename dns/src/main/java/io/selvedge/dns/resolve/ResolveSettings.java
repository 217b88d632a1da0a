// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.zone.ZoneSettings;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * How a node answers, beyond its zones.
 *
 * @param forwards the upstreams of some zones; the root's, if any, take the place of the host's
 * @param stale for how long after its time an answer is given when no upstream has one (RFC 8767)
 * @param lastKnownGood whether that goes for a name, too, of which upstreams now say that it is not
 * @param podRate responses by UDP in a second to one pod; 0 for any number
 * @param strangerRate the same to one network of strangers, a /24 or a /56
 */
public record ResolveSettings(
        ZoneSettings zones,
        Map<DomainName, List<InetSocketAddress>> forwards,
        Duration stale,
        boolean lastKnownGood,
        int podRate,
        int strangerRate) {
    public ResolveSettings {
        forwards = Map.copyOf(forwards);
    }
}
