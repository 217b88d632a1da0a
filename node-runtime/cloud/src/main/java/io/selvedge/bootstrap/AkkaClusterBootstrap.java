// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import akka.http.javadsl.ConnectionContext;
import akka.http.javadsl.Http;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.japi.function.Function;
import akka.management.cluster.bootstrap.ClusterBootstrap;
import akka.management.javadsl.AkkaManagement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.membership.AkkaAddressConverter;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.TlsContexts;
import io.selvedge.model.IpAddress;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Runs Akka Management and Akka Cluster Bootstrap on a cloud node.
 *
 * <p>The Akka cluster manager looks for an existing cluster on the cloud nodes listed in the
 * records. This component decides which node forms a new cluster if there is none. A node that
 * knows of no other cloud node skips the bootstrap and may form the cluster directly. Thread-safe.
 */
public final class AkkaClusterBootstrap implements AkkaClusterComponent {
  private final ManagementEndpoint endpoint;
  private final CloudNodeDiscoverySources peers;
  private final BooleanSupplier claim;
  private final boolean onlyCloudNode;
  private @Nullable Routes routes;

  /**
   * The address on which this node serves its {@linkplain #routes management routes}, and the TLS
   * context that it also uses to probe other nodes.
   *
   * @param port the management port, which is the same on all cloud nodes
   */
  public record ManagementEndpoint(IpAddress address, int port, Supplier<SSLContext> tls) {}

  private record Routes(
      ActorSystem system, Function<HttpRequest, CompletionStage<HttpResponse>> handler) {}

  /**
   * Creates the component.
   *
   * @param claim tries to acquire the right to form a cluster, which only one of the competing
   *     nodes gets; may block
   * @param onlyCloudNode whether no other node can use the journal
   */
  public AkkaClusterBootstrap(
      ManagementEndpoint endpoint,
      CloudNodeDiscoverySources peers,
      BooleanSupplier claim,
      boolean onlyCloudNode) {
    this.endpoint = endpoint;
    this.peers = peers;
    this.claim = claim;
    this.onlyCloudNode = onlyCloudNode;
  }

  @Override
  public Config settings() {
    return ConfigFactory.parseMap(
            Map.of(
                "hostname", AkkaAddressConverter.of(endpoint.address()), "port", endpoint.port()))
        .atPath("akka.management.http")
        .withFallback(CloudPodDiscovery.settings(peers.serviceAccount()))
        .withFallback(ConfigFactory.parseResources(AkkaClusterBootstrap.class, "bootstrap.conf"));
  }

  @Override
  public boolean mayForm() {
    return onlyCloudNode;
  }

  @Override
  public void startOn(akka.actor.typed.ActorSystem<?> typed) {
    var system = typed.classicSystem();
    if (!onlyCloudNode) {
      ContactPointDiscovery.of(system)
          .setSearch(new AkkaClusterDiscovery(system, endpoint.address(), peers, claim));
      Http.get(system)
          .setDefaultClientHttpsContext(
              ConnectionContext.httpsClient(
                  (host, port) -> TlsContexts.client(endpoint.tls().get(), system, host, port)));
      var _ = routes(system); // Building the routes makes Akka probe the contact points over
      // TLS.
      ClusterBootstrap.get(system).start();
    }
  }

  /**
   * Returns the read-only routes of Akka Management. The caller must serve them only to clients
   * that have authenticated as cloud nodes.
   */
  public synchronized Function<HttpRequest, CompletionStage<HttpResponse>> routes(
      ActorSystem system) {
    if (routes == null || !routes.system().equals(system)) {
      var https = ConnectionContext.httpsServer(endpoint.tls().get());
      var all =
          AkkaManagement.get(system).getRoutes(plain -> plain.withHttpsConnectionContext(https));
      routes = new Routes(system, all.handler(system));
    }
    return routes.handler();
  }
}
