// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.CidrOverlapIndex.OwnedCidr;
import io.selvedge.intent.DeclaredManifestObject.OfCalicoBlock;
import io.selvedge.intent.DeclaredManifestObject.OfCalicoPool;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.Cidr;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The Calico IPAM blocks that contain the pod addresses of cloud nodes. Blocks are observed state
 * rather than desired state, so they are never rejected. Calico adds and removes blocks on its own,
 * so a block never causes the removal of a node.
 */
final class CalicoBlocks {
  private final EffectiveManifestObjects objects;
  private final List<OfCalicoBlock> blocks;
  private final Map<String, List<OfCalicoBlock>> byNode;
  private final boolean isCalicoPresent;

  CalicoBlocks(EffectiveManifestObjects objects) {
    this.objects = objects;
    this.blocks = objects.all(OfCalicoBlock.class);
    this.byNode = blocks.stream().collect(Collectors.groupingBy(OfCalicoBlock::node));
    this.isCalicoPresent = !blocks.isEmpty() || !objects.all(OfCalicoPool.class).isEmpty();
  }

  /**
   * Returns whether the cluster has any Calico IPPool or block. A node may still have no block,
   * because Calico allocates a node's first block with its first pod.
   */
  boolean isCalicoPresent() {
    return isCalicoPresent;
  }

  SortedSet<Cidr> of(OfNode node) {
    var cidrs = new TreeSet<Cidr>();
    if (!node.isEdge()) {
      byNode
          .getOrDefault(node.node().name(), List.of())
          .forEach(block -> cidrs.add(block.cidr().value()));
    }
    return cidrs;
  }

  /**
   * Checks the pod CIDRs of edges against the Calico IPAM blocks. A new or changed edge that
   * overlaps an existing block is rejected. If the block is new or the edge is unchanged, an error
   * is reported but the edge stays in the fabric.
   */
  void checkEdges(CidrOverlapIndex nodes) {
    for (var block : blocks) {
      var own = new OwnedCidr(block, block.cidr());
      var other = nodes.overlapping(block.cidr().value());
      if (other != null
          && other.owner() instanceof OfNode node
          && node.isEdge()
          && objects.isEffective(node)) {
        if (objects.isUnchanged(block) && !objects.isUnchanged(node)) {
          objects.reject(node, ManifestConflictErrors.overlap(other, own));
        } else {
          objects.report(ManifestConflictErrors.overlap(own, other));
        }
      }
    }
  }

  /**
   * Reports each Calico IPAM block that overlaps a pod pool of the Fabric. This happens, for
   * example, if Calico allocated the block before its IPPool was disabled.
   */
  void reportPoolOverlaps(OfFabric fabric) {
    for (var pool : fabric.podPools()) {
      var other =
          new OwnedCidr(fabric, new ValueWithLocation<>(pool.value().cidr(), pool.location()));
      blocks.stream()
          .filter(block -> block.cidr().value().overlaps(pool.value().cidr()))
          .forEach(block ->
              objects.report(
                  ManifestConflictErrors.overlap(new OwnedCidr(block, block.cidr()), other)));
    }
  }
}
