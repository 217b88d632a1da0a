// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Problem;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class NodeStatusRegistryTest {
  private static final int UNKNOWN_NODE = 7;

  /**
   * A node without a grant has no tunnel that could be down, but the node must not be reported as
   * healthy.
   */
  @Test
  void reportsDegradedWhenNodeHasNoGrant() {
    var fabric = new SmallFabric("127.0.89.0/24", 2);
    var statusRegistry = new NodeStatusRegistry();
    var emptyPlan = fabric.plan(UNKNOWN_NODE);
    statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(emptyPlan, true));

    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), emptyPlan));

    assertThat(statusRegistry.health()).isEqualTo(PathHealth.DEGRADED);
    assertThat(statusRegistry.problems().faults().get("grant")).contains("new invitation");

    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), fabric.plan(1)));

    assertThat(statusRegistry.problems().all()).isEmpty();
  }

  @Test
  void doesNotReportReplicationAsHungWhileItCannotWrite() {
    var status = new NodeStatusRegistry();
    var expired = Duration.ofSeconds(-1);
    status.heartbeats().beat("fabric");
    status.reportHung(expired);
    assertThat(status.problems().faults()).containsOnlyKeys("threads");

    status.problems().set("records", Problem.error("the disk is full"));
    status.reportHung(expired);
    assertThat(status.problems().faults()).containsOnlyKeys("records");
  }
}
