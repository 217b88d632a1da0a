// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.SignedRecord;
import java.nio.ByteBuffer;

/**
 * The metadata that the index stores for one record. It is sufficient for merging and comparing
 * records without reading their bodies.
 *
 * @param hash the {@link SignedRecord#hash}, which is used to look up the body
 * @param size the {@link SignedRecord#size}
 */
public record RecordIndexEntry(
    Bytes slotHash,
    Bytes hash,
    RecordPublicKey writer,
    long epoch,
    long sequence,
    int type,
    int size)
    implements Comparable<RecordIndexEntry> {
  public static RecordIndexEntry of(SignedRecord record) {
    var header = record.header();
    return new RecordIndexEntry(
        record.slotHash(),
        record.hash(),
        header.writer(),
        header.version().epoch(),
        header.version().sequence(),
        header.type().number(),
        record.size());
  }

  /**
   * Returns this entry with the given instance of its writer key, so that entries share one key
   * object.
   */
  @SuppressWarnings("ReferenceEquality") // the purpose is to replace an equal but distinct key
  // object
  RecordIndexEntry withSharedKey(RecordPublicKey key) {
    return key == writer
        ? this
        : new RecordIndexEntry(slotHash, hash, key, epoch, sequence, type, size);
  }

  public RecordVersion version() {
    return new RecordVersion(epoch, sequence);
  }

  int compareVersion(RecordIndexEntry other) {
    int byEpoch = Long.compare(epoch, other.epoch);
    return byEpoch != 0 ? byEpoch : Long.compare(sequence, other.sequence);
  }

  boolean matches(SignedRecord record) {
    return hash.equals(record.hash());
  }

  /**
   * Returns the bytes that this entry contributes to a digest: its slot hash, version and record
   * hash.
   */
  byte[] digestInput() {
    var buffer = ByteBuffer.allocate(slotHash.size() + 16 + hash.size());
    writeDigestInput(buffer);
    return buffer.array();
  }

  /** Appends the {@link #digestInput} to a buffer, without allocating memory. */
  void writeDigestInput(ByteBuffer buffer) {
    slotHash.writeTo(buffer);
    hash.writeTo(buffer.putLong(epoch).putLong(sequence));
  }

  /** Orders entries by slot hash, and within a slot by descending record hash. */
  @Override
  public int compareTo(RecordIndexEntry other) {
    int bySlot = slotHash.compareTo(other.slotHash);
    return bySlot != 0 ? bySlot : other.hash.compareTo(hash);
  }
}
