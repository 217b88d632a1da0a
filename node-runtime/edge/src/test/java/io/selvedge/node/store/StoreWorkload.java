// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import static io.selvedge.node.store.FakeSignedRecords.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.Bytes;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A seeded random workload of appends and drops on a record store, with a model of the contents
 * that are valid after a crash. Every completed operation must be durable. An interrupted operation
 * may have applied any prefix of its records.
 */
final class StoreWorkload {
  private static final int SUBJECTS = 5;

  private final InMemoryFileStorage disk;
  private final SplittableRandom random;
  private final long compactionFloor;

  /**
   * The possible contents of the store, oldest first. An interrupted operation leaves more than one
   * possibility.
   */
  private List<IndexedRecordSet> possible = List.of(new IndexedRecordSet());

  private int failures;

  StoreWorkload(InMemoryFileStorage disk, long seed, long compactionFloor) {
    this.disk = disk;
    this.random = new SplittableRandom(seed);
    this.compactionFloor = compactionFloor;
  }

  /**
   * Returns the number of operations so far that threw an {@code IOException} while the store
   * stayed open.
   */
  int failures() {
    return failures;
  }

  FileRecordStore open() throws IOException {
    return FileRecordStore.open(
        disk, new SplittableRandom(1), FakeSignedRecords::isSigned, compactionFloor);
  }

  /** Opens the store, performs the given number of random operations, and closes the store. */
  void run(int operations) throws IOException {
    try (var file = open()) {
      for (int i = 0; i < operations; i++) {
        if (random.nextInt(4) == 0) {
          drop(file);
        } else {
          append(file);
        }
        assertThat(contents(file)).isEqualTo(possible.getFirst());
      }
    }
  }

  /**
   * Opens the store and asserts that its content is one of the possible contents. That content
   * becomes the only possibility.
   */
  void recover() throws IOException {
    try (var file = open()) {
      var contents = contents(file);
      assertThat(possible).contains(contents);
      assertThat(file.load().report().signaturesVerified()).isFalse();
      possible = List.of(contents);
    }
  }

  private static IndexedRecordSet contents(FileRecordStore file) {
    return new IndexedRecordSet(file.load().records());
  }

  private void append(FileRecordStore file) throws IOException {
    var records =
        IntStream.rangeClosed(0, random.nextInt(3))
            .mapToObj(_ ->
                record(random.nextInt(SUBJECTS), random.nextInt(1, 30), random.nextInt(500, 502)))
            .toList();
    var steps = new ArrayList<IndexedRecordSet>();
    steps.add(possible.getFirst());
    for (var record : records) {
      var next = new IndexedRecordSet(steps.getLast().records());
      next.merge(record);
      steps.add(next);
    }
    runTracked(
        steps,
        () -> {
          file.append(records);
          file.compactIfNeeded();
        });
  }

  private void drop(FileRecordStore file) throws IOException {
    var records = new ArrayList<SignedRecord>(possible.getFirst().records());
    records.removeIf(_ -> random.nextInt(3) > 0);
    var steps = new ArrayList<IndexedRecordSet>();
    steps.add(possible.getFirst());
    for (var record : records) {
      var next = new IndexedRecordSet(steps.getLast().records());
      next.remove(record);
      steps.add(next);
    }
    runTracked(
        steps,
        () -> {
          file.drop(records);
          file.compactIfNeeded();
        });
  }

  private interface Operation {
    void run() throws IOException;
  }

  /**
   * Runs an operation and updates the possible contents: any of the steps if the operation fails or
   * crashes, and only the last step if the operation succeeds.
   */
  private void runTracked(List<IndexedRecordSet> steps, Operation operation) {
    possible = steps;
    try {
      operation.run();
      possible = List.of(steps.getLast());
    } catch (IOException failed) {
      failures++;
      possible = steps;
    }
  }

  /** Returns the hashes of all records that the store may contain. */
  Set<Bytes> possibleHashes() {
    var hashes = new HashSet<Bytes>();
    possible.forEach(set -> set.records().forEach(record -> hashes.add(record.hash())));
    return hashes;
  }
}
