// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests writing object status to an API server that returns errors. */
class KubeStatusWriterTest {
    private static final byte[] RESPONSE_BODY =
            """
            {"apiVersion": "v1", "kind": "Status", "metadata": {}, "message": "slow down"}
            """
                    .getBytes(StandardCharsets.UTF_8);

    private final AtomicInteger requestCount = new AtomicInteger();
    private final Set<String> requestedPaths = ConcurrentHashMap.newKeySet();
    private final AtomicInteger statusCode = new AtomicInteger(429);
    @TempDir private Path directory = Path.of("");

    private HttpServer server() throws IOException {
        var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var server = HttpServer.create(loopback, 0);
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        requestCount.incrementAndGet();
                        requestedPaths.add(exchange.getRequestURI().getPath());
                        exchange.getRequestBody().readAllBytes();
                        exchange.sendResponseHeaders(statusCode.get(), RESPONSE_BODY.length);
                        exchange.getResponseBody().write(RESPONSE_BODY);
                    }
                });
        server.start();
        return server;
    }

    @Test
    void reportsErrorAndBacksOffWhenServerRejectsWrites() throws IOException {
        var server = server();
        var nodes = new KubeStatusWriter.Nodes(_ -> "{\"status\":503}", Map::of);
        try (var status = KubeStatusWriter.start(access(server.getAddress().getPort()), nodes)) {
            var fabric = new FakeReportingFabric();
            status.onUpdate(
                    IntentKind.COMMUNITY, named("line-1"), fabric.declaredBy("communities/line-1"));
            status.leader(true);
            status.updateIntent(fabric.declared(), fabric.assemble());

            await().atMost(Duration.ofSeconds(40)).until(() -> status.lastError().isPresent());
            assertThat(status.lastError().orElseThrow()).endsWith("may be out of date: slow down");
            assertThat(requestCount).hasValue(3);
            statusCode.set(200);
            await().atMost(Duration.ofSeconds(40)).until(() -> status.lastError().isEmpty());
            assertThat(requestCount).hasValue(4);
        } finally {
            server.stop(0);
        }
    }

    /**
     * An object may reject every status update, for example if its resource definition is outdated.
     */
    @Test
    void rejectedObjectDoesNotBlockOtherObjects() throws IOException {
        statusCode.set(422);
        var server = server();
        var nodes = new KubeStatusWriter.Nodes(_ -> "{\"status\":503}", Map::of);
        try (var status = KubeStatusWriter.start(access(server.getAddress().getPort()), nodes)) {
            var fabric = new FakeReportingFabric();
            for (var name : List.of("line-1", "line-2", "line-3")) {
                status.onUpdate(
                        IntentKind.COMMUNITY, named(name), fabric.declaredBy("communities/line-1"));
            }
            status.leader(true);
            status.updateIntent(fabric.declared(), fabric.assemble());
            await().atMost(Duration.ofSeconds(40)).until(() -> requestedPaths.size() == 3);
        } finally {
            server.stop(0);
        }
    }

    private static GenericKubernetesResource named(String name) {
        var object = new GenericKubernetesResource();
        object.setMetadata(new ObjectMetaBuilder().withName(name).build());
        return object;
    }

    private KubeApiConnectionConfig access(int port) throws IOException {
        return new KubeApiConnectionConfig(
                Files.writeString(
                        directory.resolve("kubeconfig"),
                        """
                        apiVersion: v1
                        kind: Config
                        clusters: [{ name: test, cluster: { server: "http://127.0.0.1:%d" } }]
                        users: [{ name: user, user: { token: none } }]
                        contexts: [{ name: test, context: { cluster: test, user: user } }]
                        current-context: test
                        """
                                .formatted(port)));
    }
}
