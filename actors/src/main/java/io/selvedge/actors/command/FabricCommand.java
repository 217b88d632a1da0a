// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.allocation.RecoveredNodeAllocation;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A command for the Fabric entity, which manages the fabric's settings, membership and address
 * allocation.
 */
public sealed interface FabricCommand extends EntityCommand {
  @Override
  default EntityKind kind() {
    return EntityKind.FABRIC;
  }

  /**
   * Applies the changes of an intent, or one chunk of them, to the Fabric entity.
   *
   * @param digest the digest that identifies the intent
   * @param baseRevision the revision against which the changes were computed; the command is
   *     rejected if the revision has changed since then
   * @param complete whether this command completes the intent; if false, more commands follow
   * @param addedNodes the uid of each added node, by node name; the uid is empty if the manifest
   *     has none
   * @param removedNodes the names of the removed nodes
   * @param resources the Communities and services that appear for the first time
   * @param routedCidrs the {@link io.selvedge.actors.fabric.FabricCidrCandidates} that the
   *     authority's host already has routes to; used only when the fabric is created
   * @param randomBytes 32 random bytes, from which the fabric CIDR and node uids are generated
   */
  record ApplyIntent(
      String digest,
      long baseRevision,
      boolean complete,
      FabricIntent fabric,
      SortedMap<String, String> addedNodes,
      SortedSet<String> removedNodes,
      SortedSet<EntityId> resources,
      SortedSet<Cidr> routedCidrs,
      Bytes randomBytes)
      implements FabricCommand {
    public ApplyIntent {
      addedNodes = ImmutableCopies.sortedMap(addedNodes);
      removedNodes = ImmutableCopies.sortedSet(removedNodes);
      resources = ImmutableCopies.sortedSet(resources);
      routedCidrs = ImmutableCopies.sortedSet(routedCidrs);
    }

    /** Describes the command without its random bytes, which must not appear in logs. */
    @Override
    public String toString() {
      return "ApplyIntent[%s, %s, %s, %s, %s]"
          .formatted(digest, fabric, addedNodes, removedNodes, resources);
    }
  }

  /**
   * Drops removed Services from the directory.
   *
   * @param version the intent that no longer declares them; the command is ignored if it is
   *     outdated
   */
  record PruneRemovedServices(IntentVersion version, SortedSet<EntityId> entities)
      implements FabricCommand {
    public PruneRemovedServices {
      entities = ImmutableCopies.sortedSet(entities);
    }
  }

  /**
   * Requests a fabric address and pod CIDRs for a node, and reserves its keys. The Fabric entity
   * also answers a repeated request, but ignores a superseded request.
   *
   * @param intentVersion the version of the desired state (intent) that declared the node; a
   *     request with a later version supersedes an earlier request
   */
  record Allocate(String uid, IntentVersion intentVersion, NodeAllocationRequest claim)
      implements FabricCommand {}

  /** Adds a change of the agents' rollout to the history. */
  record RecordRollout(String stage, String summary) implements FabricCommand {}

  /**
   * Delivers records that the Fabric entity published earlier and that nodes still store, so that
   * the entity can recover any that its journal has lost.
   */
  record RecoverLostRecords(List<SignedRecord> records) implements FabricCommand {
    public RecoverLostRecords {
      records = List.copyOf(records);
    }
  }

  /**
   * Reports that an entity has recovered records that its journal had lost. The Fabric entity then
   * increases the epoch (the major part of record versions), so that new records supersede all lost
   * records.
   *
   * @param version the highest version of the recovered records
   * @param lost the node's recovered allocation, or null if none was found
   */
  record ReportLostRecords(
      EntityId entity, RecordVersion version, @Nullable RecoveredNodeAllocation lost)
      implements FabricCommand {}
}
