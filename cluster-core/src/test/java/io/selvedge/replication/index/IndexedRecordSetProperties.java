// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet.MergeResult;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testing.TestKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Tests the algebraic properties of merging, using records whose slots and versions usually
 * collide.
 */
class IndexedRecordSetProperties {
  private static final List<ReplicationScope> SCOPES =
      List.of(new ReplicationScope.Fabric(), new ReplicationScope.Site("plant-a"));

  /** A cache of the 243 possible records, because signing takes most of the test time. */
  private static final Map<List<Integer>, SignedRecord> SIGNED = new ConcurrentHashMap<>();

  @Property(tries = 300)
  void orderOfArrivalDoesNotMatter(
      @ForAll("records") List<SignedRecord> records, @ForAll long seed) {
    var shuffled = new ArrayList<>(records);
    Collections.shuffle(shuffled, new Random(seed));

    assertThat(new IndexedRecordSet(shuffled)).isEqualTo(new IndexedRecordSet(records));
  }

  @Property(tries = 300)
  void mergeIsCommutativeAndAssociative(
      @ForAll("records") List<SignedRecord> a,
      @ForAll("records") List<SignedRecord> b,
      @ForAll("records") List<SignedRecord> c) {
    assertThat(join(a, b)).isEqualTo(join(b, a));
    assertThat(join(join(a, b).records(), c)).isEqualTo(join(a, join(b, c).records()));
  }

  @Property(tries = 300)
  void mergeIsIdempotent(@ForAll("records") List<SignedRecord> records) {
    var set = new IndexedRecordSet(records);
    var before = new IndexedRecordSet(set.records());

    for (var record : records) {
      assertThat(set.merge(record)).isIn(MergeResult.ALREADY_KNOWN, MergeResult.SUPERSEDED);
    }

    assertThat(set).isEqualTo(before);
  }

  @Property(tries = 300)
  void digestsAreEqualExactlyWhenRecordsAre(
      @ForAll("records") List<SignedRecord> a, @ForAll("records") List<SignedRecord> b) {
    var first = new IndexedRecordSet(a);
    var second = new IndexedRecordSet(b);
    for (var scope : SCOPES) {
      boolean same = first.records(scope).equals(second.records(scope));
      assertThat(first.digest(scope).equals(second.digest(scope))).isEqualTo(same);
    }
  }

  @Property(tries = 100)
  void digestsFollowEveryChange(@ForAll("records") List<SignedRecord> records) {
    var set = new IndexedRecordSet();
    for (var record : records) {
      var before = set.digests();
      if (!set.remove(record)) {
        set.merge(record);
      }
      assertThat(set.digests()).isEqualTo(new IndexedRecordSet(set.records()).digests());
      assertThat(set.digests().changedKeys(before)).isSubsetOf(record.scope());
      assertThat(set.digests()).isSameAs(set.digests());
    }
    set.records().forEach(set::remove);
    assertThat(set.digests()).isEmpty();
  }

  @Property(tries = 300)
  void slotVersionNeverDecreases(@ForAll("records") List<SignedRecord> records) {
    var set = new IndexedRecordSet();
    for (var record : records) {
      var before = set.records(record.slot());
      var predicted = set.previewMerge(record);

      assertThat(set.merge(record)).isEqualTo(predicted);

      var after = set.records(record.slot());
      assertThat(after.equals(before))
          .isEqualTo(predicted == MergeResult.ALREADY_KNOWN || predicted == MergeResult.SUPERSEDED);
      if (!before.isEmpty()) {
        assertThat(after.getFirst().version()).isGreaterThanOrEqualTo(before.getFirst().version());
      }
    }
  }

  @Property(tries = 300)
  void excludesEquivocatingSlotFromDecodedRecords(@ForAll("records") List<SignedRecord> records) {
    var set = new IndexedRecordSet(records);
    for (var decoded : set.decoded()) {
      var versions =
          records.stream().filter(record -> record.slot().equals(decoded.header().slot())).toList();
      var highest = versions.stream().map(SignedRecord::version).max(RecordVersion::compareTo);
      assertThat(highest).contains(decoded.header().version());
      assertThat(
              versions.stream()
                  .filter(each -> highest.get().equals(each.version()))
                  .map(SignedRecord::hash)
                  .distinct())
          .hasSize(1);
    }
    assertThat(set.decoded().size() + set.equivocations().size())
        .isEqualTo((int) records.stream().map(SignedRecord::slot).distinct().count());
  }

  @Property(tries = 200)
  void sizeAndBytesMatchStoredRecords(@ForAll("records") List<SignedRecord> records) {
    var set = new IndexedRecordSet(records);
    var stored = set.records();

    assertThat(set.size()).isEqualTo(stored.size());
    assertThat(set.bytes()).isEqualTo(stored.stream().mapToLong(SignedRecord::size).sum());
    assertThat(stored).allMatch(record -> record.bytes().size() <= record.size());
    stored.forEach(record -> assertThat(set.remove(record)).isTrue());
    assertThat(set).isEqualTo(new IndexedRecordSet());
    assertThat(set.bytes()).isZero();
  }

  @Provide
  Arbitrary<List<SignedRecord>> records() {
    var small = Arbitraries.integers().between(0, 2);
    return Combinators.combine(small, small, small, small, small)
        .as(List::of)
        .map(numbers -> SIGNED.computeIfAbsent(numbers, IndexedRecordSetProperties::record))
        .list()
        .ofMaxSize(15);
  }

  private static SignedRecord record(List<Integer> numbers) {
    var payload = new Payload.Endpoint(List.of(), 500 + numbers.get(4), 1);
    return TestKeys.signer(numbers.get(0))
        .sign(
            new RecordSubjectId("beijing", "n" + numbers.get(1)),
            SCOPES.get(numbers.get(2) % 2),
            new RecordVersion(0, numbers.get(3)),
            payload);
  }

  private static IndexedRecordSet join(List<SignedRecord> a, List<SignedRecord> b) {
    var set = new IndexedRecordSet(a);
    b.forEach(set::merge);
    return set;
  }
}
