// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.RecordVersion;
import java.util.function.Consumer;

/**
 * Allocates unique versions for a record key. Versions are reserved in blocks before use, so a
 * crash may skip versions but never repeats one. A reservation must be persisted before a record
 * that uses it is sent.
 */
final class RecordVersionAllocator {
  private static final int BLOCK_SIZE = 64;

  private final Consumer<RecordVersion> reserve;
  private RecordVersion last;
  private RecordVersion reserved;

  /**
   * Creates an allocator that continues after an earlier reservation.
   *
   * @param reserved the highest version that may already have been used
   * @param reserve called with the upper bound of each new reservation
   */
  RecordVersionAllocator(RecordVersion reserved, Consumer<RecordVersion> reserve) {
    this.last = reserved;
    this.reserved = reserved;
    this.reserve = reserve;
  }

  /** Returns a version that has never been used. */
  RecordVersion next() {
    if (last.compareTo(reserved) >= 0) {
      reserveFrom(last);
    }
    last = last.next();
    return last;
  }

  /** Ensures that the next version is higher than a version seen on another node. */
  void raiseAbove(RecordVersion seen) {
    if (seen.compareTo(last) > 0) {
      reserveFrom(seen);
      last = seen;
    }
  }

  private void reserveFrom(RecordVersion from) {
    // Move to the next epoch (the high-order part of the version) if the sequence number would
    // overflow. Another node with the same key could force this by publishing a huge sequence
    // number.
    reserved =
        from.sequence() < Long.MAX_VALUE - BLOCK_SIZE
            ? new RecordVersion(from.epoch(), from.sequence() + BLOCK_SIZE)
            : new RecordVersion(from.epoch() + 1, BLOCK_SIZE);
    reserve.accept(reserved);
  }
}
