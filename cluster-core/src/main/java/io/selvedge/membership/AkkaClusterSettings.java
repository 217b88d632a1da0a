// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;

/**
 * The node-specific settings for joining an Akka cluster.
 *
 * @param isCloud whether the node can run the authority, and so joins the cluster of the cloud
 *     nodes
 */
public record AkkaClusterSettings(
    IpAddress fabricAddress, int port, boolean isCloud, TlsStores stores, TlsPeerAuthorizer peers) {
  /**
   * Returns whether two nodes belong to the same Akka cluster. The nodes that can run the authority
   * form one cluster, and the edges of each site another. A cloud agent is alone in its cluster.
   */
  public static boolean shareCluster(NodeGrant one, NodeGrant other) {
    return one.equals(other)
        || (one.hasAuthority() && other.hasAuthority())
        || (one.isEdge() && other.isEdge() && one.site().equals(other.site()));
  }
}
