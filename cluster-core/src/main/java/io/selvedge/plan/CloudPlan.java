// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a node does for packets between cloud and edge, beside tunnels and filter.
 *
 * @param gateways its own addresses among pods that another CNI attaches, one of a family
 * @param connector those of the connector, where it is reached by that CNI
 * @param behind the prefixes that are reached by way of it
 */
public record CloudPlan(
        List<IpAddress> gateways,
        List<IpAddress> connector,
        SortedSet<Cidr> behind,
        HostTranslation hosts) {

    public static final CloudPlan NONE =
            new CloudPlan(List.of(), List.of(), new TreeSet<>(), HostTranslation.NONE);

    public CloudPlan {
        gateways = List.copyOf(gateways);
        connector = List.copyOf(connector);
        behind = Collections.unmodifiableSortedSet(new TreeSet<>(behind));
    }
}
