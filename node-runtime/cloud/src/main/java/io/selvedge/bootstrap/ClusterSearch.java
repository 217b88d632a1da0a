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
import io.selvedge.membership.AkkaHost;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One actor system's search for its cluster: whom it asks, and what it makes of the answers. */
final class ClusterSearch {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);
    private static final Duration UNUSUAL = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final IpAddress self;
    private final CloudPeers peers;
    private final RunningPods pods;
    private final BooleanSupplier claim;
    private final long began = System.nanoTime();
    private Set<Address> joining = Set.of();
    private @Nullable SeedElection said;

    ClusterSearch(ActorSystem system, IpAddress self, CloudPeers peers, BooleanSupplier claim) {
        this.cluster = Cluster.get(system);
        this.self = self;
        this.peers = peers;
        this.pods = new RunningPods(system, peers);
        this.claim = claim;
    }

    /** The others that are known now; Kubernetes is asked beside that. */
    Set<IpAddress> contactPoints() {
        pods.refresh();
        var others = peers.all();
        others.remove(self);
        return others;
    }

    /**
     * Akka's search ends with its first decision to join, also when that cluster ends before it
     * lets anybody in. So this one joins by itself, and says so once it is a member. May wait for
     * the claim.
     */
    synchronized JoinDecision decide(Set<SeedNodesObservation> answers) {
        if (!cluster.selfMember().status().equals(MemberStatus.removed())) {
            return new JoinOtherSeedNodes(Set.of(cluster.selfAddress()));
        }
        // Not the seed nodes that they name: those may all be edges.
        var members =
                answers.stream()
                        .filter(answer -> !answer.getSeedNodes().isEmpty())
                        .map(SeedNodesObservation::sourceAddress)
                        .collect(Collectors.toSet());
        if (!joining.containsAll(members)) {
            cluster.joinSeedNodes(List.copyOf(members));
        }
        joining = members;
        return members.isEmpty() && forms(answers)
                ? JoinSelf.getInstance()
                : KeepProbing.getInstance();
    }

    private boolean forms(Set<SeedNodesObservation> answers) {
        var known = peers.all();
        known.add(self);
        var answering = new TreeSet<>(Set.of(self));
        answers.forEach(answer -> answering.add(AkkaHost.parse(answer.contactPoint().host())));
        var call = new SeedElection(self, known, peers.on(pods.addresses()), answering);
        var waited = Duration.ofNanos(System.nanoTime() - began);
        if (waited.compareTo(UNUSUAL) > 0 && !call.equals(said)) {
            LOG.warn("no cluster yet: of the cloud nodes {}, these answer: {}", known, answering);
            said = call;
        }
        return call.isOwnTurn(waited) && claim.getAsBoolean();
    }
}
