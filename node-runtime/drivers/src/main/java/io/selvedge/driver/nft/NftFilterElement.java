// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.plan.FilterResource;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * An element of one of the packet filter's nftables sets, either planned or read from the kernel.
 */
record NftFilterElement(FilterSet set, CidrTuple tuple) implements Comparable<NftFilterElement> {
    private static final Comparator<NftFilterElement> ORDER =
            Comparator.comparing(NftFilterElement::set).thenComparing(NftFilterElement::tuple);

    /**
     * Returns the set element for a filter resource. Returns nothing for the skeleton (the chains
     * and rules), which is not in any set.
     */
    static Stream<NftFilterElement> of(FilterResource resource) {
        return switch (resource) {
            case FilterResource.FixedRules _ -> Stream.of();
            case FilterResource.AllowedPair(var source, var destination) ->
                    Stream.of(
                            new NftFilterElement(
                                    FilterSet.PAIRS, CidrTuple.of(source, destination)));
            case FilterResource.OwnPods(var cidr) -> single(FilterSet.OWN, cidr);
            case FilterResource.ClusterCidr(var cidr) -> single(FilterSet.CLUSTER, cidr);
            case FilterResource.FabricCidr(var cidr) -> single(FilterSet.FABRIC, cidr);
            case FilterResource.Underlay(var cidr) -> single(FilterSet.UNDERLAY, cidr);
            case FilterResource.CloudPods(var cidr) -> single(FilterSet.CLOUD, cidr);
            case FilterResource.OpenEdge(var cidr) -> single(FilterSet.OPEN, cidr);
            case FilterResource.RemoteCidr(var cidr) -> single(FilterSet.REMOTE, cidr);
            case FilterResource.OverlaySender(var sender, var source) ->
                    Stream.of(
                            new NftFilterElement(
                                    source.isV6() ? FilterSet.IP6_SENDERS : FilterSet.IP_SENDERS,
                                    CidrTuple.of(sender.asCidr(), source)));
            case FilterResource.Lan(var cidr) -> single(FilterSet.LAN, cidr);
            case FilterResource.ServiceCidr(var cidr) -> single(FilterSet.SERVICES, cidr);
        };
    }

    FilterResource resource() {
        return set.resource(tuple.sides());
    }

    /** Formats the element in nft syntax, in which raw packet bytes are numbers. */
    String text() {
        if (!set.listsSenders()) {
            return tuple.toString();
        }
        var source = tuple.sides().getLast();
        var first = source.base().toBigInteger();
        var size = BigInteger.ONE.shiftLeft(source.base().bits() - source.length());
        var last = first.add(size).subtract(BigInteger.ONE);
        return "%s . 0x%x".formatted(tuple.sides().getFirst(), first)
                + (last.equals(first) ? "" : "-0x%x".formatted(last));
    }

    boolean isV6() {
        return tuple.isV6();
    }

    private static Stream<NftFilterElement> single(FilterSet set, Cidr cidr) {
        return Stream.of(new NftFilterElement(set, CidrTuple.of(cidr)));
    }

    @Override
    public int compareTo(NftFilterElement other) {
        return ORDER.compare(this, other);
    }
}
