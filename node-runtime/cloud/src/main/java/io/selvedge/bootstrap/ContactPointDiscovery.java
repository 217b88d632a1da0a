// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import akka.discovery.Discovery;
import akka.discovery.Lookup;
import akka.discovery.ServiceDiscovery;
import akka.dispatch.Futures;
import io.selvedge.membership.AkkaAddressConverter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An Akka service discovery method that returns the contact points of a {@link
 * AkkaClusterDiscovery}. Akka instantiates this class by its name in {@code bootstrap.conf}.
 *
 * <p>Akka's aggregate discovery is not used, because it queries its methods in sequence and would
 * wait for the Kubernetes API server in every round.
 */
public final class ContactPointDiscovery extends ServiceDiscovery {
  private volatile @Nullable AkkaClusterDiscovery search;

  static ContactPointDiscovery of(ActorSystem system) {
    return (ContactPointDiscovery) Discovery.get(system).loadServiceDiscovery("selvedge");
  }

  void setSearch(AkkaClusterDiscovery newSearch) {
    search = newSearch;
  }

  AkkaClusterDiscovery search() {
    return Objects.requireNonNull(
        search, "the cluster search must be set before Akka Cluster Bootstrap starts");
  }

  @Override
  public Future<Resolved> lookup(Lookup lookup, FiniteDuration timeout) {
    var targets =
        search().contactPoints().stream()
            .map(node ->
                new ResolvedTarget(AkkaAddressConverter.of(node), Option.empty(), Option.empty()))
            .toList();
    return Futures.successful(
        new Resolved(lookup.serviceName(), CollectionConverters.asScala(targets).toList()));
  }
}
