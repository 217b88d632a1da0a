// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.api.TopologyReply;
import io.selvedge.json.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that the topology includes the remote clusters. */
class TopologyCommandTest {
  private static final TopologyReply TOPOLOGY =
      Json.fromTree(
          Map.of(
              "at",
              "2026-11-22T10:00:00Z",
              "sites",
              List.of(
                  Map.of(
                      "name",
                      "cloud",
                      "nodes",
                      List.of(
                          Map.of("name", "cloud1", "roles", List.of("connector")),
                          Map.of("name", "edge1")))),
              "clusters",
              List.of(
                  Map.of(
                      "name",
                      "shanghai",
                      "membership",
                      "joined",
                      "state",
                      "relayed",
                      "connector",
                      "cloud2",
                      "via",
                      "cloud1@beijing",
                      "edges",
                      List.of(edge("shop1", "direct"), edge("shop2", "relay"))),
                  Map.of("name", "suzhou", "membership", "joined", "state", "unused"),
                  Map.of("name", "berlin", "membership", "left", "state", "down"))),
          TopologyReply.class);

  @Test
  void listsClusters() {
    assertThat(new TopologyCommand().text(TOPOLOGY))
        .containsPattern("shanghai +relayed +to cloud2 through cloud1@beijing +current")
        .containsPattern("suzhou +unused")
        .containsPattern("berlin +left");
  }

  @Test
  void drawsJoinedClustersAndTheirLinks() {
    assertThat(TopologyCommand.graph(TOPOLOGY).replace("\"", ""))
        .contains("cloud1 -- shanghai.connector [color=#ef8f00, xlabel=relayed", "suzhou.connector")
        .doesNotContain("cloud1 -- suzhou", "berlin");
  }

  @Test
  void showsDirectTunnelsToRemoteEdges() {
    assertThat(new TopologyCommand().text(TOPOLOGY))
        .containsPattern("edge1 +shanghai.shop1 +direct")
        .containsPattern("edge1 +shanghai.shop2 +relay");
    assertThat(TopologyCommand.graph(TOPOLOGY).replace("\"", ""))
        .contains("edge1 -- shanghai.shop1 [color=#2e7d32, xlabel=established")
        .doesNotContain("shop2");
  }

  private static Map<String, String> edge(String remote, String path) {
    return Map.of("node", "edge1", "peer", "shanghai." + remote, "path", path);
  }
}
