// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * A real Prometheus server that scrapes all nodes of a lab. It evaluates the shipped alerting rules
 * with shorter {@code for} clauses.
 */
final class LabPrometheus implements AutoCloseable {
  static final Path MONITORING = LabUnderTest.checkout().resolve("deploy/chart/monitoring");

  private final HttpServer nodes;
  private final Process process;
  private final int port;

  /**
   * Starts the server.
   *
   * @param pending replaces the duration of every {@code for} clause
   * @param reachable decides whether a scrape of the named node arrives
   */
  LabPrometheus(LabUnderTest fabric, Path directory, Duration pending, Predicate<String> reachable)
      throws IOException {
    var loopback = InetAddress.getLoopbackAddress();
    nodes = HttpServer.create(new InetSocketAddress(loopback, 0), 0);
    nodes.setExecutor(task -> Thread.ofVirtual().start(task));
    nodes.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var node = exchange.getRequestURI().getPath().substring(1);
            if (!reachable.test(node)) {
              return;
            }
            var text = fabric.query(node, "metrics").getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, text.length);
            exchange.getResponseBody().write(text);
          }
        });
    nodes.start();
    Files.writeString(
        directory.resolve("rules.yaml"),
        Files.readString(MONITORING.resolve("alerts.yaml"))
            .replaceAll(" for: .*", " for: %ds".formatted(pending.toSeconds())));
    var targets =
        fabric.lab().topology().nodes().stream()
            .map(node ->
                "{ targets: ['127.0.0.1:%d'], labels: { instance: %2$s, __metrics_path__: /%2$s } }"
                    .formatted(nodes.getAddress().getPort(), node.name()))
            .toList();
    Files.writeString(
        directory.resolve("prometheus.yml"),
        """
        global: { scrape_interval: 2s, evaluation_interval: 1s }
        rule_files: [rules.yaml]
        scrape_configs: [{ job_name: selvedge, static_configs: %s }]
        """
            .formatted(targets));
    try (var free = new ServerSocket(0, 1, loopback)) {
      port = free.getLocalPort();
    }
    process =
        new ProcessBuilder(
                "prometheus",
                "--config.file=prometheus.yml",
                "--storage.tsdb.path=data",
                "--web.listen-address=127.0.0.1:" + port)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
  }

  /**
   * Returns the current result of a PromQL expression. Throws {@link IOException} if the expression
   * is invalid.
   */
  JsonNode query(String expression) throws IOException {
    var url =
        URI.create(
            "http://127.0.0.1:%d/api/v1/query?query=%s"
                .formatted(port, URLEncoder.encode(expression, StandardCharsets.UTF_8)));
    try (var in = url.toURL().openStream()) {
      return new ObjectMapper().readTree(in).at("/data/result");
    }
  }

  /** Returns the firing alerts, each in the form {@code ALERT NODE} or {@code ALERT SITE}. */
  List<String> firing() throws IOException {
    return query("ALERTS{alertstate='firing'}")
        .valueStream()
        .map(each ->
            each.at("/metric/alertname").asText()
                + " "
                + each.at("/metric/instance").asText(each.at("/metric/subject").asText()))
        .toList();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
    nodes.stop(0);
  }
}
