// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.View.TrustedPayload;
import java.util.Collection;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A grant, Community or settings payload that an authority was allowed to publish, before conflicts
 * between authorities are resolved. If two such claims conflict, the first in the natural order
 * wins.
 */
record UnresolvedAuthorityPayload<P extends Payload>(
        AuthorityPriority priority, Subject subject, RecordVersion version, P payload)
        implements Comparable<UnresolvedAuthorityPayload<?>> {
    private static final Comparator<UnresolvedAuthorityPayload<?>> ORDER =
            Comparator.<UnresolvedAuthorityPayload<?>, AuthorityPriority>comparing(
                            UnresolvedAuthorityPayload::priority)
                    .thenComparing(UnresolvedAuthorityPayload::subject)
                    .thenComparing(UnresolvedAuthorityPayload::version, Comparator.reverseOrder());

    /**
     * Returns the valid payload of the given type from the highest-priority authority among the
     * records of one scope, or null if there is none.
     */
    static <P extends Payload> @Nullable UnresolvedAuthorityPayload<P> first(
            Class<P> kind, Collection<DecodedRecord> scope, TrustedAuthorities trust) {
        var rosters = LiveRecordRosters.of(scope);
        UnresolvedAuthorityPayload<P> first = null;
        for (var record : scope) {
            var priority = kind.isInstance(record.payload()) ? trust.priority(record) : null;
            if (priority != null
                    && trust.isValidClaim(record)
                    && !rosters.isDeleted(record.header())) {
                var header = record.header();
                var payload = kind.cast(record.payload());
                var claim =
                        new UnresolvedAuthorityPayload<>(
                                priority, header.subject(), header.version(), payload);
                first = first == null || claim.compareTo(first) < 0 ? claim : first;
            }
        }
        return first;
    }

    TrustedPayload<P> toTrusted() {
        return TrustedPayload.of(payload, subject, version);
    }

    @Override
    public int compareTo(UnresolvedAuthorityPayload<?> other) {
        return ORDER.compare(this, other);
    }
}
