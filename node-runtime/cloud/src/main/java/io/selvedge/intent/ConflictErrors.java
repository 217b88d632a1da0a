// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.intent.Declaration.OfNode;
import io.selvedge.intent.Declaration.OfService;
import io.selvedge.intent.OverlapIndex.Claim;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.List;

/** What people are told of objects that do not fit together. */
final class ConflictErrors {
    private ConflictErrors() {}

    static ManifestError declaredTwice(Declaration extra, Declaration first) {
        return extra instanceof OfFabric
                ? extra.place()
                        .error(
                                "a second Fabric; the first is at " + first.place().brief(),
                                "keep exactly one")
                : extra.place()
                        .error(
                                "%s is declared already, at %s"
                                        .formatted(extra.title(), first.place().brief()),
                                "remove one of the two or give it another name");
    }

    static ManifestError noFabric(String source) {
        return new SourceLocation(source, 1, 1, "")
                .error(
                        "has no Fabric document",
                        "add one: apiVersion selvedge.io/v1alpha1, kind Fabric");
    }

    static ManifestError sameUid(OfNode node, OfNode before) {
        return node.place()
                .error(
                        "%s has the uid of %s, at %s"
                                .formatted(node.title(), before.title(), before.place().brief()),
                        "remove metadata.uid from the one that was copied");
    }

    static ManifestError overlap(Claim claim, Claim other) {
        return claim.cidr()
                .place()
                .error(
                        "%s overlaps %s of %s, at %s"
                                .formatted(
                                        claim.cidr().value(),
                                        other.cidr().value(),
                                        other.owner().title(),
                                        other.owner().place().brief()),
                        "give them ranges of their own");
    }

    static ManifestError unfit(OfFabric fabric, OfNode node) {
        return fabric.place()
                .error(
                        "%s, at %s, has no pod CIDR any more that would lie in this Fabric"
                                .formatted(node.title(), node.place().brief()),
                        "keep the clusterCIDRs and podPools that nodes use, or change these first");
    }

    static ManifestError sameAddress(Located<IpAddress> address, OfService before) {
        return address.place()
                .error(
                        "%s is the address of %s, at %s"
                                .formatted(address.value(), before.title(), before.place().brief()),
                        "give each service one of its own");
    }

    /** One error for all, as they have one cause. */
    static ManifestError outOfReach(FabricCidrCheck room, List<OfService> services) {
        var first = services.getFirst();
        var outside =
                first.spec().clusterIps().stream()
                        .filter(address -> !room.reaches(address))
                        .toList();
        return room.fabric()
                .place()
                .error(
                        "%d services have an address outside of every service CIDR of this Fabric, as %s with %s"
                                .formatted(services.size(), first.title(), outside),
                        "add their range to spec.serviceCIDRs");
    }

    static ManifestError elsewhere(
            Located<String> member, String cluster, boolean isKnown, String own) {
        return isKnown
                ? member.place()
                        .error(
                                "%s is of Cluster %s, to which there are no tunnels yet"
                                        .formatted(member.value(), cluster),
                                "take it out until there are")
                : member.place()
                        .error(
                                "%s is of cluster %s, but this fabric is %s"
                                        .formatted(member.value(), cluster, own),
                                "write %s.NODE".formatted(own));
    }

    static ManifestError connectorGone(Located<String> node) {
        return node.place()
                .error(
                        "Node %s is gone, and stays as it was while it is named here"
                                .formatted(node.value()),
                        "take it out of spec.connectors too");
    }

    static ManifestError unresolved(Located<String> host) {
        return host.place()
                .error(
                        "%s has no address that other nodes could reach".formatted(host.value()),
                        "correct the name, or what the resolver of this machine says of it");
    }

    static ManifestError overlapsOwnAddresses(Located<Cidr> range, Cidr own) {
        return range.place()
                .error(
                        "%s overlaps %s, where the nodes of the Fabric have their own addresses"
                                .formatted(range.value(), own),
                        "choose another range");
    }
}
