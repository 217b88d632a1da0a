// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.publication;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Builds one batch of signed records for an entity, skipping records that are already published and
 * up to date.
 *
 * <p>Each entity has its own scope (unit of replication). The batch's records in that scope share
 * one batch number, the publication number. They are followed by a roster, which lists all live
 * records of the scope. Nodes treat an earlier record that the roster omits as deleted.
 *
 * <p>Signing is deterministic (RFC 8032), so the same published state and desired state always
 * produce the same bytes.
 */
public final class RecordBatchBuilder {
  static final String KEY_PREFIX = "key:";
  static final String ROSTER = "roster";

  private final Signer signer;
  private final String cluster;
  private final @Nullable ReplicationScope scope;
  private final List<SignedRecord> records = new ArrayList<>();
  private final List<Problem> problems = new ArrayList<>();
  private final SortedSet<Bytes> live = new TreeSet<>();
  private PublishedRecordVersions published;
  private long publicationNumber;

  /**
   * Creates a builder for the next batch.
   *
   * @param scope the entity's own scope, or null if the entity publishes only in shared scopes
   */
  public RecordBatchBuilder(
      PublishedRecordVersions published,
      Signer signer,
      String cluster,
      @Nullable ReplicationScope scope) {
    this.published = published;
    this.signer = signer;
    this.cluster = cluster;
    this.scope = scope;
  }

  /**
   * Publishes a record in the entity's own replication scope, and adds it to the scope's list of
   * live records (the roster).
   */
  public void publish(RecordSubjectId subject, Payload payload) {
    publishUnlisted(subject, payload);
    if (published.record(payload.type(), subject) != null) {
      live.add(LiveRecordListsByWriter.hash(payload.type(), subject));
    }
  }

  /**
   * Publishes a record but omits it from the list of live records (the roster), so that nodes treat
   * it as deleted. This is used to send a final, empty version of a deleted record.
   */
  public void publishUnlisted(RecordSubjectId subject, Payload payload) {
    var own = Objects.requireNonNull(scope, "the entity has no scope of its own");
    if (!isPublished(subject, payload)) {
      if (publicationNumber == 0) {
        publicationNumber = published.publication(own) + 1;
      }
      sign(own, subject, publicationNumber, payload);
    }
  }

  /**
   * Publishes a record in a scope that several entities share. Such a scope has no roster, so the
   * record remains there until a newer version replaces it.
   */
  public void publishShared(ReplicationScope target, RecordSubjectId subject, Payload payload) {
    if (!isPublished(subject, payload)) {
      sign(target, subject, 0, payload);
    }
  }

  /**
   * Publishes the revocation of a key, unless it is already published. Revocations are never
   * deleted, so they are not tracked in a list of live records (a roster).
   */
  public void revoke(Revocation revocation) {
    if (!published.isRevoked(revocation.revoked())) {
      var subject = new RecordSubjectId(cluster, KEY_PREFIX + revocation.revoked().hex());
      sign(new ReplicationScope.Fabric(), subject, 0, revocation);
    }
  }

  /**
   * Returns the newly signed records, followed by the updated list of live records (the roster).
   * Returns an empty list while publishing is suspended because nodes may have newer records than a
   * restored journal.
   */
  public List<SignedRecord> records() {
    if (published.isStale()) {
      return List.of();
    }
    for (var record : published.all()) {
      // The revocations of a replaced key may become invalid.
      if (!record.writer().equals(signer.key())
          && record.decodePayload() instanceof Revocation revocation) {
        sign(record.scope(), record.subject(), 0, revocation);
      }
    }
    if (scope != null) {
      publishRoster(scope);
    }
    return List.copyOf(records);
  }

  /**
   * Returns an error message for each record that could not be signed. The previous version of such
   * a record remains in effect.
   */
  public List<Problem> problems() {
    return List.copyOf(problems);
  }

  private void publishRoster(ReplicationScope own) {
    long number = published.publication(own);
    if (number == 0) {
      return;
    }
    var current = currentRoster();
    if (!current.equals(slices(number)) || !isCurrent(current.size())) {
      boolean isNumberUsed = !current.isEmpty() && current.getFirst().publication() == number;
      for (var slice : slices(isNumberUsed ? number + 1 : number)) {
        sign(own, roster(slice.slice()), 0, slice);
      }
    }
  }

  /**
   * Returns the currently published list of live records (the roster). A long list is split into
   * several records, called slices.
   */
  private List<Roster> currentRoster() {
    var slices = new ArrayList<Roster>();
    int count = 1;
    for (int i = 0; i < count; i++) {
      if (published.payload(RecordType.ROSTER, roster(i)) instanceof Roster roster) {
        slices.add(roster);
        count = slices.getFirst().slices();
      }
    }
    return slices;
  }

  private boolean isCurrent(int slices) {
    for (int i = 0; i < slices; i++) {
      if (!isCurrent(published.record(RecordType.ROSTER, roster(i)))) {
        return false;
      }
    }
    return true;
  }

  private List<Roster> slices(long publication) {
    var hashes = List.copyOf(live);
    int count = Math.max(1, Math.ceilDiv(hashes.size(), Roster.MAX_LIVE));
    var slices = new ArrayList<Roster>();
    for (int i = 0; i < count; i++) {
      int end = Math.min(hashes.size(), (i + 1) * Roster.MAX_LIVE);
      var part = hashes.subList(i * Roster.MAX_LIVE, end);
      slices.add(new Roster(publication, i, count, new TreeSet<>(part)));
    }
    return slices;
  }

  private RecordSubjectId roster(int slice) {
    return new RecordSubjectId(cluster, slice == 0 ? ROSTER : ROSTER + ":" + slice);
  }

  private boolean isPublished(RecordSubjectId subject, Payload payload) {
    return isCurrent(published.record(payload.type(), subject))
        && payload.equals(published.payload(payload.type(), subject));
  }

  private boolean isCurrent(@Nullable SignedRecord record) {
    return record != null
        && record.version().epoch() == published.epoch()
        && record.writer().equals(signer.key());
  }

  private void sign(
      ReplicationScope target, RecordSubjectId subject, long publication, Payload payload) {
    if (published.isStale()) {
      return;
    }
    var version = new RecordVersion(published.epoch(), published.sequence() + 1);
    var header =
        new RecordHeader(payload.type(), subject, signer.key(), target, version, publication);
    try {
      var record = signer.sign(header, payload);
      records.add(record);
      published = published.with(record);
    } catch (IllegalArgumentException invalid) {
      problems.add(
          Problem.error(
              "failed to publish record %s of %s: %s"
                  .formatted(payload.type(), subject, invalid.getMessage())));
    }
  }
}
