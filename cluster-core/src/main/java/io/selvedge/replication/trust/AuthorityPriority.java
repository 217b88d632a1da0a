// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.RecordPublicKey;
import java.util.Comparator;

/**
 * Ranks conflicting records from different authorities. The higher authority level wins, then a
 * grant with a proof of possession, and then the lower writer key.
 *
 * @param hasProof whether the record is a grant with a {@link
 *     io.selvedge.replication.record.ProofOfPossession}
 */
record AuthorityPriority(Level level, boolean hasProof, RecordPublicKey writer)
        implements Comparable<AuthorityPriority> {
    private static final Comparator<AuthorityPriority> ORDER =
            Comparator.comparing(AuthorityPriority::level)
                    .thenComparing(AuthorityPriority::hasProof, Comparator.reverseOrder())
                    .thenComparing(AuthorityPriority::writer);

    AuthorityPriority(Level level, RecordPublicKey writer) {
        this(level, false, writer);
    }

    /** The authority levels, from highest to lowest precedence. */
    enum Level {
        ROOT,
        AUTHORITY,
        SITE_AUTHORITY
    }

    @Override
    public int compareTo(AuthorityPriority other) {
        return ORDER.compare(this, other);
    }
}
