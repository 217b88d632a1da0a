// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.RecordSubjectId;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of one node, as sent to its Node entity.
 *
 * @param admitted the intent revision that added the node, or added it again after a removal
 * @param keys the node's registered keys; if null, the node retains its previous keys
 * @param communities the names of the Communities that the node may be a member of
 * @param backbone the peers to which the node has tunnels for control traffic only
 */
public record NodeSpec(
    NodeIntent node,
    long admitted,
    @Nullable NodeKeys keys,
    SortedSet<String> communities,
    SortedSet<RecordSubjectId> backbone) {
  public NodeSpec {
    communities = ImmutableCopies.sortedSet(communities);
    backbone = ImmutableCopies.sortedSet(backbone);
  }

  @JsonIgnore
  public boolean isEdge() {
    return node.roles().contains(NodeRole.EDGE);
  }
}
