// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfCluster;
import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.intent.Declaration.OfNode;
import io.selvedge.intent.Declaration.OfPool;
import io.selvedge.intent.Declaration.OfServiceCidr;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.Intent.PodPool;
import java.util.List;
import java.util.stream.Stream;

/**
 * Rejects manifest objects whose CIDRs overlap, so that no address can be assigned twice.
 */
final class RangeCheck {
    private final EffectiveObjects objects;
    private final OfFabric fabric;

    RangeCheck(EffectiveObjects objects, OfFabric fabric) {
        this.objects = objects;
        this.fabric = fabric;
    }

    /**
     * Checks the Fabric's CIDRs against the CIDRs of other clusters, Kubernetes ServiceCIDRs and Calico IPPools.
     */
    void checkOthers() {
        var own = new OverlapIndex(objects);
        fabric.clusterCidrs().forEach(cidr -> own.claim(fabric, cidr));
        reserved().forEach(cidr -> own.claim(fabric, cidr));
        claimClusters(own);
        objects.all(OfServiceCidr.class).forEach(this::checkServices);
        var pools = objects.all(OfPool.class);
        if (!pools.isEmpty()) {
            var kept = new OverlapIndex(objects);
            reserved().forEach(cidr -> kept.claim(fabric, cidr));
            fabric.podPools().forEach(pool -> kept.claim(fabric, cidr(pool)));
            claimClusters(kept);
            for (var pool : pools) {
                if (pool.cidr() != null) {
                    kept.claim(pool, pool.cidr());
                }
            }
        }
    }

    private void checkServices(OfServiceCidr services) {
        var others = new OverlapIndex(objects);
        Stream.concat(fabric.clusterCidrs().stream(), Stream.ofNullable(fabric.fabricCidr()))
                .forEach(cidr -> others.claim(fabric, cidr));
        claimClusters(others);
        services.cidrs().forEach(cidr -> others.claim(services, cidr));
    }

    /**
     * Returns the ranges that must not contain pod addresses: the service CIDRs and the fabric CIDR.
     */
    private Stream<Located<Cidr>> reserved() {
        return Stream.concat(
                fabric.serviceCidrs().stream(), Stream.ofNullable(fabric.fabricCidr()));
    }

    /**
     * Adds the CIDRs of all other clusters to the index. The local cluster is skipped, because FabEdge also creates a Cluster object for it.
     */
    private void claimClusters(OverlapIndex index) {
        objects.all(OfCluster.class).stream()
                .filter(cluster -> !cluster.name().equals(fabric.cluster()))
                .forEach(cluster -> cluster.cidrs().forEach(cidr -> index.claim(cluster, cidr)));
    }

    private static Located<Cidr> cidr(Located<PodPool> pool) {
        return new Located<>(pool.value().cidr(), pool.place());
    }

    /**
     * Checks the nodes' pod CIDRs against each other and against the Fabric's CIDRs.
     */
    void checkPods() {
        var room = new FabricCidrCheck(fabric);
        var calico = new CalicoBlocks(objects);
        var taken = new OverlapIndex(objects);
        for (var node : objects.all(OfNode.class)) {
            var misfits = room.misfits(node);
            if (!node.isEdge() && node.podCidrsUnder(fabric.cni()).isEmpty()) {
                checkWithoutPods(
                        node, calico.isThere() || fabric.cni() == Cni.CALICO ? List.of() : misfits);
            } else if (!misfits.isEmpty()
                    && objects.canFallBack(fabric)
                    && objects.isAsBefore(node)) {
                objects.refuse(fabric, ConflictErrors.unfit(fabric, node));
                return;
            } else {
                misfits.forEach(error -> objects.refuse(node, error));
                node.podCidrsUnder(fabric.cni()).forEach(cidr -> taken.claim(node, cidr));
            }
        }
        calico.checkEdges(taken);
    }

    /**
     * Handles a cloud node without a pod CIDR. An unchanged node is only reported, not rejected, so that uninstalling Calico does not remove it from the fabric.
     */
    private void checkWithoutPods(OfNode node, List<ManifestError> misfits) {
        misfits.forEach(
                objects.isAsBefore(node) ? objects::say : error -> objects.refuse(node, error));
    }
}
