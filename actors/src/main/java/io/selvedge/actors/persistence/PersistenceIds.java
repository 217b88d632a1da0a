// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import akka.persistence.typed.PersistenceId;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.PolicyEntityIds;
import java.util.Set;

/**
 * Converts between entity ids and Akka persistence ids, such as {@code Node|beijing/uid-1}. A
 * tunnel's id contains a second vertical bar. These names are stored in journals.
 */
public final class PersistenceIds {
  private PersistenceIds() {}

  /**
   * Returns the name of an entity kind, such as {@code Node}, as used for sharding types and event
   * tags.
   */
  public static String kind(EntityKind kind) {
    return switch (kind) {
      case FABRIC -> "Fabric";
      case NODE -> "Node";
      case TUNNEL -> "Tunnel";
      case SERVICE -> "Service";
      case COMMUNITY -> "Community";
      case MEMBERSHIP -> "Membership";
      case POLICY -> "Policy";
      case SITE -> "Site";
    };
  }

  public static PersistenceId of(EntityId entity) {
    return PersistenceId.ofUniqueId(prefix(entity.kind()) + entity.id());
  }

  /**
   * Returns the prefix that identifies the persistence ids of one entity kind. The journal also
   * contains the ids of Akka's internal actors.
   */
  public static String prefix(EntityKind kind) {
    return kind(kind) + "|";
  }

  /** Parses a persistence id that was created by {@link #of(EntityId)}. */
  public static EntityId of(String persistenceId) {
    int bar = persistenceId.indexOf('|');
    for (var kind : EntityKind.values()) {
      if (bar >= 0 && kind(kind).equals(persistenceId.substring(0, bar))) {
        return new EntityId(kind, persistenceId.substring(bar + 1));
      }
    }
    throw new IllegalArgumentException(
        "persistence id '" + persistenceId + "' does not belong to a known kind of entity");
  }

  /**
   * Returns the Akka Persistence tag for an entity's events, such as {@code Node-3}. The tag
   * determines which of the parallel audit projections reads the events.
   */
  public static String tag(EntityId entity) {
    return AkkaProjectionPartition.of(of(entity)).tag(kind(taggedAs(entity.kind())));
  }

  /** Returns the {@link #tag} of an entity's events, or nothing if they are not audited. */
  public static Set<String> tags(EntityId entity) {
    return PolicyEntityIds.isUnaudited(entity) ? Set.of() : Set.of(tag(entity));
  }

  /**
   * Returns the kind whose tags the events of a kind have. Memberships and sites use the tags of
   * Communities, because projections of their own would poll the journal in every fabric.
   */
  public static EntityKind taggedAs(EntityKind kind) {
    return kind == EntityKind.MEMBERSHIP || kind == EntityKind.SITE ? EntityKind.COMMUNITY : kind;
  }
}
