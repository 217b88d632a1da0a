// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Looks up the signed records of the cluster set in the local node agent. The methods block, and
 * are thread-safe.
 *
 * @param view supplies the node's current view
 */
public record ClusterSetRecordLookup(Supplier<TrustedFabricView> view, RecordLookup lookup) {
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

  /** Returns the trust bundle and the revocations that this cluster's profile embeds. */
  public List<SignedRecord> trust(TrustedFabricView current)
      throws InterruptedException, ExecutionException, TimeoutException {
    return LocalClusterProfileBuilder.trustRecords(
        current, signedBy(LocalClusterProfileBuilder.trustWriters(current)));
  }

  /**
   * Returns the host's profiles and the current admissions of all clusters. The list is empty if
   * this cluster is not admitted.
   */
  public List<SignedRecord> hostRecords()
      throws InterruptedException, ExecutionException, TimeoutException {
    var clusterSet = view.get().clusterSet();
    var host = clusterSet.clusters().get(clusterSet.host());
    return host == null
        ? List.of()
        : signedBy(host.authorities()).stream()
            .filter(record -> JoinedHostCluster.isForMembers(record, host.name()))
            .sorted(Comparator.comparing(SignedRecord::slot))
            .toList();
  }

  /** Returns the profiles that the authorities of an admitted cluster have signed. */
  List<SignedRecord> profiles(TrustedMemberCluster cluster)
      throws InterruptedException, ExecutionException, TimeoutException {
    return signedBy(cluster.authorities()).stream()
        .filter(
            record -> record.scope().equals(new ReplicationScope.OfMemberCluster(cluster.name())))
        .toList();
  }

  private List<SignedRecord> signedBy(Collection<RecordPublicKey> writers)
      throws InterruptedException, ExecutionException, TimeoutException {
    var records = new ArrayList<SignedRecord>();
    for (var writer : writers) {
      records.addAll(
          lookup
              .of(writer)
              .toCompletableFuture()
              .get(LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    }
    return records;
  }
}
