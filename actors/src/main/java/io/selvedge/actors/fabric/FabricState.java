// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.NodeAddressAllocationTable;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.TextFormatting;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The immutable state of the Fabric entity. It uses persistent collections, so updates are cheap
 * even for a large fabric. Class and field names are stored in snapshots.
 */
public sealed interface FabricState {
  /**
   * The state of the Fabric entity before the fabric has been created, which happens when the first
   * desired state arrives.
   */
  record Uninitialized() implements FabricState {}

  /**
   * The state of the Fabric entity after the fabric has been created.
   *
   * @param digest the digest of the current intent; empty while an intent is only partly applied
   * @param intent the current fabric settings, or null until the first settings are journaled
   * @param members all nodes by name, including removed nodes
   * @param resources the Communities and services that were declared and not pruned, keyed by
   *     {@code kind name}
   * @param allocations the addresses, pod CIDRs and keys that are allocated to nodes
   */
  record Initialized(
      String cluster,
      long revision,
      String digest,
      @Nullable FabricIntent intent,
      PSortedMap<String, Member> members,
      PSortedMap<String, EntityId> resources,
      NodeAddressAllocationTable allocations,
      PublishedRecordVersions published)
      implements FabricState {
    Initialized(
        String cluster, NodeAddressAllocationTable allocations, PublishedRecordVersions published) {
      this(cluster, 0, "", null, TreePMap.empty(), TreePMap.empty(), allocations, published);
    }

    Initialized withIntent(long next, String nextDigest, @Nullable FabricIntent fabric) {
      return new Initialized(
          cluster, next, nextDigest, fabric, members, resources, allocations, published);
    }

    Initialized with(String name, Member member) {
      return new Initialized(
          cluster,
          revision,
          digest,
          intent,
          members.plus(name, member),
          resources,
          allocations,
          published);
    }

    Initialized with(EntityId entity) {
      var more = resources.plus(entity.toString(), entity);
      return new Initialized(
          cluster, revision, digest, intent, members, more, allocations, published);
    }

    Initialized without(List<EntityId> entities) {
      var rest = resources.minusAll(TextFormatting.of(entities));
      return new Initialized(
          cluster, revision, digest, intent, members, rest, allocations, published);
    }

    Initialized with(NodeAddressAllocationTable changed) {
      return new Initialized(
          cluster, revision, digest, intent, members, resources, changed, published);
    }

    Initialized with(PublishedRecordVersions changed) {
      return new Initialized(
          cluster, revision, digest, intent, members, resources, allocations, changed);
    }
  }

  /**
   * The membership of one node in the fabric, stored under the node's name.
   *
   * @param declared whether the current desired state (intent) declares the node; false for a
   *     removed node
   * @param revision the intent revision that added the node, or added it again after a removal
   */
  record Member(String uid, boolean declared, long revision) {}
}
