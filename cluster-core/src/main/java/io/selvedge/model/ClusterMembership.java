// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * States which cluster set this cluster belongs to. The cluster's own authority publishes it in the
 * {@code fabric} scope. Without an active membership, nodes trust no record of another cluster.
 *
 * @param host the name of the host cluster, which admits the members; on the host, its own name
 * @param hostRoot the root key of the host cluster, which is the trust anchor of the cluster set
 * @param active false after this cluster has left the cluster set
 */
public record ClusterMembership(String host, RecordPublicKey hostRoot, boolean active)
        implements Payload {
    @Override
    public RecordType type() {
        return RecordType.CLUSTER_MEMBERSHIP;
    }
}
