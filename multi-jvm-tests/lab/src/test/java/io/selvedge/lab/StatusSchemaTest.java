// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.json.Json;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusSchemaTest {
  private static final String NODE = LabFixtures.resource("status-edge1.json");

  @Test
  void nodeStatusMatchesSchema() {
    assertThat(JsonSchemas.violations("status.schema.json", NODE)).isEmpty();
  }

  @Test
  void labStatusWithStoppedNodeMatchesSchema() throws IOException {
    var member =
        new LabFabricDescription.Member(
            "edge9", List.of("edge"), "plant-a", "100.71.0.19", List.of());
    var known =
        new LabFabricDescription.Member(
            "edge1", List.of("edge"), "plant-a", "100.71.0.11", List.of());
    var fabric =
        new LabFabricDescription(
            "cloud1",
            LabFixtures.protectedCidrs(),
            new TreeMap<>(Map.of("edge9", member, "edge1", known)));
    var nodes = new LinkedHashMap<String, @Nullable NodeStatusReply>();
    nodes.put("edge1", NodeStatusReply.of(JSON.std.mapFrom(NODE)));
    nodes.put("edge9", null);
    var status =
        new LabStatus(
            "lab",
            fabric,
            nodes,
            new TreeMap<>(Map.of("edge1-a", "10.244.1.2")),
            new TreeSet<>(
                List.of(NetworkPartition.of("cloud", null), NetworkPartition.of("edge1", "edge4"))),
            new TreeMap<>(Map.of("plant-a", LinkProfile.parse("4g loss=10%"))),
            0);
    assertThat(JsonSchemas.violations("lab-status.schema.json", Json.pretty(status.document())))
        .isEmpty();
    assertThat(status.table())
        .contains("shaped links: plant-a 4g loss=10%")
        .contains("edge9  edge   plant-a  100.71.0.19  unknown")
        .contains("edge2 lan, edge4 down")
        .contains("edge1 to edge4: dropped by chain FORWARD\n")
        .contains("edge1: gossip: UDP port 7946 is taken\n")
        .contains("messages rejected by edge1, per reason: bad-signature=1, rate=3\n")
        .contains("edge1-a  10.244.1.2")
        .contains("network cuts: cloud; edge1 edge4");
  }

  @Test
  void omitsRejectionsWhenLabIsHealthy() throws IOException {
    var member =
        new LabFabricDescription.Member(
            "edge1", List.of("edge"), "plant-a", "100.71.0.11", List.of());
    var fabric =
        new LabFabricDescription(
            "cloud1", LabFixtures.protectedCidrs(), new TreeMap<>(Map.of("edge1", member)));
    var healthy = NODE.replace("\"health\": \"degraded\"", "\"health\": \"healthy\"");
    var nodes = new LinkedHashMap<String, @Nullable NodeStatusReply>();
    nodes.put("edge1", NodeStatusReply.of(JSON.std.mapFrom(healthy)));
    assertThat(
            new LabStatus(
                    "lab", fabric, nodes, new TreeMap<>(), new TreeSet<>(), new TreeMap<>(), 0)
                .table())
        .doesNotContain("rejected", "dropped by edge1");
  }

  @ParameterizedTest
  @CsvSource({
    "\"state\": \"up\", \"state\": \"maybe\"",
    "\"path\": \"lan\", \"path\": \"sideways\"",
    "\"health\": \"degraded\", \"health\": \"converged\"",
    "\"step\": \"firewall\", \"step\": \"somewhere\"",
    "\"jvm\": 31.5, \"jvm\": -1",
    "\"count\": 12, \"count\": -1",
    "\"depth\": 2, \"depth\": -2",
    "\"acknowledged\": 17, \"acknowledged\": null",
    "\"fabricAddress\", \"fabricAdress\""
  })
  void schemaRejectsInvalidStatus(String valid, String invalid) {
    assertThat(NODE).contains(valid);
    assertThat(JsonSchemas.violations("status.schema.json", NODE.replace(valid, invalid)))
        .isNotEmpty();
  }

  @Test
  void parsesStatusFieldsThatLabUses() throws IOException {
    var status = NodeStatusReply.of(JSON.std.mapFrom(NODE));
    assertThat(status.node()).isEqualTo("edge1");
    assertThat(status.health()).isEqualTo("degraded");
    var lan = Objects.requireNonNull(status.tunnel("edge2"));
    assertThat(lan.isDirect()).isTrue();
    assertThat(lan.ids()).isEqualTo("ike 3 child 2");
    assertThat(lan.operations()).isEqualTo(-1);
    assertThat(status.operations()).containsKeys("ip", "nft", "cni", "ipsec");
    assertThat(status.operations().get("nft")).isEqualTo(new NodeStatusReply.Operations(12, "why"));
    assertThat(status.rejections()).containsEntry("rate", 3L).hasSize(2);
    assertThat(status.tunnel("edge3")).isNull();
  }
}
