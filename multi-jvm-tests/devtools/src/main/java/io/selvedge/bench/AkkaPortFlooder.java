// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.InternalClusterAction;
import akka.cluster.JoinConfigCompatChecker$;
import akka.pattern.Patterns;
import com.typesafe.config.ConfigFactory;
import io.selvedge.lab.Await;
import io.selvedge.membership.AkkaAddressConverter;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.ClusterComponent;
import io.selvedge.membership.ClusterConfig;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLSocket;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Creates the senders with which a {@link FloodGenerator} floods a connector's Akka cluster port.
 * The benchmark first kills the node agent on the attacking node, and the senders then use that
 * node's identity.
 */
record AkkaPortFlooder(NodeSettings settings, NodeGrant self, NodeGrant connector) {
    /**
     * The name of the remote query that is used to flood a connector. Every node is authorized to
     * send this query.
     */
    private static final String QUERY = "flight";

    /**
     * The longest time to wait for a reply from the flooded connector. The flood is then aborted,
     * because the benchmark is valid only while the connector processes the messages.
     */
    private static final int TIMEOUT_MILLIS = 8_000;

    FloodGenerator.Sender of(FloodGenerator.Kind kind) throws IOException {
        var stores = TlsStores.in(settings.enrollment());
        if (kind == FloodGenerator.Kind.HANDSHAKE) {
            return handshakes(stores);
        }
        var config =
                ClusterConfig.render(
                        ClusterSettings.of(self, settings.clusterPort(), stores),
                        ClusterComponent.NONE);
        var system =
                ActorSystem.create(
                        AkkaClusterManager.SYSTEM,
                        ConfigFactory.parseString("akka { loglevel = OFF, stdout-loglevel = OFF }")
                                .withFallback(config));
        var remote =
                new Address(
                        "akka",
                        AkkaClusterManager.SYSTEM,
                        AkkaAddressConverter.of(connector.fabricAddress()),
                        settings.clusterPort());
        var to =
                system.actorSelection(
                        remote
                                + (kind == FloodGenerator.Kind.JOIN
                                        ? "/system/cluster/core/daemon"
                                        : "/user/answers"));
        Object message = kind == FloodGenerator.Kind.JOIN ? join(system) : QUERY;
        if (!Await.until(
                Duration.ofMinutes(1),
                () ->
                        Patterns.ask(to, message, Duration.ofSeconds(1))
                                .handle((_, failure) -> failure == null)
                                .toCompletableFuture()
                                .join())) {
            throw new IOException(
                    connector.name() + " did not respond to a message of kind " + kind);
        }
        var lastReplyAt = new AtomicLong(System.nanoTime());
        var replyTo =
                Adapter.toClassic(
                        Adapter.spawnAnonymous(
                                system,
                                Behaviors.receiveMessage(_ -> {
                                    lastReplyAt.set(System.nanoTime());
                                    return Behaviors.same();
                                })));
        return _ -> {
            if ((System.nanoTime() - lastReplyAt.get()) / 1_000_000 > TIMEOUT_MILLIS) {
                throw new IOException(connector.name() + " stopped responding during the flood");
            }
            to.tell(message, replyTo);
        };
    }

    /** Builds the same {@code InitJoin} message that Akka sends when a node joins a cluster. */
    private static Object join(ActorSystem system) {
        var cluster = Cluster.get(system);
        var all = system.settings().config();
        var keys =
                JoinConfigCompatChecker$.MODULE$
                        .load(cluster.system(), cluster.settings())
                        .requiredKeys();
        var compared = all.withOnlyPath("akka.version");
        for (var key : CollectionConverters.asJava(keys)) {
            compared = compared.withFallback(all.withOnlyPath(key));
        }
        return new InternalClusterAction.InitJoin(compared);
    }

    /**
     * Returns a flood sender that performs a full TLS handshake with the connector on each call.
     * Each handshake must finish before the next starts, so the flood may not reach the requested
     * rate.
     */
    private FloodGenerator.Sender handshakes(TlsStores stores) throws IOException {
        var sockets = TlsContexts.of(stores).getSocketFactory();
        var to =
                new InetSocketAddress(
                        connector.fabricAddress().toInetAddress(), settings.clusterPort());
        return _ -> {
            try (var socket = (SSLSocket) sockets.createSocket()) {
                socket.setSoTimeout(TIMEOUT_MILLIS);
                socket.connect(to, TIMEOUT_MILLIS);
                socket.startHandshake();
                socket.getSession().invalidate();
            }
        };
    }
}
