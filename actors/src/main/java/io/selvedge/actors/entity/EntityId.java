// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.ServiceRecordSplitter;
import java.util.Comparator;

/**
 * Identifies one of the authority's entities. The id is the cluster name for the Fabric entity,
 * {@code cluster/uid} for a node, the ids of both nodes for a tunnel, and the name for a Community
 * or service.
 */
public record EntityId(EntityKind kind, String id) implements Comparable<EntityId> {
  private static final Comparator<EntityId> ORDER =
      Comparator.comparing(EntityId::kind).thenComparing(EntityId::id);

  @Override
  public int compareTo(EntityId other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return kind + " " + id;
  }

  /**
   * Returns the Kubernetes object that the entity's ID names, or an empty string if it names none.
   */
  public String problemSubject() {
    return switch (kind) {
      case COMMUNITY -> "communities/" + CommunityNodeSelector.declaredName(id);
      case SERVICE -> "services/" + ServiceRecordSplitter.serviceOf(id);
      default -> "";
    };
  }
}
