// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The immutable state of the reference authority, which results from all its decisions so far. */
public sealed interface AuthorityState {
  /** The state before the first intent has created the fabric. */
  record Empty() implements AuthorityState {}

  /**
   * The state after the fabric was created.
   *
   * @param last the most recently assigned version; all records signed with the authority's key
   *     share one counter
   * @param uids the uid of every node name that was ever declared
   * @param addresses the fabric address of every uid that was ever declared
   * @param published the current payload of each slot
   * @param publications the highest publication number of each scope that has one
   */
  record Created(
      String cluster,
      Cidr fabricCidr,
      RecordVersion last,
      SortedMap<String, String> uids,
      SortedMap<String, IpAddress> addresses,
      SortedMap<SlotKey, Payload> published,
      SortedMap<ReplicationScope, Long> publications)
      implements AuthorityState {
    public Created {
      uids = Collections.unmodifiableSortedMap(new TreeMap<>(uids));
      addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
      published = Collections.unmodifiableSortedMap(new TreeMap<>(published));
      publications = Collections.unmodifiableSortedMap(new TreeMap<>(publications));
    }

    public SortedSet<RecordPublicKey> revoked() {
      var keys = new TreeSet<RecordPublicKey>();
      for (var payload : published.values()) {
        if (payload instanceof Revocation(var key, _, _)) {
          keys.add(key);
        }
      }
      return keys;
    }
  }

  /**
   * Identifies one record of the authority by scope, type and subject. This is a record slot
   * without the writer's key.
   */
  record SlotKey(ReplicationScope scope, RecordType type, RecordSubjectId subject)
      implements Comparable<SlotKey> {
    private static final Comparator<SlotKey> ORDER =
        Comparator.comparing(SlotKey::scope)
            .thenComparing(SlotKey::type)
            .thenComparing(SlotKey::subject);

    @Override
    public int compareTo(SlotKey other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * Returns the state after the event.
   *
   * @throws IllegalArgumentException if the event contradicts this state, which indicates a corrupt
   *     journal
   */
  default AuthorityState evolve(AuthorityEvent event) {
    return evolve(List.of(event));
  }

  /**
   * Returns the state after applying the events in order. The state is copied once for all events.
   */
  default AuthorityState evolve(List<? extends AuthorityEvent> events) {
    var builder = AuthorityStateBuilder.of(this);
    events.forEach(builder::apply);
    return builder.state();
  }
}
