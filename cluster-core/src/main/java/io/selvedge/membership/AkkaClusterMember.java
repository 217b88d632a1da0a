// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.cluster.typed.Cluster;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * A member of the Akka cluster, as seen by one node.
 *
 * @param address the member's fabric address and port, as {@code host:port}
 * @param status the Akka member status: Joining, WeaklyUp, Up, Leaving, Exiting or Down
 */
public record AkkaClusterMember(String address, String status, boolean reachable) {
  static List<AkkaClusterMember> seenBy(Cluster cluster) {
    var state = cluster.state();
    return StreamSupport.stream(state.getMembers().spliterator(), false)
        .map(member ->
            new AkkaClusterMember(
                member.address().getHost().orElse("") + ":" + member.address().getPort().orElse(0),
                member.status().toString(),
                !state.getUnreachable().contains(member)))
        .toList();
  }
}
