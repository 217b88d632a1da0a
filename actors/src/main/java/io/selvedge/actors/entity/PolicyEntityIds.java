// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.model.RecordSubjectId;

/**
 * The IDs of the entities for network policies. They are stored in journals and must not change.
 */
public final class PolicyEntityIds {
  /** The entity that journals the changes of policies. Only its events reach the audit log. */
  public static final EntityId HISTORY = new EntityId(EntityKind.POLICY, "network-policies");

  /** The entity that publishes the policy snapshot. */
  public static final EntityId SNAPSHOT = new EntityId(EntityKind.POLICY, "snapshot");

  /**
   * The number of entities that publish the pods of nodes. One entity for each node would add as
   * many recoveries to the start of the authority.
   */
  private static final int POD_GROUPS = 64;

  private PolicyEntityIds() {}

  /** Returns the entity that publishes the pods of a node. */
  public static EntityId podsOf(RecordSubjectId node) {
    return new EntityId(
        EntityKind.POLICY, "pods-" + Math.floorMod(node.uid().hashCode(), POD_GROUPS));
  }

  /**
   * Returns whether an entity's events are left out of the audit log and are deleted once a journal
   * snapshot covers them. Such an entity has events for every change of a pod.
   */
  public static boolean isUnaudited(EntityId entity) {
    return entity.kind() == EntityKind.POLICY && !entity.equals(HISTORY);
  }
}
