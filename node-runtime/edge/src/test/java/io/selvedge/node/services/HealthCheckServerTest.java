// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.node.status.ActiveProblems;
import io.selvedge.plan.service.ServiceLoadBalancingPlanner.HealthCheckResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the responses to the health checks of load balancers. */
class HealthCheckServerTest {
  private final ActiveProblems problems = new ActiveProblems();

  @Test
  void reportsBusyPortAndThenFollowsLocalEndpoints() throws IOException {
    try (var server = new HealthCheckServer(problems)) {
      int port;
      try (var other = new ServerSocket(0)) {
        port = other.getLocalPort();
        server.update(List.of(new HealthCheckResponse("shop/till", port, 2)));
        assertThat(problems.get(HealthCheckServer.COMPONENT))
            .asString()
            .contains("healthCheckNodePort " + port + " of Service shop/till");
      }
      server.update(List.of(new HealthCheckResponse("shop/till", port, 2)));
      assertThat(problems.all()).isEmpty();
      assertThat(get(port)).startsWith("HTTP/1.1 200 OK").endsWith("\"localEndpoints\":2}");

      server.update(List.of(new HealthCheckResponse("shop/till", port, 0)));
      var idle = new ArrayList<Socket>();
      for (int i = 0; i <= HealthCheckServer.MAX_CONNECTIONS; i++) {
        idle.add(new Socket(InetAddress.getLoopbackAddress(), port));
      }
      assertThat(get(port)).startsWith("HTTP/1.1 503 Service Unavailable");
      for (var socket : idle) {
        socket.close();
      }

      server.update(List.of());
      await()
          .untilAsserted(
              () -> assertThatThrownBy(() -> get(port)).isInstanceOf(ConnectException.class));
    }
  }

  private static String get(int port) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket
          .getOutputStream()
          .write("GET /healthz HTTP/1.1\r\nHost: node\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
