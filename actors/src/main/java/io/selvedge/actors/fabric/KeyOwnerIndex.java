// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.NodeAddressAllocationTable;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.RecordPublicKey;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Maps record keys to the uids of the nodes that they were ever granted to. Keys without a known
 * node are omitted.
 */
public record KeyOwnerIndex(SortedMap<RecordPublicKey, String> uids) implements EntityQueryResult {
  public KeyOwnerIndex {
    uids = ImmutableCopies.sortedMap(uids);
  }

  /** A query for the nodes that own the given record keys. */
  public record OwnerQuery(SortedSet<RecordPublicKey> keys) implements EntityQuery<KeyOwnerIndex> {
    public OwnerQuery {
      keys = ImmutableCopies.sortedSet(keys);
    }

    @Override
    public Class<KeyOwnerIndex> result() {
      return KeyOwnerIndex.class;
    }

    KeyOwnerIndex in(Initialized state) {
      var uids = new TreeMap<RecordPublicKey, String>();
      for (var key : keys) {
        var uid =
            state.allocations().recordKeys().getOrDefault(key, NodeAddressAllocationTable.NO_OWNER);
        if (!uid.equals(NodeAddressAllocationTable.NO_OWNER)) {
          uids.put(key, uid);
        }
      }
      return new KeyOwnerIndex(uids);
    }
  }
}
