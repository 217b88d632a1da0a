// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedSet;

/**
 * States which cluster set this cluster belongs to. The cluster's own authority publishes it in the
 * {@code fabric} scope. Without an active membership, nodes trust no record of another cluster.
 *
 * @param host the name of the host cluster, which admits the members; on the host, its own name
 * @param hostRoot the root key of the host cluster, which is the trust anchor of the cluster set
 * @param active false after this cluster has left the cluster set
 * @param retainedCidrs the pod CIDRs of the other clusters from memberships that have ended. Nodes
 *     keep them unreachable, because pods may still send to them. They remain listed after another
 *     join, because a node receives this record before the admissions. They also include the
 *     aliases that this cluster has received at a join; see {@link ClusterCidrTranslation}.
 * @param allowedCidrs see {@link ClusterSetIntent#remoteCidrs}
 * @param nodeCidrs see {@link ClusterSetIntent#nodeCidrs}
 * @param generation the number of times that this cluster has joined a host
 */
public record ClusterSetMembership(
    String host,
    RecordPublicKey hostRoot,
    boolean active,
    SortedSet<Cidr> retainedCidrs,
    SortedSet<Cidr> allowedCidrs,
    SortedSet<Cidr> nodeCidrs,
    int generation)
    implements Payload {
  public ClusterSetMembership {
    retainedCidrs = ImmutableCopies.sortedSet(retainedCidrs);
    allowedCidrs = ImmutableCopies.sortedSet(allowedCidrs);
    nodeCidrs = ImmutableCopies.sortedSet(nodeCidrs);
  }

  @Override
  public RecordType type() {
    return RecordType.CLUSTER_MEMBERSHIP;
  }
}
