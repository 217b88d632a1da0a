// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.Problem;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the HTTP responses of the metrics, readiness and liveness endpoints. */
class MetricsServerTest {
  private final NodeStatusRegistry statusRegistry = new NodeStatusRegistry();
  private final SortedMap<String, Duration> hung = new TreeMap<>();
  private final AtomicInteger collections = new AtomicInteger();
  private final MetricsServer metricsServer =
      new MetricsServer(statusRegistry, () -> hung, this::metrics);
  private final HttpClient client = HttpClient.newHttpClient();
  private LineProtocolServer server;

  @BeforeEach
  void open() throws IOException {
    server = LineProtocolServer.open(0, LineProtocolServer.Handler.of(metricsServer::answer));
  }

  @AfterEach
  void close() {
    server.close();
    client.close();
  }

  @Test
  void collectsMetricsOnDemandAndCachesThem() throws IOException, InterruptedException {
    assertThat(collections).hasValue(0);
    for (int i = 0; i < 2; i++) {
      var response = get("/metrics?name[]=selvedge_ready");
      assertThat(response.statusCode()).isEqualTo(200);
      assertThat(response.headers().firstValue("Content-Type"))
          .hasValue("text/plain; version=0.0.4; charset=utf-8");
      assertThat(PrometheusScrape.parse(response.body()).families())
          .hasSize(Metric.values().length);
    }
    assertThat(collections).hasValue(1);
  }

  @Test
  void listensOnceItsPortIsFree() throws IOException {
    var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    try (metricsServer) {
      try (taken) {
        metricsServer.listen(taken.getLocalPort());
      }

      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThatCode(() -> new Socket(taken.getInetAddress(), taken.getLocalPort()).close())
                  .doesNotThrowAnyException());
    }
  }

  @Test
  void isReadyOnlyWhenHealthy() throws IOException, InterruptedException {
    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    assertThat(get("/readyz").body()).startsWith("unknown\n").contains("no plan has been applied");
    statusRegistry.publish(
        new NodeStatusRegistry.LastReconcileResult(
            new SmallFabric("127.0.87.0/24", 1).plan(1), true));
    setTunnelHealth(new PeerHealth("edge2", PathHealth.HEALTHY, 1, null, PathQuality.UNKNOWN));
    assertThat(get("/readyz").body()).isEqualTo("healthy\n");
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    setTunnelHealth(
        new PeerHealth(
            "edge2",
            PathHealth.DOWN,
            1,
            new Fault(FailureStage.ROUTE, Problem.error("no route")),
            PathQuality.UNKNOWN));
    statusRegistry.problems().set("ipsec", Problem.error("its daemon does not start"));
    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    assertThat(get("/readyz").body()).isEqualTo("down\nipsec: its daemon does not start\n");
  }

  @Test
  void truncatesLongListOfFaults() throws IOException, InterruptedException {
    for (int i = 0; i < 1_000; i++) {
      statusRegistry.problems().set("part" + i, Problem.error("why"));
    }
    assertThat(get("/readyz").body()).endsWith("\nand 980 more\n").hasLineCount(22);
  }

  @Test
  void livenessFailsOnlyWhenComponentHangs() throws IOException, InterruptedException {
    assertThat(get("/healthz").statusCode()).isEqualTo(200);
    hung.put("paths", Duration.ofMinutes(2));
    assertThat(get("/healthz").statusCode()).isEqualTo(503);
    assertThat(get("/healthz").body()).contains("[paths]");
  }

  @Test
  void rejectsUnknownPathsAndMethods() throws IOException, InterruptedException {
    assertThat(get("/v1/status").statusCode()).isEqualTo(404);
    assertThat(metricsServer.answer("POST /metrics HTTP/1.1")).startsWith("HTTP/1.1 405 ");
    assertThat(metricsServer.answer("restart-cluster")).startsWith("HTTP/1.1 405 ");
  }

  private void setTunnelHealth(PeerHealth health) {
    statusRegistry.publish(
        new NodeStatusRegistry.TunnelHealthByPeer(new TreeMap<>(Map.of(health.peer(), health))));
  }

  private NodeMetrics metrics() {
    collections.incrementAndGet();
    return new NodeMetrics(
        statusRegistry,
        new DriverOperationCounter(),
        new ProbeCounts(),
        Map::of,
        new CertificateDates(Path.of("none")),
        TreeMap::new);
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    int port = ((InetSocketAddress) server.address()).getPort();
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .header("Long", "x".repeat(4_000))
            .build();
    return client.send(request, HttpResponse.BodyHandlers.ofString());
  }
}
