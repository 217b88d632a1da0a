// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.selvedge.lab.Await;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A fake of KubeEdge's MetaServer on an edge that has lost the cloud but has not noticed yet. It
 * behaves as observed with edgecore 1.23.1: each response takes ten seconds, a resource that was
 * never cached yields an empty list, a pod list is minutes out of date, and a watch returns a pod
 * that was deleted long ago.
 */
final class FakeMetaServer implements AutoCloseable {
  static final int PORT = 10550;
  private static final Duration RESPONSE_DELAY = Duration.ofSeconds(10);
  private static final String POD =
      "{\"kind\":\"Pod\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"default\",\"labels\":{\"app\":\"lab\"}},\"status\":{\"phase\":\"Running\",\"podIP\":\"%s\"}}";

  private final HttpServer server;
  private final List<String> requests = new CopyOnWriteArrayList<>();

  FakeMetaServer(Netns edge) {
    server =
        edge.inside(() ->
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT), 0));
    server.setExecutor(task -> Thread.ofVirtual().start(task));
    server.createContext("/", this::answer);
    server.start();
  }

  List<String> requests() {
    return List.copyOf(requests);
  }

  private void answer(HttpExchange exchange) throws IOException {
    var target = exchange.getRequestURI().toString();
    requests.add(target);
    Await.sleep(RESPONSE_DELAY);
    String body;
    if (!target.contains("/pods")) {
      body = "{\"items\":[]}";
    } else if (target.contains("watch=")) {
      body = "{\"type\":\"ADDED\",\"object\":%s}".formatted(POD.formatted("ghost", "10.244.1.98"));
    } else {
      body = "{\"metadata\":{},\"items\":[%s]}".formatted(POD.formatted("edge1-a", "10.244.1.99"));
    }
    var bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, bytes.length);
    try (var out = exchange.getResponseBody()) {
      out.write(bytes);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
