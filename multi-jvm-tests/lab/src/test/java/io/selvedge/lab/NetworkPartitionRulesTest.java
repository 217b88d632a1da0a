// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class NetworkPartitionRulesTest {
  private static final LabTopology DEMO = LabFixtures.demo();

  @Test
  void rendersEveryKindOfCut() {
    var cuts =
        List.of(
            NetworkPartition.of("edge1", "edge2"),
            NetworkPartition.of("edge1", "edge4"),
            NetworkPartition.of("edge3", "edge1"),
            NetworkPartition.of("plant-a", "plant-b"),
            NetworkPartition.of("edge2", null),
            NetworkPartition.of("cloud", null));
    assertThat(text(NetworkPartitionRules.of(DEMO, cuts)))
        .isEqualTo(LabFixtures.resource("cuts.golden"));
  }

  @Test
  void emptiesEveryTableWithoutCuts() {
    assertThat(NetworkPartitionRules.of(DEMO, List.of()).scripts())
        .containsOnlyKeys("box-cloud", "box-edge4", "box-plant-a", "box-plant-b", "wan")
        .allSatisfy((_, script) -> assertThat(script).doesNotContain("drop"));
  }

  @Test
  void ignoresOrderAndDirectionOfCuts() {
    assertThat(
            NetworkPartitionRules.of(
                DEMO,
                List.of(NetworkPartition.of("edge1", "edge2"), NetworkPartition.of("cloud", null))))
        .isEqualTo(
            NetworkPartitionRules.of(
                DEMO,
                List.of(
                    NetworkPartition.of("cloud", null), NetworkPartition.of("edge2", "edge1"))));
  }

  @Test
  void cutFromOwnSiteSeparatesNodeFromEachNeighbor() {
    assertThat(NetworkPartitionRules.of(DEMO, List.of(NetworkPartition.of("edge1", "plant-a"))))
        .isEqualTo(NetworkPartitionRules.of(DEMO, List.of(NetworkPartition.of("edge1", "edge2"))));
  }

  @Test
  void rejectsUnknownNameAndListsValidNames() {
    assertThatThrownBy(
            () -> NetworkPartitionRules.of(DEMO, List.of(NetworkPartition.of("edge9", null))))
        .isInstanceOf(LabException.class)
        .hasMessageContaining("'edge9'")
        .hasMessageContaining("edge3")
        .hasMessageContaining("plant-a");
    assertThatThrownBy(() -> NetworkPartition.of("edge1", "edge1")).hasMessageContaining("itself");
  }

  private static String text(NetworkPartitionRules plan) {
    return plan.scripts().entrySet().stream()
        .map(entry -> "# " + entry.getKey() + "\n" + entry.getValue())
        .collect(Collectors.joining());
  }
}
