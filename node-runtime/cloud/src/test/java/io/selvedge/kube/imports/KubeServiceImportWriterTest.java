// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KubeServiceImportWriterTest {
  private static final String LIST =
      """
      {"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": "7"}, "items": []}
      """;
  private static final String BOOKMARK =
      """
      {"type": "BOOKMARK", "object": {"apiVersion": "v1", "kind": "Service", "metadata": {"resourceVersion": "7"}}}
      """;
  private static final String KUBECONFIG =
      """
      clusters: [{ name: test, cluster: { server: "http://127.0.0.1:PORT" } }]
      users: [{ name: user, user: { token: none } }]
      contexts: [{ name: test, context: { cluster: test, user: user } }]
      current-context: test
      apiVersion: v1
      kind: Config
      """;

  private final AtomicInteger serviceLists = new AtomicInteger();

  @ParameterizedTest
  @CsvSource({"nothing, 1", "globalservices, 2"})
  void listsObjectsAgainOnlyIfKindIsMissing(String missing, int lists, @TempDir Path directory)
      throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", exchange -> answer(exchange, missing));
    server.start();
    var kubeconfig =
        Files.writeString(
            directory.resolve("kubeconfig"),
            KUBECONFIG.replace("PORT", "" + server.getAddress().getPort()));
    try (var writer = new KubeServiceImportWriter(new KubeApiConnectionConfig(kubeconfig))) {
      writer.updateDns(ServiceImportReconcilerTest.dnsService());

      writer.reconcile(0, Instant.EPOCH);
      writer.reconcile(Duration.ofHours(1).toMillis(), Instant.EPOCH);
    } finally {
      server.stop(0);
    }

    assertThat(serviceLists).hasValue(lists);
  }

  private void answer(HttpExchange exchange, String missing) throws IOException {
    var path = exchange.getRequestURI().getPath();
    boolean watches = exchange.getRequestURI().getQuery().contains("watch=true");
    if (path.endsWith("/services") && !watches) {
      serviceLists.incrementAndGet();
    }
    exchange.sendResponseHeaders(path.endsWith(missing) ? 404 : 200, 0);
    exchange.getResponseBody().write((watches ? BOOKMARK : LIST).getBytes(StandardCharsets.UTF_8));
    exchange.getResponseBody().flush();
    if (!watches) {
      exchange.close();
    }
  }
}
