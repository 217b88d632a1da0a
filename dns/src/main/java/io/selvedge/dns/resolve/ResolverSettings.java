// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.zone.DnsZoneSettings;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of a node's DNS resolver: zones, forwarding, stale answers and rate limits.
 *
 * @param forwards the upstream servers for specific zones; an entry for the root zone replaces the
 *     host's name servers
 * @param serveStale the time after expiry during which a cached answer is served if no upstream
 *     server answers (RFC 8767)
 * @param lastKnownGood whether a stale positive answer is also served when the upstream servers now
 *     return a negative answer
 * @param podRate the maximum number of UDP responses per second to one pod; 0 for no limit
 * @param externalRate the maximum number of UDP responses per second to one external network (a /24
 *     or /56); 0 for no limit
 */
public record ResolverSettings(
    DnsZoneSettings zones,
    Map<DomainName, List<InetSocketAddress>> forwards,
    Duration serveStale,
    boolean lastKnownGood,
    int podRate,
    int externalRate) {
  public ResolverSettings {
    forwards = Map.copyOf(forwards);
  }

  /** Returns a copy with another {@link #podRate}. */
  public ResolverSettings withPodRate(int rate) {
    return new ResolverSettings(zones, forwards, serveStale, lastKnownGood, rate, externalRate);
  }
}
