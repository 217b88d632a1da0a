// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.Enrolment;
import io.selvedge.authority.Enrolment.Result;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.Cidr;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The authority decides here and now, over its journal: while no cloud node of it runs.
 *
 * @param localRoutes keep the fabric's own prefix away from what is in use
 */
public record OfflineAuthority(JournalSettings journal, SortedSet<Cidr> localRoutes)
        implements GrantIssuer {
    @Override
    public Published await(AuthorityFolders folders, Predicate<List<SignedRecord>> decided)
            throws IOException {
        return switch (decided(folders)) {
            case Result.Enrolled(var published, var problems) -> new Published(published, problems);
            case Result.Unreadable(var reason) -> throw new IOException(reason);
            case Result.Refused(var errors) -> throw refused(errors);
        };
    }

    /** The first, as manifests are corrected from the top. */
    static IOException refused(Collection<ManifestError> errors) {
        int more = errors.size() - 1;
        return new IOException(
                new TreeSet<>(errors).first()
                        + (more == 0 ? "" : " (and %d more)".formatted(more)));
    }

    private Result decided(AuthorityFolders folders) throws IOException {
        try {
            return Enrolment.run(folders, journal, localRoutes);
        } catch (IOException refused) {
            if (refused.getCause() instanceof JournalException by && by.isInUse()) {
                throw new IOException(
                        "the authority runs, and decides by itself: add --from with the data-dir of"
                                + " its cloud node",
                        refused);
            }
            throw refused;
        }
    }
}
