// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.RecordKey;
import java.util.Comparator;

/**
 * Whose word counts when two contradict each other: the lower rank's. Of equals, that of the one
 * who proves to have the node's consent, and then the lower key's.
 *
 * @param proven whether it is a grant with a {@link
 *     io.selvedge.replication.record.ProofOfPossession}
 */
record AuthorityPriority(Level level, boolean proven, RecordKey writer)
        implements Comparable<AuthorityPriority> {
    private static final Comparator<AuthorityPriority> ORDER =
            Comparator.comparing(AuthorityPriority::level)
                    .thenComparing(AuthorityPriority::proven, Comparator.reverseOrder())
                    .thenComparing(AuthorityPriority::writer);

    AuthorityPriority(Level level, RecordKey writer) {
        this(level, false, writer);
    }

    /** In the order of precedence. */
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
