// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.plan.FilterResource;
import java.util.List;
import java.util.Locale;

/**
 * The prefix sets in the packet filter's nftables table. Each set exists once for IPv4 and once for
 * IPv6.
 */
enum FilterSet {
    PAIRS(0, 2),
    OWN(1, 1),
    CLUSTER(2, 1),
    FABRIC(3, 1),
    SERVICES(4, 1),
    UNDERLAY(5, 1),
    LAN(6, 1),
    CLOUD(7, 1),
    OPEN(8, 1);

    /**
     * The number that identifies this set in the nftables bookkeeping set, which records planned
     * elements that overlap other elements (see {@link NftIntervalMerger}).
     */
    final int code;

    final int sides;

    FilterSet(int code, int sides) {
        this.code = code;
        this.sides = sides;
    }

    static FilterSet of(int code) {
        for (var set : values()) {
            if (set.code == code) {
                return set;
            }
        }
        throw new IllegalArgumentException("unknown filter set code " + code);
    }

    FilterResource resource(List<Cidr> cidrs) {
        return switch (this) {
            case PAIRS -> new FilterResource.AllowedPair(cidrs.getFirst(), cidrs.getLast());
            case OWN -> new FilterResource.OwnPods(cidrs.getFirst());
            case CLUSTER -> new FilterResource.ClusterCidr(cidrs.getFirst());
            case FABRIC -> new FilterResource.FabricCidr(cidrs.getFirst());
            case SERVICES -> new FilterResource.ServiceCidr(cidrs.getFirst());
            case UNDERLAY -> new FilterResource.Underlay(cidrs.getFirst());
            case LAN -> new FilterResource.Lan(cidrs.getFirst());
            case CLOUD -> new FilterResource.CloudPods(cidrs.getFirst());
            case OPEN -> new FilterResource.OpenEdge(cidrs.getFirst());
        };
    }

    /** Returns the nftables name of this set for one address family. */
    String nftName(boolean v6) {
        return nftName(v6 ? "6" : "4");
    }

    String nftName(String family) {
        return name().toLowerCase(Locale.ROOT) + family;
    }
}
