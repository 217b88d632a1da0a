// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.FlannelFabric;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests when a host check runs and when its result becomes a fault. */
class HostCheckRunnerTest {

  private final ActiveProblems problems = new ActiveProblems();
  private final NodeNetworkPlan plan = Fabrics.plan(1, FlannelFabric.view(1));
  private long now = 1_000_000;
  private int input;
  private int runs;
  private @Nullable Problem result;
  private boolean failing;

  private final HostCheckRunner runner =
      new HostCheckRunner(
          "part",
          new PeriodicHostCheck() {
            @Override
            public Object inputs(NodeNetworkPlan current) {
              return input;
            }

            @Override
            public @Nullable Problem run(NodeNetworkPlan current) throws IOException {
              runs++;
              if (failing) {
                throw new IOException("timed out");
              }
              return result;
            }
          },
          problems,
          Runnable::run,
          () -> now);

  private void advance(int seconds) {
    for (int i = 0; i < seconds; i++) {
      now += 1_000;
      runner.tick(plan);
    }
  }

  @Test
  void runsRarelyWhileIdleAndIsRateLimitedUnderConstantChange() {
    advance(290);
    assertThat(runs).isEqualTo(1);
    for (int i = 0; i < 600; i++) {
      input++;
      advance(1);
    }
    assertThat(runs).isBetween(60, 75);
  }

  @Test
  void raisesOnlyConfirmedFaultsAndRetainsThemIfRunFails() {
    result = Problem.error("blocked");
    advance(1);
    result = null;
    advance(5);
    assertThat(problems.faults()).as("the fault was seen only once").isEmpty();

    result = Problem.error("blocked");
    input++;
    advance(3);
    assertThat(problems.faults()).containsEntry("part", "blocked");
    failing = true;
    advance(31);
    assertThat(problems.faults()).containsKey("part");
    failing = false;
    result = null;
    advance(5);
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void warnsWhileCheckCannotRun() {
    failing = true;
    advance(2);
    assertThat(problems.all()).isEmpty();
    advance(28);
    assertThat(problems.get("part-check")).asString().contains("timed out");
    failing = false;
    advance(30);
    assertThat(problems.all()).isEmpty();
  }
}
