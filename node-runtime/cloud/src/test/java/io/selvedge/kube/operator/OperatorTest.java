// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.model.AgentRollingUpdate;
import io.selvedge.model.EnumNames;
import io.selvedge.node.diagnostics.NodeCheckResult;
import io.selvedge.node.testing.NodeCheckResults;
import io.selvedge.paths.PathHealth;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the operator classifies a node's health to decide whether its agent pod can be
 * replaced.
 */
class OperatorTest {

  @ParameterizedTest
  @CsvSource({
    "false, 3, '', HEALTHY",
    "false, 2, off, HEALTHY",
    "false, 0, '', HEALTHY",
    "true, 1, off gone, HEALTHY",
    "true, 0, off gone, DEGRADED"
  })
  void ignoresOfflinePeersUnlessAConnectorReachesNone(
      boolean connector,
      int healthyTunnels,
      String unresponsivePeers,
      AgentRollingUpdate.NodeHealth expected) {
    var off = NodeCheckResult.withoutResponse("off", "is off");
    var all =
        Map.of(
            "it",
            NodeCheckResults.of(
                "it",
                healthyTunnels,
                unresponsivePeers.isEmpty() ? new String[0] : unresponsivePeers.split(" ")),
            "on",
            NodeCheckResults.of("on", 1),
            "off",
            off,
            "gone",
            off);
    assertThat(Operator.health("it", connector, all)).isEqualTo(expected);
    assertThat(Operator.health("off", connector, all))
        .isEqualTo(AgentRollingUpdate.NodeHealth.UNRESPONSIVE);
  }

  @ParameterizedTest
  @CsvSource({"HEALTHY, , HEALTHY", "DEGRADED, a fault, DEGRADED", "UNKNOWN, , UNRESPONSIVE"})
  void usesTheReportedHealthInALargeFleet(
      PathHealth reported, @Nullable String cause, AgentRollingUpdate.NodeHealth expected) {
    var all =
        Map.of(
            "it",
            NodeCheckResult.reported("it", EnumNames.lower(reported), cause),
            "on",
            NodeCheckResults.of("on", 1));
    assertThat(Operator.health("it", false, all)).isEqualTo(expected);
  }
}
