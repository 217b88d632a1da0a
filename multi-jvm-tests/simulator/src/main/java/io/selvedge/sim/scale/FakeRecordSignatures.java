// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.util.zip.CRC32C;

/**
 * Creates fake record signatures for scale measurements: a checksum over key and body, padded to
 * the size of a real signature. They are fast but can be forged. As in production, every received
 * record is verified.
 */
final class FakeRecordSignatures {
  private FakeRecordSignatures() {}

  static SignedRecord sign(RecordHeader header, Payload payload) {
    var body = RecordCodec.body(header, RecordCodec.payload(payload));
    try {
      return SignedRecord.parse(RecordCodec.record(body, checksum(header.writer(), body)));
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }

  static boolean verify(SignedRecord record) {
    return record.signature().equals(checksum(record.header().writer(), record.body()));
  }

  /** Returns a deep copy of a record that shares no memory with the original. */
  static SignedRecord copy(SignedRecord record) {
    try {
      return SignedRecord.parse(record.bytes());
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private static Bytes checksum(RecordPublicKey writer, Bytes body) {
    var sum = new CRC32C();
    sum.update(writer.bytes().toArray());
    sum.update(body.toArray());
    var signature = new byte[RecordCodec.SIGNATURE_SIZE];
    for (int i = 0; i < 4; i++) {
      signature[i] = (byte) (sum.getValue() >> (8 * i));
    }
    return Bytes.of(signature);
  }
}
