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
import io.selvedge.membership.AkkaHost;
import io.selvedge.membership.ClusterComponent;
import io.selvedge.membership.TlsContexts;
import io.selvedge.model.IpAddress;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Akka Management and its Cluster Bootstrap, as a tenant of a cloud node's cluster plane. The plane
 * asks those whom the records name for a cluster that is there; this decides who forms one, unless
 * a node knows of no other. Thread-safe.
 */
public final class Bootstrap implements ClusterComponent {
    private final Door door;
    private final CloudPeers peers;
    private final BooleanSupplier claim;
    private final boolean alone;
    private @Nullable Routes routes;

    /**
     * Where this node {@linkplain #routes answers}, and how it asks others.
     *
     * @param port equal on all cloud nodes
     */
    public record Door(IpAddress address, int port, Supplier<SSLContext> tls) {}

    private record Routes(
            ActorSystem system, Function<HttpRequest, CompletionStage<HttpResponse>> handler) {}

    /**
     * @param claim gives the right to form a cluster to one of those who ask; may wait
     */
    public Bootstrap(Door door, CloudPeers peers, BooleanSupplier claim) {
        this.door = door;
        this.peers = peers;
        this.claim = claim;
        this.alone = peers.all().stream().allMatch(door.address()::equals);
    }

    @Override
    public Config settings() {
        return ConfigFactory.parseMap(
                        Map.of("hostname", AkkaHost.of(door.address()), "port", door.port()))
                .atPath("akka.management.http")
                .withFallback(RunningPods.settings(peers.account()))
                .withFallback(ConfigFactory.parseResources(Bootstrap.class, "bootstrap.conf"));
    }

    @Override
    public boolean mayForm() {
        return alone;
    }

    @Override
    public void moveIn(akka.actor.typed.ActorSystem<?> typed) {
        var system = typed.classicSystem();
        if (!alone) {
            ContactPoints.of(system).serve(new ClusterSearch(system, door.address(), peers, claim));
            Http.get(system)
                    .setDefaultClientHttpsContext(ConnectionContext.httpsClient(this::client));
            var _ = routes(system); // by which Akka learns that it is to ask over TLS
            ClusterBootstrap.get(system).start();
        }
    }

    /** Those of Akka Management, which only read, for whoever has proven to be a cloud node. */
    public synchronized Function<HttpRequest, CompletionStage<HttpResponse>> routes(
            ActorSystem system) {
        if (routes == null || !routes.system().equals(system)) {
            var https = ConnectionContext.httpsServer(door.tls().get());
            var all =
                    AkkaManagement.get(system)
                            .getRoutes(plain -> plain.withHttpsConnectionContext(https));
            routes = new Routes(system, all.handler(system));
        }
        return routes.handler();
    }

    private SSLEngine client(String host, Object port) {
        return TlsContexts.client(door.tls().get(), host, (Integer) port);
    }
}
