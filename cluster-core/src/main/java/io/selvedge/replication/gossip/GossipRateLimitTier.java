// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Payload.NodeGrant;

/** Classifies nodes for gossip rate limits by how many other nodes they act for. */
public enum GossipRateLimitTier {
  EDGE,
  /** A cloud agent, which replicates all scopes but publishes only records about itself. */
  AGENT,
  /** A connector that does not host the authority. It publishes records about its edges. */
  CONNECTOR,
  /**
   * A node that has the authority's key. It publishes the records for the whole fabric, and is
   * exempt from the limits on gossip sent to cloud nodes.
   */
  AUTHORITY;

  public static GossipRateLimitTier of(NodeGrant grant) {
    if (grant.isConnectorOrAuthority()) {
      return grant.hasAuthority() ? AUTHORITY : CONNECTOR;
    }
    return grant.isEdge() ? EDGE : AGENT;
  }

  public boolean isConnectorOrAuthority() {
    return this == CONNECTOR || this == AUTHORITY;
  }

  /** Returns whether the node throttles its traffic to cloud nodes, which enforce that rate. */
  public boolean isRateLimited() {
    return this != AUTHORITY;
  }
}
