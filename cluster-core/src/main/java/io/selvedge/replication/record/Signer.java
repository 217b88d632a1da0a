// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import org.jspecify.annotations.Nullable;

/**
 * Signs records with a writer's key. Callers must never sign two different payloads with the same
 * version, even after a crash, because other nodes would then trust neither record.
 */
public interface Signer {
  RecordPublicKey key();

  /** Returns the deterministic 64-byte signature of the given bytes. */
  Bytes sign(Bytes bytes);

  /**
   * Returns a message authentication code that the holder of the peer's key computes alike, or null
   * if the two keys have no shared secret.
   */
  default @Nullable Bytes authenticate(RecordPublicKey peer, Bytes bytes) {
    return null;
  }

  /**
   * Signs a payload and checks that the resulting record can be decoded.
   *
   * @throws IllegalArgumentException if the record is too large or a value is outside the range
   *     that the wire format supports
   */
  default SignedRecord sign(
      RecordSubjectId subject, ReplicationScope scope, RecordVersion version, Payload payload) {
    return sign(new RecordHeader(payload.type(), subject, key(), scope, version), payload);
  }

  /**
   * Signs a payload with the given header, which must specify this signer's key and the payload's
   * type.
   */
  default SignedRecord sign(RecordHeader header, Payload payload) {
    if (!header.writer().equals(key()) || !header.type().equals(payload.type())) {
      throw new IllegalArgumentException(
          "the header does not match the signer's key or the payload type");
    }
    var record = sign(header, RecordCodec.payload(payload));
    boolean readable =
        record.decode().filter(decoded -> decoded.payload().equals(payload)).isPresent();
    if (!readable) {
      throw new IllegalArgumentException(
          "the payload has a value that the wire format does not support: " + payload);
    }
    return record;
  }

  /** Signs an already encoded payload of any type. */
  default SignedRecord sign(
      RecordType type,
      RecordSubjectId subject,
      ReplicationScope scope,
      RecordVersion version,
      Bytes payload) {
    return sign(new RecordHeader(type, subject, key(), scope, version), payload);
  }

  /** Signs an already encoded payload with the given header. */
  default SignedRecord sign(RecordHeader header, Bytes payload) {
    var body = RecordCodec.body(header, payload);
    try {
      return SignedRecord.parse(RecordCodec.record(body, sign(body)));
    } catch (MalformedRecordException malformed) {
      throw new IllegalArgumentException(
          "other nodes would reject this record: " + malformed.getMessage(), malformed);
    }
  }
}
