// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/** How the authority decides about nodes that were just registered, or revoked. */
@FunctionalInterface
public interface GrantIssuer {
    /**
     * Waits for them.
     *
     * @param decided whether all that is awaited is among what was published
     */
    Published await(AuthorityFolders folders, Predicate<List<SignedRecord>> decided)
            throws IOException;

    /**
     * All that the authority has published by now.
     *
     * @param problems sentences that name what is wrong and what to do
     */
    record Published(List<SignedRecord> records, List<String> problems) {
        public Published {
            records = List.copyOf(records);
            problems = List.copyOf(problems);
        }
    }
}
