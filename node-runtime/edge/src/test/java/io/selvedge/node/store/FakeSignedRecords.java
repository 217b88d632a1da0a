// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;

/**
 * Creates and verifies test records whose signature is only a SHA-256 hash, which is much faster
 * than a real signature.
 */
final class FakeSignedRecords {
  private static final RecordPublicKey WRITER = new RecordPublicKey(Bytes.of(new byte[32]));

  private FakeSignedRecords() {}

  static SignedRecord record(int subject, int version) {
    return record(subject, version, 500);
  }

  /**
   * Returns a record with the given subject and version. Different ports produce conflicting
   * records for the same version.
   */
  static SignedRecord record(int subject, int version, int port) {
    var payload = new Payload.Endpoint(List.of(), port, 1);
    var recordSubject = new RecordSubjectId("beijing", "n" + subject);
    var header =
        new RecordHeader(
            payload.type(),
            recordSubject,
            WRITER,
            new ReplicationScope.OfNode(recordSubject),
            new RecordVersion(0, version));
    var body = RecordCodec.body(header, RecordCodec.payload(payload));
    try {
      return SignedRecord.parse(RecordCodec.record(body, signature(body)));
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }

  static boolean isSigned(SignedRecord record) {
    return record.signature().equals(signature(record.body()));
  }

  private static Bytes signature(Bytes body) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(body.toArray());
      byte[] signature = Arrays.copyOf(hash, RecordCodec.SIGNATURE_SIZE);
      System.arraycopy(hash, 0, signature, hash.length, hash.length);
      return Bytes.of(signature);
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
