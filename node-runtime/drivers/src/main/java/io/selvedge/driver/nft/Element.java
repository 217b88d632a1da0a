// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.plan.FilterResource;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * An element of one of the packet filter's nftables sets, either planned or read from the kernel.
 */
record Element(FilterSet set, PrefixTuple box) implements Comparable<Element> {
    private static final Comparator<Element> ORDER =
            Comparator.comparing(Element::set).thenComparing(Element::box);

    /**
     * Returns the set element for a filter resource. Returns nothing for the skeleton (the chains and rules), which is not in any set.
     */
    static Stream<Element> of(FilterResource resource) {
        return switch (resource) {
            case FilterResource.Skeleton _ -> Stream.of();
            case FilterResource.Pair(var source, var destination) ->
                    Stream.of(new Element(FilterSet.PAIRS, PrefixTuple.of(source, destination)));
            case FilterResource.OwnPods(var cidr) -> single(FilterSet.OWN, cidr);
            case FilterResource.Cluster(var cidr) -> single(FilterSet.CLUSTER, cidr);
            case FilterResource.Fabric(var cidr) -> single(FilterSet.FABRIC, cidr);
            case FilterResource.Underlay(var cidr) -> single(FilterSet.UNDERLAY, cidr);
            case FilterResource.CloudPods(var cidr) -> single(FilterSet.CLOUD, cidr);
            case FilterResource.OpenEdge(var cidr) -> single(FilterSet.OPEN, cidr);
            case FilterResource.Lan(var cidr) -> single(FilterSet.LAN, cidr);
            case FilterResource.Services(var cidr) -> single(FilterSet.SERVICES, cidr);
        };
    }

    /**
     * Returns the set element for a resource key. Returns nothing for the key of the skeleton (the chains and rules).
     */
    static Stream<Element> parse(String key) {
        if (key.startsWith("skeleton ")) {
            return Stream.of();
        }
        var word = List.of(key.split(" ", -1));
        var sides = word.subList(1, word.size()).stream().map(Cidr::parse).toList();
        for (var set : FilterSet.values()) {
            if (sides.size() == set.sides && set.resource(sides).key().equals(key)) {
                return Stream.of(new Element(set, new PrefixTuple(sides)));
            }
        }
        throw new IllegalArgumentException("invalid filter resource key: " + key);
    }

    String key() {
        return set.resource(box.sides()).key();
    }

    boolean isV6() {
        return box.isV6();
    }

    private static Stream<Element> single(FilterSet set, Cidr cidr) {
        return Stream.of(new Element(set, PrefixTuple.of(cidr)));
    }

    @Override
    public int compareTo(Element other) {
        return ORDER.compare(this, other);
    }
}
