// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests which parts of a record set stay on the heap and which are read from disk. */
class RecordIndexTest {
  private final Map<Bytes, SignedRecord> disk = new HashMap<>();
  private final List<Bytes> read = new ArrayList<>();
  private final IndexedRecordSet set =
      new IndexedRecordSet(hash -> {
        read.add(hash);
        return disk.get(hash);
      });

  @Test
  void readsBodiesFromDiskAfterEviction() {
    var first = TestGossip.record(1, 1);
    var second = TestGossip.record(2, 2);
    merge(first, second);
    assertThat(set.records()).containsExactly(first, second);
    assertThat(read).isEmpty();

    set.evictBodies();

    assertThat(set.records()).containsExactly(first, second);
    assertThat(set.records(first.slot())).containsExactly(first);
    assertThat(read).containsExactlyInAnyOrder(first.hash(), second.hash(), first.hash());
  }

  @Test
  void answersIndexQueriesWithoutReadingBodies() {
    merge(TestGossip.record(1, 1), TestGossip.record(1, 7), TestGossip.record(2, 3));
    var before = set.digest(TestGossip.FABRIC);
    set.evictBodies();

    assertThat(set.highestVersion(TestGossip.writer(1))).isEqualTo(new RecordVersion(0, 7));
    assertThat(set.highestVersion(TestGossip.writer(3))).isNull();
    assertThat(set.usage(TestGossip.writer(1)).records()).isEqualTo(2);
    assertThat(set.digest(TestGossip.FABRIC)).isEqualTo(before);
    assertThat(set.previewMerge(TestGossip.record(1, 1)))
        .isEqualTo(IndexedRecordSet.MergeResult.ALREADY_KNOWN);
    assertThat(read).isEmpty();

    assertThat(set.recordsOf(TestGossip.writer(2))).containsExactly(TestGossip.record(2, 3));
    assertThat(read).hasSize(1);
  }

  @Test
  void excludesRemovedAndSupersededRecordsFromUsage() {
    var old = endpoint(1, 500);
    var newer = endpoint(2, 700);
    merge(old, newer);
    assertThat(set.bytes()).isEqualTo(newer.size());
    assertThat(set.usage(TestGossip.writer(1)).bytes()).isEqualTo(newer.size());
    set.evictBodies();

    assertThat(set.remove(old)).isFalse();
    assertThat(set.remove(newer)).isTrue();

    assertThat(set.usages()).isEmpty();
    assertThat(set.scopes()).isEmpty();
    assertThat(set.recordsOf(TestGossip.writer(1))).isEmpty();
  }

  @Test
  void omitsRecordWhoseBodyIsMissingOnDisk() {
    var record = TestGossip.record(1, 1);
    merge(record);
    disk.clear();
    set.evictBodies();

    assertThat(set.records()).isEmpty();
    assertThat(set.size()).isEqualTo(1);
  }

  @Test
  void findsRecordsBySlotAndRangeInLargeScope() {
    var records = new ArrayList<SignedRecord>();
    for (int i = 0; i < 3_000; i++) {
      records.add(TestGossip.record(1, i));
    }
    records.forEach(set::merge);

    var ranged = set.entries(TestGossip.FABRIC, null, records.get(7).slotHash());
    assertThat(ranged.getLast().slotHash()).isEqualTo(records.get(7).slotHash());
    var rest = set.entries(TestGossip.FABRIC, records.get(7).slotHash(), null);
    assertThat(ranged.size() + rest.size()).isEqualTo(3_000);
    assertThat(records).allMatch(each -> set.entry(TestGossip.FABRIC, each.slotHash()) != null);
  }

  private void merge(SignedRecord... records) {
    for (var record : records) {
      disk.put(record.hash(), record);
      set.merge(record);
    }
  }

  private static SignedRecord endpoint(int version, int size) {
    return TestGossip.record(1, "n1", version, RecordType.ENDPOINT, size);
  }
}
