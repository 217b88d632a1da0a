// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.intent.Declaration.OfNode;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The prefixes of a Fabric, and whether those of its nodes lie in them. */
record FabricCidrCheck(OfFabric fabric) {
    /** What is wrong with the Fabric's own. */
    List<ManifestError> faults() {
        var faults = new ArrayList<ManifestError>();
        var seen = new ArrayList<Located<Cidr>>();
        var all = new ArrayList<>(fabric.clusterCidrs());
        all.addAll(fabric.serviceCidrs());
        if (fabric.fabricCidr() != null) {
            all.add(fabric.fabricCidr());
        }
        for (var cidr : all) {
            var other = overlapping(cidr, seen);
            if (other != null) {
                faults.add(overlap(cidr, other));
            }
            seen.add(cidr);
        }
        addFaultsOfPools(faults);
        if (fabric.cni() == Cni.CALICO && fabric.podPools().isEmpty()) {
            faults.add(
                    fabric.place()
                            .error(
                                    "beside Calico, edges have their pod CIDRs from spec.podPools, and there is none",
                                    "add one that overlaps no IPPool"));
        }
        Stream.concat(fabric.nodeCidrs().cloud().stream(), fabric.nodeCidrs().edges().stream())
                .filter(nodes -> all.stream().anyMatch(other -> other.value().overlaps(nodes)))
                .forEach(nodes ->
                        faults.add(
                                fabric.place()
                                        .error(
                                                nodes
                                                        + " of spec.nodeCIDRs has addresses of pods, services or the fabric",
                                                "name no more than where the nodes are")));
        return faults;
    }

    private void addFaultsOfPools(List<ManifestError> faults) {
        var seen = new ArrayList<Located<Cidr>>();
        for (var pool : fabric.podPools()) {
            var cidr = new Located<>(pool.value().cidr(), pool.place());
            var other = overlapping(cidr, seen);
            if (other != null) {
                faults.add(overlap(cidr, other));
            } else if (!holds(cidr.value())) {
                faults.add(outside(cidr));
            }
            seen.add(cidr);
        }
    }

    /** Why there is none for a node's pods. */
    List<ManifestError> misfits(OfNode node) {
        var podCidrs = node.podCidrsUnder(fabric.cni());
        boolean isGivenSome = !fabric.podPools().isEmpty() && node.isEdge();
        if (podCidrs.isEmpty() && !isGivenSome) {
            return List.of(
                    node.place()
                            .error(
                                    node.title() + " has no pod CIDR yet",
                                    "add spec.podCIDRs, as [10.244.1.0/24], or wait until"
                                            + " Kubernetes does; edges get theirs from"
                                            + " spec.podPools of the Fabric where it has some"));
        }
        if (fabric.cni() == Cni.CALICO && node.isEdge()) {
            return podCidrs.stream()
                    .filter(cidr ->
                            fabric.podPools().stream()
                                    .noneMatch(pool -> pool.value().cidr().contains(cidr.value())))
                    .map(cidr ->
                            cidr.place()
                                    .error(
                                            cidr.value()
                                                    + " lies in none of the Fabric's podPools, and all else is Calico's",
                                            "remove the annotation, and the edge is given one"))
                    .toList();
        }
        return podCidrs.stream().filter(cidr -> !holds(cidr.value())).map(this::outside).toList();
    }

    /** Whether a service can be reached by this address. */
    boolean reaches(IpAddress address) {
        return fabric.serviceCidrs().stream().anyMatch(cidr -> cidr.value().contains(address));
    }

    private boolean holds(Cidr cidr) {
        return fabric.clusterCidrs().stream().anyMatch(each -> each.value().contains(cidr));
    }

    private ManifestError outside(Located<Cidr> cidr) {
        return cidr.place()
                .error(
                        "%s lies outside every cluster CIDR of the Fabric".formatted(cidr.value()),
                        "choose one inside them, or add to spec.clusterCIDRs at "
                                + fabric.place().brief());
    }

    private static @Nullable Located<Cidr> overlapping(
            Located<Cidr> cidr, List<Located<Cidr>> others) {
        return others.stream()
                .filter(other -> cidr.value().overlaps(other.value()))
                .findFirst()
                .orElse(null);
    }

    private static ManifestError overlap(Located<Cidr> cidr, Located<Cidr> other) {
        return cidr.place()
                .error(
                        "%s overlaps %s of %s"
                                .formatted(cidr.value(), other.value(), other.place().field()),
                        "give them ranges of their own");
    }
}
