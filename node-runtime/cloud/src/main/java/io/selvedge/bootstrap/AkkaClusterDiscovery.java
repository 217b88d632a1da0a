// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.management.cluster.bootstrap.JoinDecision;
import akka.management.cluster.bootstrap.JoinOtherSeedNodes;
import akka.management.cluster.bootstrap.JoinSelf;
import akka.management.cluster.bootstrap.KeepProbing;
import akka.management.cluster.bootstrap.SeedNodesObservation;
import io.selvedge.failure.FailureReporter;
import io.selvedge.membership.AkkaAddressConverter;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Searches for the Akka cluster on behalf of one actor system. Supplies the contact points to
 * probe, and decides from their responses whether to join a cluster, form one or continue probing.
 */
final class AkkaClusterDiscovery {
  private static final FailureReporter FAILURE = FailureReporter.ofAuthority();

  private final Cluster cluster;
  private final IpAddress self;
  private final CloudNodeDiscoverySources peers;
  private final CloudPodDiscovery pods;
  private final BooleanSupplier claim;
  private final long startNanos = System.nanoTime();
  private Set<Address> joining = Set.of();

  AkkaClusterDiscovery(
      ActorSystem system, IpAddress self, CloudNodeDiscoverySources peers, BooleanSupplier claim) {
    this.cluster = Cluster.get(system);
    this.self = self;
    this.peers = peers;
    this.pods = new CloudPodDiscovery(system, peers);
    this.claim = claim;
    cluster.registerOnMemberUp(() -> {
      FAILURE.clear();
      pods.failure.clear();
    });
  }

  /**
   * Returns the other cloud nodes that are currently known, and starts a background refresh of the
   * running pods.
   */
  Set<IpAddress> contactPoints() {
    pods.refresh();
    var others = peers.all();
    others.remove(self);
    return others;
  }

  /**
   * Decides the next bootstrap step from the responses of the contact points. May block while
   * claiming the right to form a cluster.
   *
   * <p>Akka stops probing after its first decision to join, even if that cluster terminates before
   * it admits this node. This method therefore joins directly, and returns a join decision only
   * after this node has become a member.
   */
  synchronized JoinDecision decide(Set<SeedNodesObservation> responses) {
    if (!cluster.selfMember().status().equals(MemberStatus.removed())) {
      return new JoinOtherSeedNodes(Set.of(cluster.selfAddress()));
    }
    // Join through the cloud nodes that responded. The seed nodes in their responses are not
    // used, because those may all be edge nodes.
    var members =
        responses.stream()
            .filter(answer -> !answer.getSeedNodes().isEmpty())
            .map(SeedNodesObservation::sourceAddress)
            .collect(Collectors.toSet());
    if (!joining.containsAll(members)) {
      cluster.joinSeedNodes(List.copyOf(members));
    }
    joining = members;
    return members.isEmpty() && shouldFormCluster(responses)
        ? JoinSelf.getInstance()
        : KeepProbing.getInstance();
  }

  private boolean shouldFormCluster(Set<SeedNodesObservation> responses) {
    var known = peers.all();
    known.add(self);
    var responding = new TreeSet<>(Set.of(self));
    responses.forEach(
        answer -> responding.add(AkkaAddressConverter.parse(answer.contactPoint().host())));
    var election =
        new AkkaSeedNodeElection(self, known, peers.onHosts(pods.addresses()), responding);
    var waited = Duration.ofNanos(System.nanoTime() - startNanos);
    FAILURE.retrying(
        "no Akka cluster has formed; of the cloud nodes %s, %s respond"
            .formatted(known, responding),
        null);
    return election.isElected(waited) && claim.getAsBoolean();
  }
}
