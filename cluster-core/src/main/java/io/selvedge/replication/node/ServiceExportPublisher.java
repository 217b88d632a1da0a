// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ExportedService;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.ServiceExportLimitCheck;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Signs the records for the Services that a connector exports. A new or changed export costs one
 * record. A removal costs a new roster, which deletes all earlier exports that it does not list.
 * Not thread-safe.
 */
final class ServiceExportPublisher {
  private static final int SEQUENCE_BITS = 48;

  private final LocalRecordPublisher own;
  private final RecordPublicKey key;
  private final Consumer<String> onFailure;
  private @Nullable TrustedServices desired;

  /** The stored exports, or null if they must be read from the store again. */
  private @Nullable TrustedServices published;

  private @Nullable TrustedMemberCluster cluster;
  private boolean dirty;

  /**
   * Creates a publisher that changes nothing until it has been given the desired exports.
   *
   * @param onFailure receives the reason why an export cannot be published
   */
  ServiceExportPublisher(
      LocalRecordPublisher own, RecordPublicKey key, Consumer<String> onFailure) {
    this.own = own;
    this.key = key;
    this.onFailure = onFailure;
  }

  static RecordSubjectId rosterSubject(String cluster, int slice) {
    return new RecordSubjectId(cluster, "roster:" + slice);
  }

  void set(TrustedServices parts) {
    desired = parts;
    dirty = true;
  }

  /** Signals that the store may contain other exports of this connector than were signed here. */
  void invalidate() {
    published = null;
  }

  /** Notes a deleted record, so that an export that is still desired is published again. */
  void onDeleted(SignedRecord record) {
    var part = ExportedService.partOf(record.subject());
    if (record.writer().equals(key)
        && published != null
        && (part == null || published.part(part) != null)) {
      invalidate();
    }
  }

  /**
   * Returns the records that make the stored exports equal to the desired exports. The caller must
   * store them.
   *
   * @param now this cluster, or null if it is not admitted
   */
  List<SignedRecord> changes(IndexedRecordSet stored, @Nullable TrustedMemberCluster now) {
    if (!Objects.equals(now, cluster)) {
      cluster = now;
      invalidate();
    }
    if (desired == null || now == null || !now.hasConnector(key) || (!dirty && published != null)) {
      return List.of();
    }
    dirty = false;
    var scope = new ReplicationScope.OfExports(now.name());
    // After a restart or a rejoin, other nodes may have exports that this store does not have.
    boolean needsRoster = published == null;
    var before = published == null ? read(stored, scope) : published;
    var after = desired.toBuilder();
    var signed = new ArrayList<SignedRecord>();
    for (var part : desired.changedPartsSince(before)) {
      var spec = desired.part(part);
      if (spec == null || !trySign(now.published(), part, spec, signed)) {
        after.put(part, null);
        needsRoster |= before.part(part) != null;
      }
    }
    published = after.build();
    if (needsRoster) {
      signed.addAll(roster(scope, published.partNames()));
    }
    return signed;
  }

  private TrustedServices read(IndexedRecordSet stored, ReplicationScope scope) {
    var parts = TrustedServices.NONE.toBuilder();
    for (var record : stored.decoded(scope)) {
      var part = ExportedService.partOf(record.subject());
      if (part != null
          && record.writer().equals(key)
          && record.payload() instanceof ExportedService(var spec)) {
        parts.put(part, spec);
      }
    }
    return parts.build();
  }

  private boolean trySign(
      ClusterSetAdmission admission, String part, ServiceSpec spec, List<SignedRecord> signed) {
    var problem = ServiceExportLimitCheck.violation(spec, admission);
    if (problem == null) {
      try {
        var version = own.nextVersion();
        var header =
            new RecordHeader(
                RecordType.EXPORTED_SERVICE,
                ExportedService.subject(admission.name(), part),
                key,
                new ReplicationScope.OfExports(admission.name()),
                version,
                publication(version));
        signed.add(own.sign(header, new ExportedService(spec)));
        return true;
      } catch (IllegalArgumentException unsupported) {
        problem = unsupported.getMessage();
      }
    }
    onFailure.accept("failed to export %s: %s".formatted(part, problem));
    return false;
  }

  private List<SignedRecord> roster(ReplicationScope.OfExports scope, Stream<String> parts) {
    var hashes =
        parts
            .map(part ->
                LiveRecordListsByWriter.hash(
                    RecordType.EXPORTED_SERVICE, ExportedService.subject(scope.cluster(), part)))
            .sorted()
            .toList();
    int size = Payload.Roster.MAX_LIVE;
    int count = Math.max(1, Math.ceilDiv(hashes.size(), size));
    long publication = publication(own.nextVersion());
    var slices = new ArrayList<SignedRecord>();
    for (int i = 0; i < count; i++) {
      var live = new TreeSet<>(hashes.subList(i * size, Math.min(hashes.size(), (i + 1) * size)));
      var header =
          new RecordHeader(
              RecordType.ROSTER, rosterSubject(scope.cluster(), i), key, scope, own.nextVersion());
      slices.add(own.sign(header, new Payload.Roster(publication, i, count, live)));
    }
    return slices;
  }

  /**
   * Derives a publication number from a record version. Versions are reserved on disk, so the
   * numbers increase even if the connector's earlier rosters have been deleted.
   */
  private static long publication(RecordVersion version) {
    long epoch = Math.min(version.epoch(), Long.MAX_VALUE >> SEQUENCE_BITS);
    return (epoch << SEQUENCE_BITS) | Math.clamp(version.sequence(), 1, (1L << SEQUENCE_BITS) - 1);
  }
}
