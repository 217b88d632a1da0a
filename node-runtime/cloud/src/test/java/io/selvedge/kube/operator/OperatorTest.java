// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.AgentRollingUpdate;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.paths.PathHealth;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the operator classifies a node's health to decide whether its agent pod can be
 * replaced.
 */
class OperatorTest {

  @ParameterizedTest
  @CsvSource({
    "false, HEALTHY, 1, HEALTHY",
    "false, HEALTHY, 0, HEALTHY",
    "true, HEALTHY, 1, HEALTHY",
    "true, HEALTHY, 0, DEGRADED",
    "false, DEGRADED, 1, DEGRADED",
    "false, UNKNOWN, 0, UNRESPONSIVE",
    "false, OFFLINE, 0, UNRESPONSIVE"
  })
  void usesTheHealthOfTheNodeUnlessAConnectorReachesNoPeer(
      boolean connector,
      NodeHealth.State state,
      int healthyTunnels,
      AgentRollingUpdate.NodeHealth expected) {
    var all =
        Map.of(
            "it",
            ObservedFabric.health("it", state, healthyTunnels),
            "off",
            ObservedFabric.health("off", NodeHealth.State.OFFLINE, 0));
    assertThat(Operator.health("it", connector, false, all)).isEqualTo(expected);
  }

  @Test
  void toleratesABriefLagOfAPodThatHasAppliedAllRecordsBefore() {
    var syncs = new RecordSyncTracker();
    var start = Instant.EPOCH;
    syncs.update(List.of(pod("old")), _ -> true, start);

    syncs.update(List.of(pod("old")), _ -> false, start.plusSeconds(5));
    assertThat(syncs.keepsUp("edge1")).isTrue();
    syncs.update(List.of(pod("old")), _ -> false, start.plus(RecordSyncTracker.MAX_LAG));
    assertThat(syncs.keepsUp("edge1")).isFalse();

    syncs.update(List.of(pod("old")), _ -> true, start.plusSeconds(60));
    syncs.update(List.of(pod("new")), _ -> false, start.plusSeconds(61));
    assertThat(syncs.keepsUp("edge1")).as("a new pod must catch up first").isFalse();
  }

  private static AgentPod pod(String uid) {
    return new AgentPod(
        uid, uid, "edge1", "edge", "", List.of(), false, AgentPod.Phase.RUNNING, true, "", 0);
  }

  @Test
  void recognizesANodeThatHasReturnedToItsPreviousSettings() {
    var fault = Problem.error("returned").withCode(LocalNodeHealth.SETTINGS_REVERTED);
    var health =
        new ObservedFabric()
            .add("cloud1", "", Trait.CONNECTOR)
            .add("edge1", "shop", Trait.EDGE, "cloud1")
            .problem("edge1", PathHealth.DEGRADED, LocalNodeHealth.withCodePrefix(fault))
            .health();
    assertThat(Operator.health("edge1", false, false, health.nodesByName()))
        .isEqualTo(AgentRollingUpdate.NodeHealth.REVERTED);
  }
}
