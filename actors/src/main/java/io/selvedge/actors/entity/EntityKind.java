// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/**
 * The kinds of entities in the authority. Each kind is a separate entity type in Akka Cluster
 * Sharding.
 */
public enum EntityKind {
  FABRIC,
  NODE,
  TUNNEL,
  SERVICE,
  COMMUNITY,

  /** An admission to a cluster set, or this cluster's own membership or profile. */
  MEMBERSHIP,

  /** The policy snapshot, the pods of a group of nodes, or the history of network policies. */
  POLICY,
  /** The outages of a site. A node without a site forms a site with its own name. */
  SITE
}
