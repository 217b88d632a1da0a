// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a node does for packets between cloud and edge, beside tunnels and filter.
 *
 * @param gateways its own addresses among pods that another CNI attaches, one of a family
 * @param connector those of the connectors, where these are reached by that CNI
 * @param behind the prefixes that are reached by way of them: by which of these addresses, best
 *     first
 */
public record CloudPlan(
        List<IpAddress> gateways,
        List<IpAddress> connector,
        SortedMap<Cidr, List<IpAddress>> behind,
        HostNat hosts) {

    public static final CloudPlan NONE =
            new CloudPlan(List.of(), List.of(), new TreeMap<>(), HostNat.NONE);

    public CloudPlan {
        gateways = List.copyOf(gateways);
        connector = List.copyOf(connector);
        behind = Collections.unmodifiableSortedMap(new TreeMap<>(behind));
    }
}
