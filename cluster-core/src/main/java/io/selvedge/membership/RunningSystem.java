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

/** One life of the actor system {@code selvedge}, and what can be seen from it. Thread-safe. */
record RunningSystem(ActorSystem<?> system, Cluster cluster, long sinceNanos) {

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - sinceNanos);
    }

    boolean isMember() {
        return !cluster.selfMember().status().equals(MemberStatus.removed());
    }

    boolean isUp() {
        return cluster.selfMember().status().equals(MemberStatus.up());
    }

    /** One that is down is gone, though it counts as reachable while others wait for its end. */
    boolean reachesCloudMember() {
        return ClusterMember.seenBy(system).stream()
                .filter(member -> member.dataCenter().equals(ClusterSettings.CLOUD))
                .anyMatch(member ->
                        member.reachable()
                                && !member.status().equals(MemberStatus.down().toString()));
    }

    /** Whether this life of a node is a member. */
    boolean knows(UniqueAddress node) {
        return members().anyMatch(member -> member.uniqueAddress().equals(node));
    }

    /** Which of these are no members; none while this node is not Up itself. */
    Set<IpAddress> absent(List<IpAddress> nodes) {
        if (!isUp()) {
            return Set.of();
        }
        var absent = new TreeSet<>(nodes);
        members()
                .forEach(member ->
                        member.address().getHost().map(AkkaHost::parse).ifPresent(absent::remove));
        return absent;
    }

    /** Whether members that can be reached have yet to come, to go, or to see that others did. */
    boolean isInFlux() {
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
     * Has it compare views with another member now, and let come and go whom all have seen, as Akka
     * does at intervals by itself.
     */
    void hurry() {
        var daemon = system.classicSystem().actorSelection("/system/cluster/core/daemon");
        daemon.tell(InternalClusterAction.GossipTick$.MODULE$, ActorRef.noSender());
        daemon.tell(InternalClusterAction.LeaderActionsTick$.MODULE$, ActorRef.noSender());
    }

    private Stream<Member> members() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false);
    }
}
