// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.ApiAccess;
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

/**
 * Tests writing object status to an API server that returns errors.
 */
class KubernetesStatusTest {
    private static final byte[] SAID =
            """
            {"apiVersion": "v1", "kind": "Status", "metadata": {}, "message": "slow down"}
            """
                    .getBytes(StandardCharsets.UTF_8);

    private final AtomicInteger asked = new AtomicInteger();
    private final Set<String> askedFor = ConcurrentHashMap.newKeySet();
    private final AtomicInteger answer = new AtomicInteger(429);
    @TempDir private Path folder = Path.of("");

    private HttpServer server() throws IOException {
        var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var server = HttpServer.create(loopback, 0);
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        asked.incrementAndGet();
                        askedFor.add(exchange.getRequestURI().getPath());
                        exchange.getRequestBody().readAllBytes();
                        exchange.sendResponseHeaders(answer.get(), SAID.length);
                        exchange.getResponseBody().write(SAID);
                    }
                });
        server.start();
        return server;
    }

    @Test
    void whoRefusesIsNamedAndAskedEverMoreSeldom() throws IOException {
        var server = server();
        var nodes = new KubernetesStatus.Nodes(_ -> "{\"status\":503}", Map::of);
        try (var status = KubernetesStatus.start(access(server.getAddress().getPort()), nodes)) {
            var fabric = new ToldFabric();
            status.saw(
                    IntentKind.COMMUNITY, named("line-1"), fabric.declaredBy("communities/line-1"));
            status.writes(true);
            status.wants(fabric.declared(), fabric.reading());

            await().atMost(Duration.ofSeconds(40)).until(() -> status.trouble().isPresent());
            assertThat(status.trouble().orElseThrow()).endsWith("may be old: slow down");
            assertThat(asked).hasValue(3);
            answer.set(200);
            await().atMost(Duration.ofSeconds(40)).until(() -> status.trouble().isEmpty());
            assertThat(asked).hasValue(4);
        } finally {
            server.stop(0);
        }
    }

    /**
     * An object may reject every status update, for example if its resource definition is outdated.
     */
    @Test
    void anObjectThatIsRefusedKeepsNoOtherWaiting() throws IOException {
        answer.set(422);
        var server = server();
        var nodes = new KubernetesStatus.Nodes(_ -> "{\"status\":503}", Map::of);
        try (var status = KubernetesStatus.start(access(server.getAddress().getPort()), nodes)) {
            var fabric = new ToldFabric();
            for (var name : List.of("line-1", "line-2", "line-3")) {
                status.saw(
                        IntentKind.COMMUNITY, named(name), fabric.declaredBy("communities/line-1"));
            }
            status.writes(true);
            status.wants(fabric.declared(), fabric.reading());
            await().atMost(Duration.ofSeconds(40)).until(() -> askedFor.size() == 3);
        } finally {
            server.stop(0);
        }
    }

    private static GenericKubernetesResource named(String name) {
        var object = new GenericKubernetesResource();
        object.setMetadata(new ObjectMetaBuilder().withName(name).build());
        return object;
    }

    private ApiAccess access(int port) throws IOException {
        return new ApiAccess(
                Files.writeString(
                        folder.resolve("kubeconfig"),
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
