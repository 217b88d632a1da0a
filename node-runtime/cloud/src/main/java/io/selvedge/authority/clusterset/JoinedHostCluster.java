// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/**
 * The host cluster that this cluster has joined.
 *
 * @param records the host's profile and the admissions, with which the connectors find and
 *     authenticate the host before they have a tunnel to it
 * @param left whether this cluster has ended its membership
 */
public record JoinedHostCluster(
    String name,
    RecordPublicKey root,
    List<SignedRecord> records,
    boolean left,
    ClusterSetMembershipVersion version) {
  public JoinedHostCluster {
    records = List.copyOf(records);
  }

  /** Creates an entry of generation 0. {@link ClusterSetState#join} assigns the generation. */
  public JoinedHostCluster(
      String name, RecordPublicKey root, List<SignedRecord> records, boolean left) {
    this(name, root, records, left, ClusterSetMembershipVersion.of(0));
  }

  /** Returns whether a record is an admission by a host or the profile of that host. */
  public static boolean isForMembers(SignedRecord record, String host) {
    return record.header().subject().cluster().equals(host)
        && (record.scope() instanceof ReplicationScope.ClusterSet
            || record.scope().equals(new ReplicationScope.OfMemberCluster(host)));
  }

  public JoinedHostCluster asLeft() {
    return new JoinedHostCluster(name, root, records, true, version.withEndPending());
  }
}
