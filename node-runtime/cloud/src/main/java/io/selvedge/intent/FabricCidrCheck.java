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

/**
 * Validates the CIDRs of a Fabric, and checks that the pod CIDRs of its nodes are within them.
 */
record FabricCidrCheck(OfFabric fabric) {
    /**
     * Returns the errors in the Fabric's own CIDRs and pod pools.
     */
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
                                    "spec.podPools is empty, but edges need it for" + " their pod CIDRs when the cloud uses Calico",
                                    "add a pod pool that does not overlap any Calico IPPool"));
        }
        Stream.concat(fabric.nodeCidrs().cloud().stream(), fabric.nodeCidrs().edges().stream())
                .filter(nodes -> all.stream().anyMatch(other -> other.value().overlaps(nodes)))
                .forEach(nodes ->
                        faults.add(
                                fabric.place()
                                        .error(
                                                nodes + " in spec.nodeCIDRs overlaps a cluster CIDR, a" + " service CIDR or the fabric CIDR",
                                                "list only the ranges that contain the nodes' host" + " addresses")));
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

    /**
     * Returns the errors in a node's pod CIDRs: a pod CIDR is missing or outside the Fabric's ranges.
     */
    List<ManifestError> misfits(OfNode node) {
        var podCidrs = node.podCidrsUnder(fabric.cni());
        boolean isGivenSome = !fabric.podPools().isEmpty() && node.isEdge();
        if (podCidrs.isEmpty() && !isGivenSome) {
            return List.of(
                    node.place()
                            .error(
                                    node.title() + " has no pod CIDR yet",
                                    "set spec.podCIDRs, for example to [10.244.1.0/24]," + " or wait until Kubernetes assigns a pod CIDR; an" + " edge gets its pod CIDR from spec.podPools if the" + " Fabric defines any"));
        }
        if (fabric.cni() == Cni.CALICO && node.isEdge()) {
            return podCidrs.stream()
                    .filter(cidr ->
                            fabric.podPools().stream()
                                    .noneMatch(pool -> pool.value().cidr().contains(cidr.value())))
                    .map(cidr ->
                            cidr.place()
                                    .error(
                                            cidr.value() + " is outside the Fabric's podPools, and Calico" + " manages all other pod addresses",
                                            "remove the annotation so that the edge gets a pod" + " CIDR from a pod pool"))
                    .toList();
        }
        return podCidrs.stream().filter(cidr -> !holds(cidr.value())).map(this::outside).toList();
    }

    /**
     * Returns whether a service address is within one of the Fabric's service CIDRs.
     */
    boolean reaches(IpAddress address) {
        return fabric.serviceCidrs().stream().anyMatch(cidr -> cidr.value().contains(address));
    }

    private boolean holds(Cidr cidr) {
        return fabric.clusterCidrs().stream().anyMatch(each -> each.value().contains(cidr));
    }

    private ManifestError outside(Located<Cidr> cidr) {
        return cidr.place()
                .error(
                        "%s is outside the cluster CIDRs of the Fabric".formatted(cidr.value()),
                        "choose a range within a cluster CIDR, or extend" + " spec.clusterCIDRs at " + fabric.place().brief());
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
                        "%s overlaps %s in %s"
                                .formatted(cidr.value(), other.value(), other.place().field()),
                        "use ranges that do not overlap");
    }
}
