// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import akka.management.cluster.bootstrap.ClusterBootstrapSettings;
import akka.management.cluster.bootstrap.JoinDecider;
import akka.management.cluster.bootstrap.JoinDecision;
import akka.management.cluster.bootstrap.SeedNodesInformation;
import java.util.concurrent.CompletableFuture;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * Delegates the join decision of Akka Cluster Bootstrap to a {@link AkkaClusterDiscovery}. Akka
 * instantiates this class by its name in {@code bootstrap.conf}.
 */
public record BootstrapJoinDecider(ActorSystem system, ClusterBootstrapSettings settings)
    implements JoinDecider {
  @Override
  public Future<JoinDecision> decide(SeedNodesInformation information) {
    var search = ContactPointDiscovery.of(system).search();
    return FutureConverters.asScala(
        CompletableFuture.supplyAsync(
            () -> search.decide(information.getSeedNodesObservations()),
            task -> Thread.ofVirtual().name("bootstrap").start(task)));
  }
}
