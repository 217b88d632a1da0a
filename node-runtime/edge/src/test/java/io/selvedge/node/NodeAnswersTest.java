// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.PodPinger;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.ipsec.ActiveEspBackend;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.node.diagnostics.NodeStatusBuilder;
import io.selvedge.node.metrics.MetricsServer;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how request lines on the node agent's socket are routed to their handlers. */
class NodeAnswersTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void servesMetricsByHttpAndByPlainCommand() throws IOException {
    assertThat(answer("metrics")).startsWith("# HELP selvedge_ready ");
    assertThat(answer("GET /metrics HTTP/1.1"))
        .startsWith("HTTP/1.1 200 OK\r\n")
        .contains("\r\n\r\n# HELP selvedge_ready ");
  }

  /** The CLI queries the authority with a GET line that has no HTTP version. */
  @Test
  void routesGetWithoutHttpVersionToAuthority() throws IOException {
    assertThat(answer("GET /v1/status"))
        .startsWith("{\"error\":\"this node does not run the authority");
    assertThat(answer("GET /v1/status HTTP/1.1")).startsWith("HTTP/1.1 404 ");
  }

  private String answer(String line) throws IOException {
    var file = directory.resolve("node.conf");
    Files.writeString(file, "selvedge.node { name = node1, data-dir = /d, enrollment = /e }");
    var statusRegistry = new NodeStatusRegistry();
    var status =
        new NodeStatusBuilder(
            "node1",
            statusRegistry,
            new DriverOperationCounter(),
            () -> Duration.ZERO,
            () -> null,
            () -> new ActiveEspBackend(EspBackend.AUTO, null),
            Map::of);
    var http =
        new MetricsServer(
            statusRegistry, TreeMap::new, () -> status.metrics(new ProbeCounts(), directory));
    var commands = new CommandRunner(List.of());
    var identity = new SmallFabric("127.0.88.0/24", 1).identity(1, directory);
    try (var cluster =
        new AkkaClusterStarter(
            NodeSettings.load(file),
            identity,
            statusRegistry,
            () -> false,
            new PodPinger(commands, new ProbePodNamespace(commands, "none")))) {
      return NodeAgent.answer(line, status, http, cluster);
    }
  }
}
