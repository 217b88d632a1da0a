// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

/** The reason why a received datagram or record was rejected. */
public enum GossipRejectionReason {
  /** The data cannot be parsed. */
  MALFORMED,
  /** The signature is invalid. */
  BAD_SIGNATURE,
  /** The source address does not belong to a trusted node. */
  NOT_A_NODE,
  /** The datagram is not authenticated with the key in the sender's grant. */
  WRONG_KEY,
  /** The sender is not yet reachable from this node. */
  NOT_A_NEIGHBOUR,
  /** This node does not replicate the scope. */
  NOT_SUBSCRIBED,
  /** The sender's grant does not authorize it to read the requested scope. */
  NOT_GRANTED,
  /**
   * The record is obsolete, because its writer was revoked or its subject was removed. This reason
   * is also used when the revocation of an authority is postponed until the new authority's records
   * have arrived, and for a record of a cluster set that the signed limits do not permit, or do not
   * permit yet.
   */
  DELETED,
  /** The writer's storage quota or the node's total storage limit is exhausted. */
  FULL,
  /** The writer or the sender exceeded its rate limit. */
  RATE,
  /** The node's receive queue was full. */
  QUEUE_FULL
}
