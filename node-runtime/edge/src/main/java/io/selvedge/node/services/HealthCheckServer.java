// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.services;

import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.plan.service.ServiceLoadBalancingPlanner.HealthCheckResponse;
import io.selvedge.socket.SocketOperations;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the HTTP health checks of load balancers at each Service's {@code healthCheckNodePort}.
 * The status is 200 if the node has a ready endpoint, and 503 otherwise. The response has the
 * format that kube-proxy uses. {@link #update} and {@link #close} must be called by one thread at a
 * time.
 */
final class HealthCheckServer implements AutoCloseable {
  static final String COMPONENT = "service-health-checks";

  private static final Logger LOG = LoggerFactory.getLogger(HealthCheckServer.class);

  /**
   * The maximum number of open connections. A further connection replaces the oldest, so idle
   * clients cannot block health checks.
   */
  static final int MAX_CONNECTIONS = 64;

  private static final int MAX_REQUEST_BYTES = 8_192;
  private static final int READ_TIMEOUT_MILLIS = 5_000;
  private static final long ACCEPT_RETRY_NANOS = 100_000_000;

  private final ActiveProblems problems;
  private final Map<Integer, ServerSocket> listeners = new HashMap<>();
  private final Deque<Socket> connections = new ArrayDeque<>();
  private volatile Map<Integer, HealthCheckResponse> checks = Map.of();

  HealthCheckServer(ActiveProblems problems) {
    this.problems = problems;
  }

  /** Opens and closes ports to match the checks. A port that is in use is retried next time. */
  void update(List<HealthCheckResponse> desired) {
    checks =
        desired.stream()
            .collect(
                Collectors.toMap(HealthCheckResponse::port, each -> each, (first, _) -> first));
    listeners.forEach((port, listener) -> {
      if (!checks.containsKey(port)) {
        SocketOperations.closeQuietly(listener);
      }
    });
    listeners.keySet().retainAll(checks.keySet());
    Problem failure = null;
    for (var check : desired) {
      try {
        if (!listeners.containsKey(check.port())) {
          var listener = new ServerSocket(check.port());
          listeners.put(check.port(), listener);
          Thread.ofVirtual().name(COMPONENT).start(() -> accept(listener));
        }
      } catch (IOException inUse) {
        failure =
            Problem.warning(
                "failed to open healthCheckNodePort %d of Service %s (%s)"
                    .formatted(check.port(), check.service(), inUse.getMessage()),
                "stop the program that uses this port, such as kube-proxy");
      }
    }
    problems.set(COMPONENT, failure);
  }

  private void accept(ServerSocket listener) {
    while (!listener.isClosed()) {
      try {
        var client = listener.accept();
        synchronized (connections) {
          connections.removeIf(Socket::isClosed);
          connections.add(client);
          if (connections.size() > MAX_CONNECTIONS) {
            SocketOperations.closeQuietly(connections.remove());
          }
        }
        Thread.ofVirtual().name(COMPONENT).start(() -> respond(client));
      } catch (IOException closedOrOutOfFiles) {
        LockSupport.parkNanos(ACCEPT_RETRY_NANOS);
      }
    }
  }

  private void respond(Socket client) {
    try (client) {
      client.setSoTimeout(READ_TIMEOUT_MILLIS);
      // Read up to the empty line, because closing a socket with unread data resets it.
      var request = new BufferedInputStream(client.getInputStream(), 512);
      for (int read = 0, newlines = 0; newlines < 2; read++) {
        int next = request.read();
        if (next < 0 || read == MAX_REQUEST_BYTES) {
          return;
        }
        newlines = next == '\n' ? newlines + 1 : next == '\r' ? newlines : 0;
      }
      var check = checks.get(client.getLocalPort());
      if (check != null) {
        client.getOutputStream().write(response(check).getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException failed) {
      LOG.debug("failed to answer a health check", failed);
    }
  }

  private static String response(HealthCheckResponse check) {
    int slash = check.service().indexOf('/');
    var body =
        "{\"service\":{\"namespace\":\"%s\",\"name\":\"%s\"},\"localEndpoints\":%d}"
            .formatted(
                check.service().substring(0, slash),
                check.service().substring(slash + 1),
                check.localEndpoints());
    return String.join(
        "\r\n",
        "HTTP/1.1 " + (check.localEndpoints() > 0 ? "200 OK" : "503 Service Unavailable"),
        "Content-Type: application/json",
        "Content-Length: " + body.length(),
        "X-Load-Balancing-Endpoint-Weight: " + check.localEndpoints(),
        "Connection: close",
        "",
        body);
  }

  @Override
  public void close() {
    update(List.of());
  }
}
