// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.AuthorityEvent.Published;
import io.selvedge.actors.authority.AuthorityState.SlotKey;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Collects the records that one decision of the reference authority publishes. All new records in a
 * scope share one publication number. They are followed by a roster that lists every record that
 * the decision published or retained. An earlier record that the roster omits is thereby deleted.
 */
final class ReferencePublications {
  private final AuthorityStateBuilder builder;
  private final String cluster;
  private final List<AuthorityEvent> events = new ArrayList<>();
  private final Map<ReplicationScope, Long> publicationNumbers = new HashMap<>();
  private final Map<ReplicationScope, SortedSet<Bytes>> live = new HashMap<>();

  /**
   * The two alternating sets of slots for the slices of a scope's roster: one set for the current
   * roster and one for the next.
   */
  private enum RosterSlots {
    FIRST("roster"),
    SECOND("roster2");

    private final String name;

    RosterSlots(String name) {
      this.name = name;
    }

    RosterSlots other() {
      return this == FIRST ? SECOND : FIRST;
    }
  }

  private record PublishedRoster(RosterSlots slots, List<Roster> slices) {
    /** Returns the publication number of the roster, or 0 if no roster has been published. */
    long publication() {
      return slices.isEmpty() ? 0 : slices.getFirst().publication();
    }
  }

  ReferencePublications(AuthorityStateBuilder builder, String cluster) {
    this.builder = builder;
    this.cluster = cluster;
  }

  List<AuthorityEvent> events() {
    return events;
  }

  void emit(AuthorityEvent event) {
    events.add(event);
    builder.apply(event);
  }

  /**
   * Lists the record in the roster, and publishes it unless the same payload is already published.
   */
  void publish(ReplicationScope scope, RecordSubjectId subject, Payload payload) {
    retain(scope, payload.type(), subject);
    publishUnlisted(scope, subject, payload);
  }

  /**
   * Publishes a changed payload without listing it in the roster. This gives a deleted object a
   * final value for nodes that do not support rosters.
   */
  void publishUnlisted(ReplicationScope scope, RecordSubjectId subject, Payload payload) {
    if (!payload.equals(builder.published(new SlotKey(scope, payload.type(), subject)))) {
      long publicationNumber =
          publicationNumbers.computeIfAbsent(scope, _ -> builder.publication(scope) + 1);
      emit(new Published(scope, subject, builder.last().next(), publicationNumber, payload));
    }
  }

  /** Lists an existing record in the roster without checking its payload. */
  void retain(ReplicationScope scope, RecordType type, RecordSubjectId subject) {
    live.computeIfAbsent(scope, _ -> new TreeSet<>())
        .add(LiveRecordListsByWriter.hash(type, subject));
  }

  /** Publishes a revocation. Revocations are permanent and are not listed in rosters. */
  void revoke(RecordSubjectId subject, Revocation revocation) {
    emit(new Published(new ReplicationScope.Fabric(), subject, builder.last().next(), revocation));
  }

  /**
   * Publishes the rosters that have changed. Call this method after all other records are
   * published.
   */
  void publishRosters(Iterable<ReplicationScope> scopes) {
    scopes.forEach(scope -> {
      var alive = live.getOrDefault(scope, new TreeSet<>());
      long number = builder.publication(scope);
      var currentRoster = currentRoster(scope);
      if (!currentRoster.slices().equals(slices(number, alive))) {
        boolean isNumberUsed = currentRoster.publication() == number;
        publishRoster(scope, currentRoster, slices(isNumberUsed ? number + 1 : number, alive));
      }
    });
  }

  /**
   * Publishes the slices of a roster. If the old or new roster has several slices, the new slices
   * go to the other set of slots, so that a node that has received only some of them still has the
   * complete previous roster.
   */
  private void publishRoster(ReplicationScope scope, PublishedRoster before, List<Roster> slices) {
    boolean inPlace = slices.size() == 1 && before.slices().size() <= 1;
    var slots = inPlace ? before.slots() : before.slots().other();
    for (var slice : slices) {
      var subject = subject(slots, slice.slice());
      emit(new Published(scope, subject, builder.last().next(), slice));
    }
  }

  /**
   * Returns the current roster of the scope, which is the more recently published of its two
   * rosters.
   */
  private PublishedRoster currentRoster(ReplicationScope scope) {
    var even = currentRoster(scope, RosterSlots.FIRST);
    var odd = currentRoster(scope, RosterSlots.SECOND);
    return odd.publication() > even.publication() ? odd : even;
  }

  private PublishedRoster currentRoster(ReplicationScope scope, RosterSlots slots) {
    var slices = new ArrayList<Roster>();
    int count = 1;
    for (int i = 0; i < count; i++) {
      var slotKey = new SlotKey(scope, RecordType.ROSTER, subject(slots, i));
      if (builder.published(slotKey) instanceof Roster roster) {
        slices.add(roster);
        count = slices.getFirst().slices();
      }
    }
    return new PublishedRoster(slots, slices);
  }

  private static List<Roster> slices(long publication, SortedSet<Bytes> live) {
    var hashes = List.copyOf(live);
    int count = Math.max(1, Math.ceilDiv(hashes.size(), Roster.MAX_LIVE));
    var slices = new ArrayList<Roster>();
    for (int i = 0; i < count; i++) {
      int end = Math.min(hashes.size(), (i + 1) * Roster.MAX_LIVE);
      var part = hashes.subList(i * Roster.MAX_LIVE, end);
      slices.add(new Roster(publication, i, count, new TreeSet<>(part)));
    }
    return slices;
  }

  private RecordSubjectId subject(RosterSlots slots, int slice) {
    return new RecordSubjectId(cluster, slice == 0 ? slots.name : slots.name + ":" + slice);
  }
}
