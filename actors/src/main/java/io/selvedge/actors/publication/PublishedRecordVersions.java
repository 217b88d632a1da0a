// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.publication;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import java.util.Collection;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The latest version of each record that one entity has published. A record version consists of an
 * epoch, which increases when the journal is restored, and a sequence number. Immutable. The
 * component names are stored in journal snapshots.
 *
 * @param epoch the epoch of the next record to publish
 * @param sequence the highest sequence number of any record of the entity
 * @param recoveredEpoch the highest epoch of any record that was recovered from nodes after a
 *     journal restore; nothing is published until {@code epoch} is higher
 * @param records the latest records, keyed by type and subject
 */
public record PublishedRecordVersions(
    long epoch, long sequence, long recoveredEpoch, PSortedMap<String, SignedRecord> records) {
  public static final PublishedRecordVersions EMPTY =
      new PublishedRecordVersions(0, 0, 0, TreePMap.empty());

  /**
   * Returns whether nodes may have versions of this entity's records that the journal has lost. If
   * so, a new record could reuse a version number. The entity must therefore not publish until the
   * authority has increased its epoch, the major part of record versions.
   */
  @JsonIgnore
  public boolean isStale() {
    return recoveredEpoch >= epoch;
  }

  /**
   * Returns whether a command for the given version of the desired state is recent enough to be
   * accepted. The version's epoch (its major part) must be at least the entity's current epoch, and
   * higher than the epoch of any record that was recovered after a journal restore.
   */
  public boolean accepts(IntentVersion intent) {
    return intent.epoch() > recoveredEpoch && intent.epoch() >= epoch;
  }

  public PublishedRecordVersions inEpoch(long next) {
    return new PublishedRecordVersions(Math.max(epoch, next), sequence, recoveredEpoch, records);
  }

  /**
   * Returns the state after publishing a record.
   *
   * @throws IllegalArgumentException if the record's version is not in the current epoch or is not
   *     higher than the last version, which indicates a corrupt journal
   */
  public PublishedRecordVersions with(SignedRecord record) {
    var version = record.version();
    if (version.epoch() != epoch || version.sequence() <= sequence) {
      throw new IllegalArgumentException(
          "corrupt journal: record version does not follow %d.%d in the same epoch: %s"
              .formatted(epoch, sequence, record));
    }
    return new PublishedRecordVersions(
        epoch, version.sequence(), recoveredEpoch, records.plus(key(record), record));
  }

  /**
   * Returns whether a record from the fabric is missing from this journal or is newer than the
   * journaled version.
   */
  public boolean lacks(SignedRecord record) {
    var known = records.get(key(record));
    return known == null || known.version().compareTo(record.version()) < 0;
  }

  /** Returns the state after recovering a record that the journal had lost. */
  public PublishedRecordVersions recovered(SignedRecord record) {
    var version = record.version();
    return new PublishedRecordVersions(
        epoch,
        Math.max(sequence, version.sequence()),
        Math.max(recoveredEpoch, version.epoch()),
        records.plus(key(record), record));
  }

  /** Returns the state without the records that have the given keys. */
  public PublishedRecordVersions without(Collection<String> keys) {
    return new PublishedRecordVersions(epoch, sequence, recoveredEpoch, records.minusAll(keys));
  }

  public @Nullable SignedRecord record(RecordType type, RecordSubjectId subject) {
    return records.get(key(type, subject));
  }

  /**
   * Returns the payload of the latest published record with the given type and subject, or null if
   * there is no such record. The record may date from before a journal restore.
   */
  public @Nullable Payload payload(RecordType type, RecordSubjectId subject) {
    return Optional.ofNullable(record(type, subject))
        .flatMap(SignedRecord::decode)
        .map(DecodedRecord::payload)
        .orElse(null);
  }

  /**
   * Returns whether a record in the entity's own scope has not been deleted. A record is deleted
   * once the scope's current list of live records (the roster) omits it. This method supports only
   * a roster that fits in a single record.
   */
  public boolean isLive(SignedRecord record) {
    var roster = new RecordSubjectId(record.subject().cluster(), RecordBatchBuilder.ROSTER);
    return !(payload(RecordType.ROSTER, roster) instanceof Roster current)
        || record.header().publication() > current.publication()
        || current.live().contains(LiveRecordListsByWriter.hash(record.type(), record.subject()));
  }

  /** Returns whether this entity has published a revocation of the given key. */
  public boolean isRevoked(RecordPublicKey key) {
    return records.values().stream()
        .anyMatch(record ->
            record.type().equals(RecordType.REVOCATION)
                && record.subject().uid().equals(RecordBatchBuilder.KEY_PREFIX + key.hex()));
  }

  /**
   * Returns the number of the latest batch of records that this entity published in a replication
   * scope, or 0 if it has published nothing there.
   */
  long publication(ReplicationScope scope) {
    long highest = 0;
    for (var record : records.values()) {
      if (record.scope().equals(scope)) {
        long rosterNumber =
            Optional.of(record)
                .filter(each -> each.type().equals(RecordType.ROSTER))
                .flatMap(SignedRecord::decode)
                .map(decoded -> decoded.payload() instanceof Roster of ? of : null)
                .map(Roster::publication)
                .orElse(0L);
        highest = Math.max(highest, Math.max(rosterNumber, record.header().publication()));
      }
    }
    return highest;
  }

  public Collection<SignedRecord> all() {
    return records.values();
  }

  public static String key(SignedRecord record) {
    return key(record.type(), record.subject());
  }

  public static String key(RecordType type, RecordSubjectId subject) {
    return type + " " + subject;
  }
}
