// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedSet;

/**
 * A record in which an edge lists the edges of other clusters that it reaches through direct
 * tunnels. Even an empty record shows the connectors that the edge's release supports such tunnels.
 *
 * @param direct the remote edges, each as its cluster and its node name
 */
public record RemoteEdgeTunnels(SortedSet<RecordSubjectId> direct) implements Payload {
  public RemoteEdgeTunnels {
    direct = ImmutableCopies.sortedSet(direct);
  }

  @Override
  public RecordType type() {
    return RecordType.REMOTE_EDGE_TUNNELS;
  }
}
