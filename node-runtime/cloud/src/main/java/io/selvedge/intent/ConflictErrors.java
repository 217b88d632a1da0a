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

/**
 * Creates the error messages for manifest objects that conflict with each other.
 */
final class ConflictErrors {
    private ConflictErrors() {}

    static ManifestError declaredTwice(Declaration extra, Declaration first) {
        return extra instanceof OfFabric
                ? extra.place()
                        .error(
                                "duplicate Fabric; the first Fabric is at " + first.place().brief(),
                                "declare exactly one Fabric")
                : extra.place()
                        .error(
                                "%s is already declared at %s"
                                        .formatted(extra.title(), first.place().brief()),
                                "remove or rename one of the two objects");
    }

    static ManifestError noFabric(String source) {
        return new SourceLocation(source, 1, 1, "")
                .error(
                        "no Fabric is declared",
                        "add a manifest with apiVersion selvedge.io/v1alpha1 and" + " kind Fabric");
    }

    static ManifestError sameUid(OfNode node, OfNode before) {
        return node.place()
                .error(
                        "%s has the same uid as %s, declared at %s"
                                .formatted(node.title(), before.title(), before.place().brief()),
                        "remove metadata.uid from the copied manifest");
    }

    static ManifestError overlap(Claim claim, Claim other) {
        return claim.cidr()
                .place()
                .error(
                        "%s overlaps %s of %s, declared at %s"
                                .formatted(
                                        claim.cidr().value(),
                                        other.cidr().value(),
                                        other.owner().title(),
                                        other.owner().place().brief()),
                        "use ranges that do not overlap");
    }

    static ManifestError unfit(OfFabric fabric, OfNode node) {
        return fabric.place()
                .error(
                        ("this Fabric would leave %s, declared at %s, without a" + " valid pod CIDR")
                                .formatted(node.title(), node.place().brief()),
                        "retain the clusterCIDRs and podPools that nodes use, or" + " change those nodes first");
    }

    static ManifestError sameAddress(Located<IpAddress> address, OfService before) {
        return address.place()
                .error(
                        "address %s is already used by %s, declared at %s"
                                .formatted(address.value(), before.title(), before.place().brief()),
                        "assign a unique address to each service");
    }

    /**
     * Returns one error for all services whose addresses are outside the Fabric's service CIDRs, because they share one cause.
     */
    static ManifestError outOfReach(FabricCidrCheck room, List<OfService> services) {
        var first = services.getFirst();
        var outside =
                first.spec().clusterIps().stream()
                        .filter(address -> !room.reaches(address))
                        .toList();
        return room.fabric()
                .place()
                .error(
                        ("%d services have an address outside the service CIDRs of" + " this Fabric, for example %s with %s")
                                .formatted(services.size(), first.title(), outside),
                        "add the range of these addresses to spec.serviceCIDRs");
    }

    static ManifestError elsewhere(
            Located<String> member, String cluster, boolean isKnown, String own) {
        return isKnown
                ? member.place()
                        .error(
                                ("member %s belongs to Cluster %s, but tunnels to" + " other clusters are not supported yet")
                                        .formatted(member.value(), cluster),
                                "remove the member")
                : member.place()
                        .error(
                                ("member %s belongs to cluster %s, but this fabric" + " is named %s")
                                        .formatted(member.value(), cluster, own),
                                "use the form %s.NODE".formatted(own));
    }

    static ManifestError connectorGone(Located<String> node) {
        return node.place()
                .error(
                        ("Node %s was deleted, but its last valid version remains in" + " use because it is listed as a connector")
                                .formatted(node.value()),
                        "also remove the node from spec.connectors");
    }

    static ManifestError unresolved(Located<String> host) {
        return host.place()
                .error(
                        ("host name %s does not resolve to an address that other" + " nodes can reach").formatted(host.value()),
                        "correct the host name, or check the DNS resolver of this host");
    }

    static ManifestError overlapsOwnAddresses(Located<Cidr> range, Cidr own) {
        return range.place()
                .error(
                        ("%s overlaps the fabric CIDR %s, which contains the nodes'" + " fabric addresses")
                                .formatted(range.value(), own),
                        "choose a different range");
    }
}
