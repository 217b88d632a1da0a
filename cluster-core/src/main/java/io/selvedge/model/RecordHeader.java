// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The header of a record: its type, subject, writer, scope and version.
 *
 * @param publication the number of the authority's publication round that wrote the record. The
 *     record is deleted if a {@link Payload.Roster} (a list of live records) from the same or a
 *     later round omits it. 0 if no roster can delete the record.
 */
public record RecordHeader(
    RecordType type,
    RecordSubjectId subject,
    RecordPublicKey writer,
    ReplicationScope scope,
    RecordVersion version,
    long publication) {
  public RecordHeader {
    if (publication < 0) {
      throw new IllegalArgumentException("the publication number must be positive, or 0 for none");
    }
  }

  /**
   * Creates a header with publication number 0, for a record that is not deleted when it is missing
   * from an authority's roster (list of live records).
   */
  public RecordHeader(
      RecordType type,
      RecordSubjectId subject,
      RecordPublicKey writer,
      ReplicationScope scope,
      RecordVersion version) {
    this(type, subject, writer, scope, version, 0);
  }

  /** Returns the slot, the key that all versions of this record share. */
  public RecordSlotKey slot() {
    return new RecordSlotKey(scope, type, subject, writer);
  }
}
