// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.InternalClusterAction;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.UniqueAddress;
import akka.cluster.typed.Cluster;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * One incarnation of the actor system {@code selvedge}, with queries on its cluster state.
 * Thread-safe.
 */
record RunningActorSystem(ActorSystem<?> system, Cluster cluster, long startNanos) {

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    boolean isMember() {
        return !cluster.selfMember().status().equals(MemberStatus.removed());
    }

    boolean isUp() {
        return cluster.selfMember().status().equals(MemberStatus.up());
    }

    /**
     * Returns whether any cloud member is reachable and not down. Akka still reports a downed
     * member as reachable until the member is removed.
     */
    boolean reachesCloudMember() {
        return AkkaClusterMember.seenBy(system).stream()
                .filter(member -> member.dataCenter().equals(AkkaClusterSettings.CLOUD))
                .anyMatch(member ->
                        member.reachable()
                                && !member.status().equals(MemberStatus.down().toString()));
    }

    /** Returns whether the given incarnation of a node is a cluster member. */
    boolean hasMember(UniqueAddress node) {
        return members().anyMatch(member -> member.uniqueAddress().equals(node));
    }

    /**
     * Returns the given nodes that are not cluster members, or an empty set while this node is not
     * Up.
     */
    Set<IpAddress> nonMembers(List<IpAddress> nodes) {
        if (!isUp()) {
            return Set.of();
        }
        var nonMembers = new TreeSet<>(nodes);
        members()
                .forEach(member ->
                        member.address()
                                .getHost()
                                .map(AkkaAddressConverter::parse)
                                .ifPresent(nonMembers::remove));
        return nonMembers;
    }

    /**
     * Returns whether any reachable member is joining, is leaving, or has not yet seen the latest
     * membership change.
     */
    boolean isConverging() {
        var state = cluster.state();
        var seenBy = state.getSeenBy();
        return isMember()
                && members()
                        .filter(member -> !state.getUnreachable().contains(member))
                        .anyMatch(member ->
                                !member.status().equals(MemberStatus.up())
                                        || !seenBy.contains(member.address()));
    }

    /**
     * Triggers an immediate round of Akka gossip and leader actions, which Akka otherwise runs only
     * periodically.
     */
    void gossipNow() {
        sendToDaemon(InternalClusterAction.GossipTick$.MODULE$);
        runLeaderActions();
    }

    /** Makes this node admit and remove members now, if it is the leader of its data center. */
    void runLeaderActions() {
        sendToDaemon(InternalClusterAction.LeaderActionsTick$.MODULE$);
    }

    /** Returns whether a member of this node's data center has any status other than Up. */
    boolean hasLocalMemberInTransition() {
        return localMembers().anyMatch(member -> !member.status().equals(MemberStatus.up()));
    }

    boolean areAllMembersUp() {
        return members().allMatch(member -> member.status().equals(MemberStatus.up()));
    }

    /** Returns whether this node is the only member of its data center. */
    boolean isOnlyLocalMember() {
        return localMembers().count() == 1;
    }

    private void sendToDaemon(Object tick) {
        system.classicSystem()
                .actorSelection("/system/cluster/core/daemon")
                .tell(tick, ActorRef.noSender());
    }

    private Stream<Member> localMembers() {
        var own = cluster.selfMember().dataCenter();
        return members().filter(member -> member.dataCenter().equals(own));
    }

    private Stream<Member> members() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false);
    }
}
