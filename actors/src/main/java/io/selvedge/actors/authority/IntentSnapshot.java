// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.PersistentSortedMap;

/**
 * The parts of a desired state from which the commands for the entities are derived. Two snapshots
 * share their unchanged entries, so comparing them takes time in proportion to the change.
 *
 * @param keys the registered keys of each node, by node name
 * @param services the services as they are published, with large services split into parts
 */
record IntentSnapshot(
    PersistentSortedMap<String, NodeIntent> nodes,
    PersistentSortedMap<String, NodeKeys> keys,
    PersistentSortedMap<String, CommunityIntent> communities,
    PersistentSortedMap<String, ServiceIntent> services) {
  static final IntentSnapshot EMPTY =
      new IntentSnapshot(
          PersistentSortedMap.empty(),
          PersistentSortedMap.empty(),
          PersistentSortedMap.empty(),
          PersistentSortedMap.empty());
}
