// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.MessageChunks;

/**
 * A change that an intent makes to the Fabric entity's directory: a node is added or removed, or a
 * Community or service is seen for the first time.
 */
sealed interface FabricInventoryChange {
  /** Returns the approximate size of this change in a message, in bytes. */
  int size();

  record NodeAdded(String node, String uid) implements FabricInventoryChange {
    @Override
    public int size() {
      return MessageChunks.size(node, uid);
    }
  }

  record NodeRemoved(String node) implements FabricInventoryChange {
    @Override
    public int size() {
      return MessageChunks.size(node);
    }
  }

  /** The first appearance of a Community or service in an intent. */
  record ResourceAdded(EntityId entity) implements FabricInventoryChange {
    @Override
    public int size() {
      return MessageChunks.size(entity.id());
    }
  }
}
