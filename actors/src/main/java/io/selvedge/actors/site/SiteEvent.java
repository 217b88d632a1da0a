// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.site;

import java.time.Instant;
import java.util.List;

/** A journaled event of a Site entity. Class and field names are stored in the journal. */
public sealed interface SiteEvent {
  /** The status of a node, as the cloud observes it. */
  enum Status {
    OFFLINE,
    ONLINE,
    /** The node has left the site or the fabric while it was offline. */
    REMOVED
  }

  /**
   * An outage of some nodes has begun or ended.
   *
   * @param nodes the names of the nodes
   * @param wholeSite whether all nodes of the site now have this status
   */
  record Changed(Status status, List<String> nodes, boolean wholeSite, Instant since)
      implements SiteEvent {}
}
