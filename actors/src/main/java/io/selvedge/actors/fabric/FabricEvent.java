// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.SortedSet;

/** A journaled event of the Fabric entity. Class and field names are stored in the journal. */
public sealed interface FabricEvent {
  /** The fabric was created, and the CIDR for its fabric addresses was chosen. */
  record Created(String cluster, long epoch, Cidr fabricCidr) implements FabricEvent {}

  /**
   * The Fabric entity accepted a complete new version of the desired state (intent), which is now
   * the current version.
   */
  record IntentAccepted(long revision, String digest, FabricIntent fabric) implements FabricEvent {}

  /**
   * The Fabric entity accepted one chunk of a membership change that is too large for one message.
   * The new desired state (intent) becomes current only when the final chunk is accepted.
   */
  record IntentPartAccepted(long revision) implements FabricEvent {}

  /**
   * A node was added to the fabric. The node's name remains bound to this uid, even if the node is
   * removed and added again.
   */
  record NodeAdded(String name, String uid, long revision) implements FabricEvent {}

  /**
   * A node was removed from the fabric. The pod CIDRs from its manifest are released, but its
   * fabric address and its pod CIDRs from pools remain reserved.
   */
  record NodeRemoved(String name) implements FabricEvent {}

  /** A Community or service was seen for the first time and added to the directory. */
  record ResourceAdded(EntityId entity) implements FabricEvent {}

  /** Removed Services were dropped from the directory. Their entities retain their state. */
  record ResourcesPruned(List<EntityId> entities) implements FabricEvent {}

  /** A fabric address was allocated to a node. The address is never reassigned to another node. */
  record AddressAllocated(String uid, IpAddress address) implements FabricEvent {}

  /**
   * A pod CIDR was allocated to a node from a pod pool. The CIDR is never reassigned to another
   * node.
   */
  record PodCidrAllocated(String uid, Cidr podCidr) implements FabricEvent {}

  /**
   * The pod CIDRs in a node's manifest were allocated to the node. They replace the pod CIDRs from
   * its previous manifest.
   *
   * @param intentVersion the version of the desired state (intent) that contains the manifest
   */
  record PodCidrsClaimed(String uid, IntentVersion intentVersion, SortedSet<Cidr> podCidrs)
      implements FabricEvent {
    public PodCidrsClaimed {
      podCidrs = ImmutableCopies.sortedSet(podCidrs);
    }
  }

  /** Public keys were permanently assigned to a node. */
  record KeysRegistered(String uid, NodeKeys keys) implements FabricEvent {}

  /** A revoked key whose node is unknown was blocked, so that no node can register it again. */
  record KeyBlocked(RecordPublicKey key) implements FabricEvent {}

  /**
   * The authority increased its epoch, the major part of record versions. Records published from
   * now on therefore supersede all earlier records.
   */
  record EpochStarted(long epoch) implements FabricEvent {}

  /** A rollout of the agents started, stopped, resumed, finished or was rolled back. */
  record RolloutChanged(String stage, String summary) implements FabricEvent {}

  /** A record that was missing from a restored journal was recovered from the fabric. */
  record Recovered(SignedRecord record) implements FabricEvent {}

  /** The Fabric entity signed and published a record. */
  record Published(SignedRecord record) implements FabricEvent {}
}
