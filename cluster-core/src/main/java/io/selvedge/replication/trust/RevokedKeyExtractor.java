// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Determines the keys that a revocation record revokes: the key in its subject ({@code key:HEX})
 * and the key in its payload. All versions of a record share the subject, so a later version cannot
 * undo the revocation.
 */
public final class RevokedKeyExtractor {
  private static final String PREFIX = "key:";

  private RevokedKeyExtractor() {}

  /**
   * Decodes a record. A revocation with an unreadable payload is decoded as revoking the key in its
   * subject.
   */
  public static Optional<DecodedRecord> decode(SignedRecord record) {
    var decoded = record.decode();
    if (decoded.isPresent() || !record.type().equals(RecordType.REVOCATION)) {
      return decoded;
    }
    return keyInSubject(record.subject())
        .map(key -> new DecodedRecord(record.header(), new Revocation(key, "unreadable")));
  }

  /** Returns the keys that a revocation record revokes. */
  static SortedSet<RecordPublicKey> keys(DecodedRecord record, Revocation revocation) {
    var keys = new TreeSet<RecordPublicKey>();
    keys.add(revocation.revoked());
    keyInSubject(record.subject()).ifPresent(keys::add);
    return keys;
  }

  private static Optional<RecordPublicKey> keyInSubject(RecordSubjectId subject) {
    if (!subject.uid().startsWith(PREFIX)) {
      return Optional.empty();
    }
    try {
      return Optional.of(RecordPublicKey.ofHex(subject.uid().substring(PREFIX.length())));
    } catch (IllegalArgumentException noKey) {
      return Optional.empty();
    }
  }
}
