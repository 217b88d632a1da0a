// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.cluster.InternalClusterAction;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.UniqueAddress;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Down;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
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

  /** Returns whether the given incarnation of a node is a cluster member. */
  boolean hasMember(UniqueAddress node) {
    return members().anyMatch(member -> member.uniqueAddress().equals(node));
  }

  /** Returns the fabric addresses of this node and of the members that it reaches. */
  SortedSet<IpAddress> reachable() {
    var unreachable = cluster.state().getUnreachable();
    return Stream.concat(
            Stream.of(cluster.selfMember()),
            members().filter(member -> !unreachable.contains(member)))
        .map(member -> fabricAddress(member.address()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  IpAddress lowestReachable() {
    return reachable().first();
  }

  /** Removes the unreachable members that no longer belong to this cluster. */
  void downUnreachableExcept(List<IpAddress> nodes) {
    for (var member : cluster.state().getUnreachable()) {
      if (!nodes.contains(fabricAddress(member.address()))) {
        cluster.manager().tell(new Down(member.address()));
      }
    }
  }

  void downOthers(Set<IpAddress> nodes) {
    members()
        .map(Member::address)
        .filter(member ->
            nodes.contains(fabricAddress(member)) && !member.equals(cluster.selfMember().address()))
        .forEach(member -> cluster.manager().tell(new Down(member)));
  }

  static IpAddress fabricAddress(Address node) {
    return AkkaAddressConverter.parse(node.getHost().orElseThrow());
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
                !member.status().equals(MemberStatus.up()) || !seenBy.contains(member.address()));
  }

  /**
   * Triggers an immediate round of Akka gossip and leader actions, which Akka otherwise runs only
   * periodically.
   */
  void gossipNow() {
    sendToDaemon(InternalClusterAction.GossipTick$.MODULE$);
    runLeaderActions();
  }

  /** Makes this node admit and remove members now, if it is the leader. */
  void runLeaderActions() {
    sendToDaemon(InternalClusterAction.LeaderActionsTick$.MODULE$);
  }

  boolean areAllMembersUp() {
    return members().allMatch(member -> member.status().equals(MemberStatus.up()));
  }

  private void sendToDaemon(Object tick) {
    system
        .classicSystem()
        .actorSelection("/system/cluster/core/daemon")
        .tell(tick, ActorRef.noSender());
  }

  private Stream<Member> members() {
    return StreamSupport.stream(cluster.state().getMembers().spliterator(), false);
  }
}
