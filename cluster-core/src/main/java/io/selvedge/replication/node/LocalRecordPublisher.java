// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Signs the records that this node publishes. A new version is signed only when the content
 * changes.
 */
final class LocalRecordPublisher {
  private final Signer signer;
  private final RecordVersionAllocator versions;

  LocalRecordPublisher(Signer signer, RecordVersionAllocator versions) {
    this.signer = signer;
    this.versions = versions;
  }

  /** Ensures that the next version is higher than a version seen on another node. */
  void raiseAbove(RecordVersion seen) {
    versions.raiseAbove(seen);
  }

  RecordPublicKey key() {
    return signer.key();
  }

  RecordVersion nextVersion() {
    return versions.next();
  }

  /** Signs a record whose header has a version from {@link #nextVersion}. */
  SignedRecord sign(RecordHeader header, Payload payload) {
    return signer.sign(header, payload);
  }

  /**
   * Signs all of this node's records again, with versions higher than a version seen on another
   * node.
   */
  List<SignedRecord> supersede(IndexedRecordSet stored, RecordVersion seen) {
    versions.raiseAbove(seen);
    var records = new ArrayList<SignedRecord>();
    for (var decoded : stored.decoded()) {
      var header = decoded.header();
      if (header.writer().equals(signer.key())) {
        records.add(
            signer.sign(
                new RecordHeader(
                    header.type(),
                    header.subject(),
                    header.writer(),
                    header.scope(),
                    versions.next(),
                    header.publication()),
                decoded.payload()));
      }
    }
    return records;
  }

  /**
   * Returns the payload that this node currently publishes for a type and subject. Returns null if
   * there is none, or if there are two conflicting records.
   */
  @Nullable Payload currentPayload(
      IndexedRecordSet stored, RecordType type, RecordSubjectId subject) {
    var slot = new RecordSlotKey(new ReplicationScope.OfNode(subject), type, subject, signer.key());
    var records = stored.records(slot);
    return records.size() == 1 ? records.getFirst().decodePayload() : null;
  }

  /**
   * Signs a new record in the subject's node scope, or returns null if the current record has the
   * same payload.
   */
  @Nullable SignedRecord signIfChanged(
      IndexedRecordSet stored, RecordSubjectId subject, Payload payload) {
    if (payload.equals(currentPayload(stored, payload.type(), subject))) {
      return null;
    }
    return signer.sign(subject, new ReplicationScope.OfNode(subject), versions.next(), payload);
  }
}
