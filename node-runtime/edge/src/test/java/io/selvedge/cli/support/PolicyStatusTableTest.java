// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PolicyStatusTableTest {
    @Test
    void showsAgeAndClosedPodsAndExplainsOtherStates() {
        var enforcing =
                node(
                        "edge1",
                        Map.of(
                                "state",
                                "enforcing",
                                "policies",
                                3,
                                "ageSeconds",
                                7_300,
                                "closedPods",
                                List.of("shop/db")));
        var waiting = node("edge2", Map.of("state", "waiting", "message", "no policies yet"));
        var cloud = node("cloud1", Map.of("state", "no-pods"));

        assertThat(PolicyStatusTable.of(List.of(enforcing, waiting, cloud)))
                .containsPattern("edge1 +enforcing +3 +2h +shop/db")
                .contains("waiting: no policies yet")
                .doesNotContain("cloud1");
        assertThat(PolicyStatusTable.isRelevant(enforcing)).isTrue();
        assertThat(PolicyStatusTable.isRelevant(waiting)).isFalse();
    }

    @Test
    void showsNothingForEarlierRelease() {
        assertThat(PolicyStatusTable.of(List.of(new JsonFieldReader(Map.of("node", "edge1")))))
                .isEmpty();
    }

    private static JsonFieldReader node(String name, Map<String, Object> policy) {
        return new JsonFieldReader(Map.of("node", name, "networkPolicy", policy));
    }
}
