// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredObject.OfCluster;
import io.selvedge.intent.DeclaredObject.OfFabric;
import io.selvedge.intent.DeclaredObject.OfNode;
import io.selvedge.intent.DeclaredObject.OfPool;
import io.selvedge.intent.DeclaredObject.OfServiceCidr;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.Intent.PodPool;
import java.util.List;
import java.util.stream.Stream;

/** Rejects manifest objects whose CIDRs overlap, so that no address can be assigned twice. */
final class CidrOverlapCheck {
    private final EffectiveManifestObjects objects;
    private final OfFabric fabric;

    CidrOverlapCheck(EffectiveManifestObjects objects, OfFabric fabric) {
        this.objects = objects;
        this.fabric = fabric;
    }

    /**
     * Checks the Fabric's CIDRs against the CIDRs of other clusters, Kubernetes ServiceCIDRs and
     * Calico IPPools.
     */
    void checkExternalCidrs() {
        var own = new CidrOverlapIndex(objects);
        fabric.clusterCidrs().forEach(cidr -> own.claim(fabric, cidr));
        reserved().forEach(cidr -> own.claim(fabric, cidr));
        claimClusters(own);
        objects.all(OfServiceCidr.class).forEach(this::checkServices);
        var pools = objects.all(OfPool.class);
        if (!pools.isEmpty()) {
            var excluded = new CidrOverlapIndex(objects);
            reserved().forEach(cidr -> excluded.claim(fabric, cidr));
            fabric.podPools().forEach(pool -> excluded.claim(fabric, cidr(pool)));
            claimClusters(excluded);
            for (var pool : pools) {
                if (pool.cidr() != null) {
                    excluded.claim(pool, pool.cidr());
                }
            }
        }
    }

    private void checkServices(OfServiceCidr services) {
        var others = new CidrOverlapIndex(objects);
        Stream.concat(fabric.clusterCidrs().stream(), Stream.ofNullable(fabric.fabricCidr()))
                .forEach(cidr -> others.claim(fabric, cidr));
        claimClusters(others);
        services.cidrs().forEach(cidr -> others.claim(services, cidr));
    }

    /**
     * Returns the ranges that must not contain pod addresses: the service CIDRs and the fabric
     * CIDR.
     */
    private Stream<ValueWithLocation<Cidr>> reserved() {
        return Stream.concat(
                fabric.serviceCidrs().stream(), Stream.ofNullable(fabric.fabricCidr()));
    }

    /**
     * Adds the CIDRs of all other clusters to the index. The local cluster is skipped, because
     * FabEdge also creates a Cluster object for it.
     */
    private void claimClusters(CidrOverlapIndex index) {
        objects.all(OfCluster.class).stream()
                .filter(cluster -> !cluster.name().equals(fabric.cluster()))
                .forEach(cluster -> cluster.cidrs().forEach(cidr -> index.claim(cluster, cidr)));
    }

    private static ValueWithLocation<Cidr> cidr(ValueWithLocation<PodPool> pool) {
        return new ValueWithLocation<>(pool.value().cidr(), pool.location());
    }

    /** Checks the nodes' pod CIDRs against each other and against the Fabric's CIDRs. */
    void checkPods() {
        var fabricCidrs = new FabricCidrCheck(fabric);
        var calico = new CalicoBlocks(objects);
        var taken = new CidrOverlapIndex(objects);
        for (var node : objects.all(OfNode.class)) {
            var errors = fabricCidrs.podCidrErrors(node);
            if (!node.isEdge() && node.podCidrsUnder(fabric.cni()).isEmpty()) {
                checkWithoutPods(
                        node,
                        calico.isCalicoPresent() || fabric.cni() == Cni.CALICO
                                ? List.of()
                                : errors);
            } else if (!errors.isEmpty()
                    && objects.canFallBack(fabric)
                    && objects.isUnchanged(node)) {
                objects.reject(fabric, ConflictErrors.podCidrExcluded(fabric, node));
                return;
            } else {
                errors.forEach(error -> objects.reject(node, error));
                node.podCidrsUnder(fabric.cni()).forEach(cidr -> taken.claim(node, cidr));
            }
        }
        calico.checkEdges(taken);
    }

    /**
     * Handles a cloud node that has no pod CIDR. A new or changed node is rejected. For an
     * unchanged node the errors are only reported, because uninstalling Calico removes the node's
     * pod addresses and must not remove the node from the fabric.
     */
    private void checkWithoutPods(OfNode node, List<ManifestError> errors) {
        errors.forEach(
                objects.isUnchanged(node) ? objects::report : error -> objects.reject(node, error));
    }
}
