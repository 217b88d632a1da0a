// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CutRulesetTest {
    private static final LabTopology DEMO = LabFixtures.demo();

    @Test
    void rendersEveryKindOfCut() {
        var cuts =
                List.of(
                        NetworkCut.of("edge1", "edge2"),
                        NetworkCut.of("edge1", "edge4"),
                        NetworkCut.of("edge3", "edge1"),
                        NetworkCut.of("plant-a", "plant-b"),
                        NetworkCut.of("edge2", null),
                        NetworkCut.of("cloud", null));
        assertThat(text(CutRuleset.of(DEMO, cuts))).isEqualTo(LabFixtures.resource("cuts.golden"));
    }

    @Test
    void emptiesEveryTableWithoutCuts() {
        assertThat(CutRuleset.of(DEMO, List.of()).scripts())
                .containsOnlyKeys("box-cloud", "box-edge4", "box-plant-a", "box-plant-b", "wan")
                .allSatisfy((_, script) -> assertThat(script).doesNotContain("drop"));
    }

    @Test
    void ignoresOrderAndDirectionOfCuts() {
        assertThat(
                        CutRuleset.of(
                                DEMO,
                                List.of(
                                        NetworkCut.of("edge1", "edge2"),
                                        NetworkCut.of("cloud", null))))
                .isEqualTo(
                        CutRuleset.of(
                                DEMO,
                                List.of(
                                        NetworkCut.of("cloud", null),
                                        NetworkCut.of("edge2", "edge1"))));
    }

    @Test
    void cutFromOwnSiteSeparatesNodeFromEachNeighbor() {
        assertThat(CutRuleset.of(DEMO, List.of(NetworkCut.of("edge1", "plant-a"))))
                .isEqualTo(CutRuleset.of(DEMO, List.of(NetworkCut.of("edge1", "edge2"))));
    }

    @Test
    void rejectsUnknownNameAndListsValidNames() {
        assertThatThrownBy(() -> CutRuleset.of(DEMO, List.of(NetworkCut.of("edge9", null))))
                .isInstanceOf(LabException.class)
                .hasMessageContaining("'edge9'")
                .hasMessageContaining("edge3")
                .hasMessageContaining("plant-a");
        assertThatThrownBy(() -> NetworkCut.of("edge1", "edge1")).hasMessageContaining("itself");
    }

    private static String text(CutRuleset plan) {
        return plan.scripts().entrySet().stream()
                .map(entry -> "# " + entry.getKey() + "\n" + entry.getValue())
                .collect(Collectors.joining());
    }
}
