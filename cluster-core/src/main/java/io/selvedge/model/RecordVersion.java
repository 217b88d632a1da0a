// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;

/**
 * The version of a record, which increases with every record that the same key signs. Versions are
 * ordered by epoch and then by sequence number. The epoch is raised when the sequence cannot
 * continue, for example after the authority's journal is restored.
 */
public record RecordVersion(long epoch, long sequence) implements Comparable<RecordVersion> {
  private static final Comparator<RecordVersion> ORDER =
      Comparator.comparingLong(RecordVersion::epoch).thenComparingLong(RecordVersion::sequence);

  public RecordVersion {
    if (epoch < 0 || sequence < 0) {
      throw new IllegalArgumentException(
          "the epoch and sequence number of a version must not be negative");
    }
  }

  /**
   * Returns the next version. If the sequence number would overflow, returns the first version of
   * the next epoch.
   */
  public RecordVersion next() {
    return sequence < Long.MAX_VALUE
        ? new RecordVersion(epoch, sequence + 1)
        : new RecordVersion(epoch + 1, 0);
  }

  @Override
  public int compareTo(RecordVersion other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return epoch + "." + sequence;
  }
}
