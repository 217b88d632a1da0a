// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.Member;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * A member of the Akka cluster, as seen by one node.
 *
 * @param address the member's fabric address and port, as {@code host:port}
 * @param status the Akka member status: Joining, WeaklyUp, Up, Leaving, Exiting or Down
 */
public record AkkaClusterMember(
        String address, String status, String dataCenter, boolean reachable) {

    static List<AkkaClusterMember> seenBy(ActorSystem<?> system) {
        // Only the classic API exposes the failure detector for other data centers.
        var cluster = Cluster.get(system);
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .map(member -> seenBy(cluster, member))
                .toList();
    }

    private static AkkaClusterMember seenBy(Cluster cluster, Member member) {
        return new AkkaClusterMember(
                member.address().getHost().orElse("") + ":" + member.address().getPort().orElse(0),
                member.status().toString(),
                member.dataCenter(),
                isReachable(cluster, member));
    }

    /**
     * Returns whether a cluster member is reachable. Akka reports a remote data center as
     * unreachable as soon as one of its members is unreachable. A member of such a data center is
     * still considered reachable if it answers this node's heartbeats.
     */
    private static boolean isReachable(Cluster cluster, Member member) {
        var state = cluster.state();
        if (member.dataCenter().equals(cluster.selfDataCenter())) {
            return !state.getUnreachable().contains(member);
        }
        var heartbeats = cluster.crossDcFailureDetector();
        return !state.getUnreachableDataCenters().contains(member.dataCenter())
                || (heartbeats.isMonitoring(member.address())
                        && heartbeats.isAvailable(member.address()));
    }
}
