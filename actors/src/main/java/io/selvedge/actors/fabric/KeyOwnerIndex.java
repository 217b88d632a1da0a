// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.AllocationTable;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.model.Immutable;
import io.selvedge.model.RecordPublicKey;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Maps record keys to the uids of the nodes that they were ever granted to. Keys without a known
 * node are omitted.
 */
public record KeyOwnerIndex(SortedMap<RecordPublicKey, String> uids) implements QueryResult {
  public KeyOwnerIndex {
    uids = Immutable.sortedMap(uids);
  }

  /** A query for the nodes that own the given record keys. */
  public record OwnerQuery(SortedSet<RecordPublicKey> keys) implements EntityQuery<KeyOwnerIndex> {
    public OwnerQuery {
      keys = Immutable.sortedSet(keys);
    }

    @Override
    public Class<KeyOwnerIndex> result() {
      return KeyOwnerIndex.class;
    }

    KeyOwnerIndex in(Initialized state) {
      var uids = new TreeMap<RecordPublicKey, String>();
      for (var key : keys) {
        var uid = state.allocations().recordKeys().getOrDefault(key, AllocationTable.NO_OWNER);
        if (!uid.equals(AllocationTable.NO_OWNER)) {
          uids.put(key, uid);
        }
      }
      return new KeyOwnerIndex(uids);
    }
  }
}
