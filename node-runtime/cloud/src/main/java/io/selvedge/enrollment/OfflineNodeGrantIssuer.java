// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.authority.OfflineAuthorityRunner.Result;
import io.selvedge.authority.files.AuthorityDirectories;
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
 * Issues grants by running the authority in this process, directly on its journal. Works only while
 * no cloud node is running the authority.
 *
 * @param localRoutes the prefixes already in use, which the fabric CIDR must not overlap
 * @param hasPolicies whether the manifests include the fabric's network policies
 */
public record OfflineNodeGrantIssuer(
    JournalSettings journal, SortedSet<Cidr> localRoutes, boolean hasPolicies)
    implements NodeGrantWaiter {
  /** Creates an awaiter for manifests that describe the whole fabric. */
  public OfflineNodeGrantIssuer(JournalSettings journal, SortedSet<Cidr> localRoutes) {
    this(journal, localRoutes, true);
  }

  @Override
  public PublishedRecords await(
      AuthorityDirectories directories, Predicate<List<SignedRecord>> isComplete)
      throws IOException {
    return switch (runOnce(directories)) {
      case Result.Enrolled(var published, var problems) ->
          new PublishedRecords(published, problems);
      case Result.Unreadable(var reason) -> throw new IOException(reason);
      case Result.Rejected(var errors) -> throw manifestError(errors);
    };
  }

  /**
   * Returns an exception that reports the first manifest error and the number of other errors,
   * because users fix manifests from the top.
   */
  static IOException manifestError(Collection<ManifestError> errors) {
    int more = errors.size() - 1;
    return new IOException(
        new TreeSet<>(errors).first() + (more == 0 ? "" : " (and %d more)".formatted(more)));
  }

  private Result runOnce(AuthorityDirectories directories) throws IOException {
    try {
      return OfflineAuthorityRunner.run(directories, journal, localRoutes, hasPolicies);
    } catch (IOException failure) {
      if (failure.getCause() instanceof JournalException cause && cause.isInUse()) {
        throw new IOException(
            "the authority is running and has locked its journal (event database); add --from DIR,"
                + " where DIR is the data directory of the cloud node that runs the authority",
            failure);
      }
      throw failure;
    }
  }
}
