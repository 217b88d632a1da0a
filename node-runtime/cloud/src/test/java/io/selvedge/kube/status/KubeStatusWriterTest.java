// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.node.diagnostics.ApiResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests writing object status to an API server that returns errors. */
class KubeStatusWriterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final byte[] RESPONSE_BODY =
      """
      {"apiVersion": "v1", "kind": "Status", "metadata": {}, "message": "slow down"}
      """
          .getBytes(StandardCharsets.UTF_8);

  private final Set<String> requestedPaths = ConcurrentHashMap.newKeySet();
  private final ControlLoopClock clock = new FastForwardClock();
  private final HttpServer server;
  @TempDir private Path directory = Path.of("");
  private KubeStatusWriter status;

  KubeStatusWriterTest() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  }

  @BeforeEach
  void startWriter() throws IOException {
    var nodes =
        new KubeStatusWriter.NodeHealthSource(
            _ -> ApiResponse.problem(503, "no node is running"), Map::of, () -> 0);
    status = KubeStatusWriter.start(access(server.getAddress().getPort()), nodes, clock);
  }

  @AfterEach
  void stop() {
    status.close();
    server.stop(0);
  }

  @Test
  void reportsErrorAndBacksOffWhenServerRejectsWrites() {
    var errorsAtRequests = new CopyOnWriteArrayList<String>();
    respondWith(() -> {
      errorsAtRequests.add(status.lastError().orElse(""));
      return errorsAtRequests.size() <= 3 ? 429 : 200;
    });

    declareCommunities("line-1");

    await()
        .atMost(TIMEOUT)
        .until(() -> errorsAtRequests.size() > 3 && status.lastError().isEmpty());
    var error = errorsAtRequests.get(3);
    assertThat(error).endsWith("may be out of date: slow down");
    assertThat(errorsAtRequests).filteredOn(each -> !each.isEmpty()).containsExactly(error);
  }

  /**
   * An object may reject every status update, for example if its resource definition is outdated.
   */
  @Test
  void rejectedObjectDoesNotBlockOtherObjects() {
    respondWith(() -> 422);

    declareCommunities("line-1", "line-2", "line-3");

    await().atMost(TIMEOUT).until(() -> requestedPaths.size() == 3);
  }

  private void respondWith(IntSupplier statusCode) {
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            requestedPaths.add(exchange.getRequestURI().getPath());
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(statusCode.getAsInt(), RESPONSE_BODY.length);
            exchange.getResponseBody().write(RESPONSE_BODY);
          }
        });
    server.start();
  }

  private void declareCommunities(String... names) {
    var fabric = new FakeReportingFabric();
    for (var name : names) {
      status.onUpdate(
          IntentObjectKind.COMMUNITY, named(name), fabric.declaredBy("communities/line-1"));
    }
    status.leader(true);
    status.updateIntent(fabric.declared(), fabric.assemble());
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
