// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.failure.FailureReporter;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves a node's monitoring endpoints over HTTP: {@code /metrics}, {@code /healthz} (the process
 * is live) and {@code /readyz} (the node itself is healthy and its DNS server has started). The
 * server is read-only and serves nothing else, so every local user may access it. Thread-safe.
 */
public final class MetricsServer implements AutoCloseable {
  private static final String TEXT_PLAIN = "text/plain; charset=utf-8";

  /**
   * The maximum number of reasons in a {@code /readyz} response. Further reasons are only counted.
   */
  private static final int REASONS_MAX = 20;

  private final NodeStatusRegistry statusRegistry;
  private final Supplier<SortedMap<String, Duration>> hung;
  private final Supplier<NodeMetrics> source;
  private @Nullable NodeMetrics metrics;
  private @Nullable LineProtocolServer server;
  private final List<Thread> threads = new ArrayList<>();

  /**
   * Creates a server that does not listen on a port yet.
   *
   * @param hung returns the hung components, each with the time since its last heartbeat
   * @param source creates the metrics; called on the first request for them, which never comes on
   *     most edge nodes
   */
  public MetricsServer(
      NodeStatusRegistry statusRegistry,
      Supplier<SortedMap<String, Duration>> hung,
      Supplier<NodeMetrics> source) {
    this.statusRegistry = statusRegistry;
    this.hung = hung;
    this.source = source;
  }

  /**
   * Starts listening on the given port of 127.0.0.1. Does nothing if the port is 0, and warns and
   * retries while the port is in use.
   */
  public synchronized void listen(int port) {
    if (port == 0) {
      return;
    }
    try {
      open(port);
    } catch (IOException taken) {
      var failure = new FailureReporter("metrics-port", "stop the process that uses the port");
      threads.add(
          Thread.startVirtualThread(
              () -> failure.retry("cannot serve metrics on port " + port, () -> open(port))));
    }
  }

  private synchronized void open(int port) throws IOException {
    if (!Thread.currentThread().isInterrupted()) {
      server = LineProtocolServer.open(port, LineProtocolServer.Handler.of(this::answer));
    }
  }

  /** Starts serving pods in the cloud, on the given port of the node's pod gateway address. */
  public synchronized void listenForCloudPods(int port) {
    var handler = LineProtocolServer.Handler.of(this::answer);
    threads.add(
        Thread.ofVirtual()
            .name("metrics-address")
            .start(new CloudPodMetricsListener(statusRegistry, port, handler)));
  }

  /** Returns the complete HTTP response to a request line. */
  public String answer(String line) {
    var message = line.split(" ", -1);
    if (message.length != 3 || !message[0].equals("GET")) {
      return answer("405 Method Not Allowed\r\nAllow: GET", TEXT_PLAIN, "only GET is supported\n");
    }
    return switch (message[1].replaceFirst("\\?.*", "")) {
      case "/metrics" -> answer("200 OK", PrometheusWriter.CONTENT_TYPE, metrics());
      case "/healthz" -> answer(hung.get());
      case "/readyz" -> answer(LocalNodeHealth.of(statusRegistry));
      default ->
          answer(
              "404 Not Found",
              TEXT_PLAIN,
              "not found; the available paths are /metrics, /healthz and /readyz\n");
    };
  }

  /** Returns all metrics in the Prometheus text format, without HTTP headers. */
  public String metrics() {
    return lazyMetrics().text();
  }

  private synchronized NodeMetrics lazyMetrics() {
    var known = metrics;
    if (known == null) {
      known = source.get();
      metrics = known;
    }
    return known;
  }

  private static String answer(SortedMap<String, Duration> hungComponents) {
    return hungComponents.isEmpty()
        ? answer("200 OK", TEXT_PLAIN, "ok\n")
        : unavailable("no recent heartbeat from the components " + hungComponents.keySet() + "\n");
  }

  private String answer(LocalNodeHealth own) {
    var label = lower(own.health()) + "\n";
    if (own.health() == PathHealth.HEALTHY) {
      return statusRegistry.dnsState() instanceof DnsServerState.Starting
          ? unavailable("the DNS server has not started yet\n")
          : answer("200 OK", TEXT_PLAIN, label);
    }
    var body = new StringBuilder(label);
    own.problems().stream().limit(REASONS_MAX).forEach(each -> body.append(each).append('\n'));
    int more = own.problems().size() - REASONS_MAX;
    return unavailable(body + (more > 0 ? "and %d more\n".formatted(more) : ""));
  }

  @Override
  public synchronized void close() {
    threads.forEach(Thread::interrupt);
    if (server != null) {
      server.close();
    }
  }

  private static String unavailable(String body) {
    return answer("503 Service Unavailable", TEXT_PLAIN, body);
  }

  private static String answer(String status, String type, String body) {
    return "HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
        .formatted(status, type, body.getBytes(StandardCharsets.UTF_8).length, body);
  }
}
