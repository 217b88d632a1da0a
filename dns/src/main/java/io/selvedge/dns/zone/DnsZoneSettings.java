// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import io.selvedge.model.IpAddress;
import java.util.List;

/**
 * The settings of a node's local DNS zones.
 *
 * @param domain the cluster domain, such as {@code cluster.local}
 * @param ttl the TTL of all answers in seconds, including negative answers
 * @param addresses the addresses to which pods send DNS queries
 */
public record DnsZoneSettings(DomainName domain, int ttl, List<IpAddress> addresses) {
  /** The FabEdge-compatible DNS zone for Services that are visible to all clusters. */
  public static final DomainName GLOBAL = DomainName.parse("global");

  /** The DNS zone of the Multi-Cluster Services API (KEP-1645). */
  public static final DomainName CLUSTER_SET = DomainName.parse("clusterset.local");

  private static final int DOMAIN_MAX = 100;

  public DnsZoneSettings {
    addresses = List.copyOf(addresses);
    if (domain.labels().isEmpty()
        || spansClusters(domain)
        || domain.toString().length() > DOMAIN_MAX) {
      throw new IllegalArgumentException(
          ("invalid cluster domain '%s': use a name of at most %d characters outside the zones"
                  + " 'global' and 'clusterset.local', such as cluster.local")
              .formatted(domain, DOMAIN_MAX));
    }
  }

  /** Returns whether a name is in one of the zones for the Services of a cluster set. */
  public static boolean spansClusters(DomainName name) {
    return name.isIn(GLOBAL) || name.isIn(CLUSTER_SET);
  }
}
