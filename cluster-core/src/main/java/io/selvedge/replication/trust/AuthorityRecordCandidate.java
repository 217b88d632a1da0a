// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A grant, Community or settings payload that an authority was allowed to publish, before conflicts
 * between authorities are resolved. If two such claims conflict, the first in the natural order
 * wins.
 */
record AuthorityRecordCandidate<P extends Payload>(
    AuthorityPriority priority, RecordSubjectId subject, RecordVersion version, P payload)
    implements Comparable<AuthorityRecordCandidate<?>> {
  private static final Comparator<AuthorityRecordCandidate<?>> ORDER =
      Comparator.<AuthorityRecordCandidate<?>, AuthorityPriority>comparing(
              AuthorityRecordCandidate::priority)
          .thenComparing(AuthorityRecordCandidate::subject)
          .thenComparing(AuthorityRecordCandidate::version, Comparator.reverseOrder());

  /**
   * Returns the valid payload of the given type from the highest-priority authority among the
   * records of one scope, or null if there is none.
   */
  static <P extends Payload> @Nullable AuthorityRecordCandidate<P> first(
      Class<P> kind, Collection<DecodedRecord> scope, TrustedAuthorities trust) {
    return all(kind, scope, trust).stream().findFirst().orElse(null);
  }

  /** Returns the union of the highest-priority authority's records of a Community, or null. */
  static @Nullable TrustedPayload<Community> community(
      Collection<DecodedRecord> scope, TrustedAuthorities trust) {
    var parts = all(Community.class, scope, trust);
    if (parts.isEmpty()) {
      return null;
    }
    var newest = parts.getFirst();
    var members = new TreeSet<RecordSubjectId>();
    for (var part : parts) {
      if (part.priority.equals(newest.priority)) {
        members.addAll(part.payload.members());
        newest = part.version.compareTo(newest.version) > 0 ? part : newest;
      }
    }
    return TrustedPayload.of(
        new Community(newest.payload.name(), members, newest.payload.keepConnected()),
        newest.subject,
        newest.version);
  }

  private static <P extends Payload> List<AuthorityRecordCandidate<P>> all(
      Class<P> kind, Collection<DecodedRecord> scope, TrustedAuthorities trust) {
    var rosters = LiveRecordListsByWriter.of(scope);
    var all = new ArrayList<AuthorityRecordCandidate<P>>();
    for (var record : scope) {
      var priority = kind.isInstance(record.payload()) ? trust.priority(record) : null;
      if (priority != null && trust.isValidClaim(record) && !rosters.isDeleted(record.header())) {
        var header = record.header();
        var payload = kind.cast(record.payload());
        all.add(
            new AuthorityRecordCandidate<>(priority, header.subject(), header.version(), payload));
      }
    }
    all.sort(ORDER);
    return all;
  }

  TrustedPayload<P> toTrusted() {
    return TrustedPayload.of(payload, subject, version);
  }

  @Override
  public int compareTo(AuthorityRecordCandidate<?> other) {
    return ORDER.compare(this, other);
  }
}
