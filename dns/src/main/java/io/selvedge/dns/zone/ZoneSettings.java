// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import io.selvedge.model.IpAddress;
import java.util.List;

/**
 * How a node names things.
 *
 * @param domain of the cluster, as {@code cluster.local}
 * @param ttl of all answers, negative ones too, in seconds
 * @param addresses where pods ask
 */
public record ZoneSettings(DomainName domain, int ttl, List<IpAddress> addresses) {
    /** FabEdge's zone of services that all clusters know. */
    public static final DomainName GLOBAL = DomainName.parse("global");

    private static final int DOMAIN_MAX = 100;

    public ZoneSettings {
        addresses = List.copyOf(addresses);
        if (domain.labels().isEmpty()
                || domain.isIn(GLOBAL)
                || domain.toString().length() > DOMAIN_MAX) {
            throw new IllegalArgumentException(
                    "'%s' cannot be a cluster's domain: write one of up to %d characters outside of global, as cluster.local"
                            .formatted(domain, DOMAIN_MAX));
        }
    }
}
