// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.policy;

import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.Sha256;
import io.selvedge.wire.RecordCodec;
import java.nio.charset.StandardCharsets;

/**
 * A record that a {@link PolicyEntity} is to sign.
 *
 * @param type the number of the record type
 * @param payload the encoded payload
 * @param digest identifies the record and its content; a record is signed again if it changes
 */
public record UnsignedRecord(
    ReplicationScope scope, int type, RecordSubjectId subject, Bytes payload, Bytes digest) {
  public static UnsignedRecord of(
      ReplicationScope scope, RecordSubjectId subject, Payload payload) {
    var encoded = RecordCodec.payload(payload);
    var digest = Digests.sha256();
    digest.update(
        "%s %d %s\n"
            .formatted(scope, payload.type().number(), subject)
            .getBytes(StandardCharsets.UTF_8));
    digest.update(encoded.toArray());
    return new UnsignedRecord(
        scope, payload.type().number(), subject, encoded, Sha256.truncated(digest));
  }

  /** Returns a copy with the same digest and a payload that differs only in its timestamp. */
  public UnsignedRecord stamped(Payload stamped) {
    return new UnsignedRecord(scope, type, subject, RecordCodec.payload(stamped), digest);
  }

  /** Returns the key under which the entity stores the record. */
  public String key() {
    return PublishedRecordVersions.key(new RecordType(type), subject);
  }
}
