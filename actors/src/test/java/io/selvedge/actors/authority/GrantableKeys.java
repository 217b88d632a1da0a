// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.AuthorityState.Created;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the keys that the reference authority may grant to a node. The keys must be registered,
 * not revoked, and not in use by another node.
 */
final class GrantableKeys {
  sealed interface Choice {}

  record Keys(Registration pair) implements Choice {}

  record None(String problem) implements Choice {}

  private final SortedMap<String, Registration> registrations;
  private final SortedSet<RecordPublicKey> revoked;
  private final Map<RecordPublicKey, String> recordKeys = new HashMap<>();
  private final Map<IkeKey, String> ikeKeys = new HashMap<>();

  GrantableKeys(Created state, SortedMap<String, Registration> registrations) {
    this.registrations = registrations;
    this.revoked = state.revoked();
    for (var payload : state.published().values()) {
      if (payload instanceof NodeGrant grant) {
        recordKeys.put(grant.recordKey(), grant.name());
        ikeKeys.put(grant.ikeKey(), grant.name());
      }
    }
  }

  /**
   * Returns the keys to grant to the node, or the reason why there are none. A node that is no
   * longer registered keeps the keys of its last grant.
   */
  Choice of(String name, @Nullable NodeGrant last) {
    var pair = registrations.get(name);
    if (pair == null && last != null) {
      pair = new Registration(last.recordKey(), last.ikeKey());
    }
    if (pair == null) {
      return new None(
          ("node %s has no registered keys yet; run 'selvedge invite %s'" + " to let its host join")
              .formatted(name, name));
    }
    if (revoked.contains(pair.recordKey())) {
      return new None(
          "node %s has a record key that was revoked; register new keys for it".formatted(name));
    }
    String owner = recordKeys.putIfAbsent(pair.recordKey(), name);
    if (owner == null || owner.equals(name)) {
      owner = ikeKeys.putIfAbsent(pair.ikeKey(), name);
    }
    if (owner != null && !owner.equals(name)) {
      return new None(
          ("node %s is registered with a key of node %s; register separate" + " keys for it")
              .formatted(name, owner));
    }
    return new Keys(pair);
  }
}
