// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.PolicyEnforcementSummary;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PolicyStatusTableTest {
  @Test
  void showsAgeAndClosedPodsAndExplainsOtherStates() {
    var enforcing =
        summary(
            Map.of(
                "state",
                "enforcing",
                "policies",
                3,
                "ageSeconds",
                7_300,
                "closedPods",
                List.of("shop/db")));
    var waiting = summary(Map.of("state", "waiting", "message", "no policies yet"));
    var cloud = summary(Map.of("state", "no-pods"));

    assertThat(PolicyStatusTable.of(Map.of("edge1", enforcing, "edge2", waiting, "cloud1", cloud)))
        .containsPattern("edge1 +enforcing +3 +2h +0 +shop/db")
        .contains("waiting: no policies yet")
        .doesNotContain("cloud1");
    assertThat(PolicyStatusTable.isRelevant(enforcing)).isTrue();
    assertThat(PolicyStatusTable.isRelevant(waiting)).isFalse();
  }

  private static PolicyEnforcementSummary summary(Map<String, Object> policy) {
    return Json.fromTree(policy, PolicyEnforcementSummary.class);
  }
}
