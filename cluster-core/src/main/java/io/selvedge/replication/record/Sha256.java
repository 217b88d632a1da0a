// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.wire.GossipMessage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;

/** Computes SHA-256 hashes of bytes and of record identifiers. */
public final class Sha256 {
  private Sha256() {}

  public static Bytes of(Bytes bytes) {
    return Bytes.of(Digests.sha256().digest(bytes.toArray()));
  }

  /**
   * Returns the truncated hash of a record's scope, subject, type and writer. Strings are prefixed
   * with their length, so that different field values never produce the same hash input.
   */
  public static Bytes of(RecordSlotKey slot) {
    var digest = Digests.sha256();
    update(digest, slot.scope().toString());
    update(digest, slot.subject().toString());
    digest.update(ByteBuffer.allocate(4).putInt(slot.type().number()).flip());
    digest.update(slot.writer().bytes().toArray());
    return truncated(digest);
  }

  public static Bytes of(RecordType type, RecordSubjectId subject) {
    var digest = Digests.sha256();
    digest.update(ByteBuffer.allocate(4).putInt(type.number()).flip());
    update(digest, subject.toString());
    return truncated(digest);
  }

  public static Bytes truncated(MessageDigest digest) {
    return Bytes.of(Arrays.copyOf(digest.digest(), GossipMessage.HASH_SIZE));
  }

  private static void update(MessageDigest digest, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    digest.update(ByteBuffer.allocate(4).putInt(bytes.length).flip());
    digest.update(bytes);
  }
}
