// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a cloud agent routes to an edge through the connector that the edge currently uses.
 * Runs the Flannel example with a second connector added.
 */
@Tag("lab")
class CloudAgentFailoverIT {
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(12);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Map<String, List<String>> MANIFEST_EDITS =
      Map.of(
          "fabric.yaml",
              List.of(
                  "connectors: [", "connectors: [{ node: cloud3, publicAddresses: [10.99.1.4] }, "),
          "lab.yaml",
              List.of(
                  "  pods:\n",
                  """
                      - { name: cloud3, site: cloud, address: 10.99.1.4 }
                    pods:
                      - { name: cloud3-a, node: cloud3 }
                  """),
          "nodes.yaml",
              List.of(
                  "apiVersion: v1\nkind: Node\nmetadata:\n  name: edge1",
                  """
                  apiVersion: v1
                  kind: Node
                  metadata: { name: cloud3, labels: { node-role.kubernetes.io/connector: agent } }
                  spec: { podCIDRs: [10.244.3.0/24] }
                  status: { addresses: [{ type: InternalIP, address: 10.99.1.4 }] }
                  ---
                  apiVersion: v1
                  kind: Node
                  metadata:
                    name: edge1\
                  """));

  @ParameterizedTest(name = "connectorWorkers: {0}")
  @ValueSource(booleans = {false, true})
  void routesToEdgeThroughItsActiveConnector(boolean workers, @TempDir Path directory)
      throws IOException {
    for (var edit : MANIFEST_EDITS.entrySet()) {
      var text =
          Files.readString(
              LabUnderTest.checkout().resolve("examples/flannel").resolve(edit.getKey()));
      Files.writeString(
          directory.resolve(edit.getKey()),
          text.replace(edit.getValue().getFirst(), edit.getValue().getLast()));
    }
    Files.writeString(
        directory.resolve("fabric.yaml"),
        "  connectorWorkers: %b%n".formatted(workers),
        StandardOpenOption.APPEND);
    try (var fabric = LabUnderTest.up("follow", directory)) {
      var lab = fabric.lab();
      assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").usesPreferredConnector()))
          .isTrue();
      var first = fabric.status("edge1").connectors().getFirst();
      var second = fabric.status("edge1").connectors().getLast();
      awaitRoute(fabric, first);

      assertThat(
              Await.until(
                  TIMEOUT,
                  () ->
                      workers
                          == fabric
                              .run(
                                  first,
                                  "ip",
                                  "route",
                                  "show",
                                  "table",
                                  "219",
                                  "match",
                                  lab.podAddress("edge1-a"))
                              .matches("(?s).* dev ipsec[1-8] .*")))
          .as("the edge uses an IKE worker exactly when workers are enabled")
          .isTrue();
      for (var cut :
          List.of(NetworkPartition.of("edge1", first), NetworkPartition.of(first, null))) {
        try (var pinger = fabric.ping("cloud2", "edge1");
            var cloudPinger = fabric.ping("cloud2", second)) {
          LabUnderTest.awaitAnswered(List.of(pinger, cloudPinger), TIMEOUT);
          lab.cut(cut);
          awaitRoute(fabric, second);
          LabUnderTest.awaitAnswered(List.of(pinger), FAILOVER_TIMEOUT);
          fabric.logMeasurement("cut %s: %s".formatted(cut, LabUnderTest.stop(pinger)));
          fabric.assertNothingLost(List.of(cloudPinger));
        }

        lab.healAll();
        assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").usesPreferredConnector()))
            .isTrue();
        awaitRoute(fabric, first);
      }
      assertThat(fabric.clearTextPackets()).isZero();
    }
  }

  private static void awaitRoute(LabUnderTest fabric, String connector) {
    var nextHop = connector.equals("cloud1") ? "via 10.244.0.0 " : "via 10.244.3.0 ";
    Supplier<String> routes = () -> fabric.run("cloud2", "ip", "route", "show", "table", "223");
    assertThat(Await.within(FAILOVER_TIMEOUT, () -> routes.get().contains(nextHop)))
        .as(routes)
        .isTrue();
  }
}
