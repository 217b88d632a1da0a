// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Queries and assertions over the complete set of records that an authority has published. */
public final class RecordAssertions {
  private RecordAssertions() {}

  static Collection<SignedRecord> newest(Collection<SignedRecord> records) {
    var newest = new TreeMap<RecordSlotKey, SignedRecord>();
    records.forEach(record ->
        newest.merge(
            record.slot(), record, (a, b) -> a.version().compareTo(b.version()) > 0 ? a : b));
    return newest.values();
  }

  static void assertNoConflictingVersions(List<SignedRecord> records) {
    var bodies = new HashMap<String, SignedRecord>();
    for (var record : records) {
      var before = bodies.putIfAbsent(record.slot() + " " + record.version(), record);
      assertThat(before == null || before.equals(record)).isTrue();
    }
  }

  static void assertUniqueAllocations(List<NodeGrant> grants) {
    for (var one : grants) {
      for (var other : grants) {
        boolean same = one.name().equals(other.name());
        assertThat(one.fabricAddress().equals(other.fabricAddress()))
            .as("addresses of %s and %s", one, other)
            .isEqualTo(same);
        assertThat(same || !one.recordKey().equals(other.recordKey())).isTrue();
        assertThat(
                same
                    || one.podCidrs().stream()
                        .noneMatch(a -> other.podCidrs().stream().anyMatch(a::overlaps)))
            .as("pod CIDRs of %s and %s", one, other)
            .isTrue();
      }
    }
  }

  /** Returns the latest grants that are still listed in their rosters. */
  static List<NodeGrant> liveGrants(List<SignedRecord> records) {
    var newest = AuthorityHarness.decode(List.copyOf(newest(records)));
    var listed = new HashSet<ReplicationScope>();
    newest.forEach(decoded -> {
      if (decoded.payload() instanceof Roster roster && !roster.live().isEmpty()) {
        listed.add(decoded.header().scope());
      }
    });
    return newest.stream()
        .filter(decoded -> listed.contains(decoded.header().scope()))
        .map(DecodedRecord::payload)
        .filter(NodeGrant.class::isInstance)
        .map(NodeGrant.class::cast)
        .toList();
  }

  static List<NodeGrant> grants(List<SignedRecord> records) {
    return AuthorityHarness.decode(records).stream()
        .map(DecodedRecord::payload)
        .filter(NodeGrant.class::isInstance)
        .map(NodeGrant.class::cast)
        .toList();
  }

  /** Returns the highest version of each slot. */
  static SortedMap<RecordSlotKey, RecordVersion> versions(Collection<SignedRecord> records) {
    var versions = new TreeMap<RecordSlotKey, RecordVersion>();
    newest(records).forEach(record -> versions.put(record.slot(), record.version()));
    return versions;
  }

  /**
   * Asserts that the records in {@code more} neither conflict with the existing records nor have
   * lower versions, so that a node with the existing records accepts them.
   */
  public static void assertNoVersionRegression(
      List<SignedRecord> existing, List<SignedRecord> more) {
    var all = new ArrayList<>(existing);
    all.addAll(more);
    assertNoConflictingVersions(all);
    var before = versions(existing);
    versions(more)
        .forEach((slot, version) ->
            assertThat(version).isGreaterThanOrEqualTo(before.getOrDefault(slot, version)));
  }
}
