// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.ClusterSetRecordPresenceCheck;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Intent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The records that this cluster's authority has published, and the view that results from them. */
record PublishedAuthorityRecords(List<SignedRecord> records, TrustedFabricView view) {

  /**
   * Waits until the view of the published records satisfies a condition.
   *
   * @param missing the error message for the case that the condition is not satisfied in time
   */
  static PublishedAuthorityRecords await(
      NodeEnrollmentAdmin enrollment, Predicate<TrustedFabricView> condition, String missing)
      throws IOException {
    var authority = enrollment.authority();
    var trust = authority.trust();
    var root = authority.root();
    Function<List<SignedRecord>, PublishedAuthorityRecords> complete =
        stored -> {
          var all = Stream.concat(stored.stream(), Stream.of(trust)).distinct().toList();
          return new PublishedAuthorityRecords(all, view(all, root));
        };
    try {
      var issued =
          enrollment
              .grantIssuer()
              .await(
                  authority.with(enrollment.manifests()),
                  stored -> condition.test(complete.apply(stored).view()));
      var published = complete.apply(issued.records());
      if (condition.test(published.view())) {
        return published;
      }
    } catch (IOException failed) {
      throw new IOException(missing, failed);
    }
    throw new IOException(missing);
  }

  /** Returns the view of records whose signatures are already verified. */
  static TrustedFabricView view(Collection<SignedRecord> records, RecordPublicKey root) {
    return TrustedFabricView.of(SignedRecordFilters.decoded(records), root);
  }

  /** Returns a stored state with the later joins and removals that these records contain. */
  ClusterSetState update(String self, ClusterSetState stored) {
    return stored.recovered(self, ClusterSetRecordPresenceCheck.ownRecords(view), false);
  }

  /** Returns this cluster's ranges. The view must contain the fabric settings. */
  MemberClusterRanges ranges(Intent intent) {
    return MemberClusterRanges.of(
        Objects.requireNonNull(view.settings()).payload(), intent.clusterSet());
  }

  /** Returns this cluster's limits for other clusters. The view must contain the settings. */
  AllowedRemoteClusterCidrs limits(Intent intent) {
    return AllowedRemoteClusterCidrs.of(
        Objects.requireNonNull(view.settings()).payload(), intent.clusterSet());
  }
}
