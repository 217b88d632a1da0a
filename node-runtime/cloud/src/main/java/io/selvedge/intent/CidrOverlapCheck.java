// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfCalicoPool;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfMemberCluster;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfServiceCidr;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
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
    if (otherClusters().anyMatch(CidrOverlapCheck::mayListServices)) {
      checkClustersWithServices(podAndFabricCidrs());
    }
    objects.all(OfServiceCidr.class).forEach(this::checkServices);
    if (!objects.all(OfCalicoPool.class).isEmpty()) {
      var excluded = new CidrOverlapIndex(objects);
      reserved().forEach(cidr -> excluded.claim(fabric, cidr));
      fabric.podPools().forEach(pool -> excluded.claim(fabric, cidr(pool)));
      claimClusters(excluded);
      claimPools(excluded);
      var enabled = new CidrOverlapIndex(objects);
      claimPools(enabled);
      checkClustersWithServices(enabled);
    }
  }

  private void claimPools(CidrOverlapIndex index) {
    for (var pool : objects.all(OfCalicoPool.class)) {
      if (pool.cidr() != null) {
        index.claim(pool, pool.cidr());
      }
    }
  }

  private void checkServices(OfServiceCidr services) {
    var others = podAndFabricCidrs();
    services.cidrs().forEach(cidr -> others.claim(services, cidr));
  }

  /** Returns an index of the ranges that no Service CIDR may overlap. */
  private CidrOverlapIndex podAndFabricCidrs() {
    var index = new CidrOverlapIndex(objects);
    Stream.concat(fabric.clusterCidrs().stream(), Stream.ofNullable(fabric.fabricCidr()))
        .forEach(cidr -> index.claim(fabric, cidr));
    claimClusters(index);
    return index;
  }

  /**
   * Returns the ranges that must not contain pod addresses: the service CIDRs and the fabric CIDR.
   */
  private Stream<ValueWithLocation<Cidr>> reserved() {
    return Stream.concat(fabric.serviceCidrs().stream(), Stream.ofNullable(fabric.fabricCidr()));
  }

  /** Adds the CIDRs of other clusters that are certainly pod CIDRs to the index. */
  private void claimClusters(CidrOverlapIndex index) {
    otherClusters()
        .filter(cluster -> !mayListServices(cluster))
        .forEach(cluster -> cluster.cidrs().forEach(cidr -> index.claim(cluster, cidr)));
  }

  private void checkClustersWithServices(CidrOverlapIndex index) {
    otherClusters()
        .filter(CidrOverlapCheck::mayListServices)
        .forEach(cluster -> cluster.cidrs().forEach(cidr -> index.check(cluster, cidr)));
  }

  /**
   * Returns whether some CIDRs of a Cluster may be Service CIDRs, which FabEdge lists together with
   * the pod CIDRs and which clusters may have in common. Only the join reveals the pod CIDRs, so
   * the remaining overlaps are checked then.
   */
  private static boolean mayListServices(OfMemberCluster cluster) {
    return cluster.cidrs().size() > 1;
  }

  /**
   * Skips the local cluster, because FabEdge also creates a Cluster object for it, and the clusters
   * whose CIDRs may overlap.
   */
  private Stream<OfMemberCluster> otherClusters() {
    return objects.all(OfMemberCluster.class).stream()
        .filter(cluster -> !cluster.name().equals(fabric.cluster()) && !cluster.translateCidrs());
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
            node, calico.isCalicoPresent() || fabric.cni() == Cni.CALICO ? List.of() : errors);
      } else if (!errors.isEmpty() && objects.canFallBack(fabric) && objects.isUnchanged(node)) {
        objects.reject(fabric, ManifestConflictErrors.podCidrExcluded(fabric, node));
        return;
      } else {
        errors.forEach(error -> objects.reject(node, error));
        node.podCidrsUnder(fabric.cni()).forEach(cidr -> taken.claim(node, cidr));
      }
    }
    calico.checkEdges(taken);
  }

  /**
   * Handles a cloud node that has no pod CIDR. A new or changed node is rejected. For an unchanged
   * node the errors are only reported, because uninstalling Calico removes the node's pod addresses
   * and must not remove the node from the fabric.
   */
  private void checkWithoutPods(OfNode node, List<ManifestError> errors) {
    errors.forEach(
        objects.isUnchanged(node) ? objects::report : error -> objects.reject(node, error));
  }
}
