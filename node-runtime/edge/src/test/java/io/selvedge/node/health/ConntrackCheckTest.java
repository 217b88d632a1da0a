// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConntrackCheckTest {
  private final NodeNetworkPlan plan = new SmallFabric("127.0.81.0/24", 2).plan(1);
  private @Nullable ConntrackUsage table;
  private final ConntrackCheck check = new ConntrackCheck(false, () -> table);

  @Test
  void reportsEveryFullTableWithoutFlapping() throws IOException {
    for (int round = 0; round < 2; round++) {
      assertThat(run(899, 1_000)).isNull();
      var healthy = check.inputs(plan);
      assertThat(run(900, 1_000)).contains("is nearly full (limit 1000)");
      assertThat(check.inputs(plan)).isNotEqualTo(healthy);
      assertThat(run(1_000, 1_000)).contains("is full", "connections are dropped");
      assertThat(run(800, 1_000)).contains("nearly full");
      assertThat(run(799, 1_000)).isNull();
    }
  }

  @Test
  void ignoresMissingOrUnlimitedTable() throws IOException {
    assertThat(check.run(plan)).isNull();
    assertThat(run(1_000, 0)).isNull();
  }

  private @Nullable String run(long entries, long limit) throws IOException {
    table = new ConntrackUsage(entries, limit);
    return Objects.toString(check.run(plan), null);
  }
}
