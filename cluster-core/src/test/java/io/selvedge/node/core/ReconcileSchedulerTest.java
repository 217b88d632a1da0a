// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Backoff;
import io.selvedge.node.core.NodeAgentEffect.Reconcile;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.NodeNetworkPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the scheduling of plans that require the same host state and differ only in their reasons.
 */
class ReconcileSchedulerTest {
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private final List<NodeAgentEffect> effects = new ArrayList<>();
  private final ReconcileScheduler scheduler =
      new ReconcileScheduler(INTERVAL, Backoff.between(INTERVAL, INTERVAL), effects::add);
  private final NodeNetworkPlan red = plan("red");
  private final NodeNetworkPlan blue = plan("blue");

  private static NodeNetworkPlan plan(String community) {
    var edges =
        List.of(new NodeShape(1, "a", Attachment.NATED), new NodeShape(2, "b", Attachment.PUBLIC));
    return Fabrics.plan(1, Fabrics.view(Fabrics.of(edges, Map.of(community, Set.of(1, 2)))));
  }

  @BeforeEach
  void applyFirstPlan() {
    scheduler.setDesired(red);
    scheduler.onApplied(red);
    effects.clear();
  }

  @Test
  void reasonChangeNeitherTriggersNorDelaysResync() {
    scheduler.setDesired(blue);

    assertThat(scheduler.onApplied(blue)).isTrue();
    assertThat(effects).containsExactly(new Reconcile(blue, ReconcileKind.REASONS_ONLY));
  }

  @Test
  void reasonChangeKeepsPendingDriftCheck() {
    scheduler.setDesired(blue);
    scheduler.resync(false);
    scheduler.setDesired(red);
    scheduler.onApplied(blue);

    assertThat(effects).endsWith(new Reconcile(red, ReconcileKind.DRIFT));
  }

  @Test
  void reasonChangeDuringResyncKeepsNextResync() {
    scheduler.resync(false);
    scheduler.setDesired(blue);
    scheduler.onApplied(red);
    scheduler.onApplied(blue);

    assertThat(effects).containsOnlyOnce(new NodeAgentEffect.ScheduleResync(INTERVAL));
  }

  @Test
  void reasonChangeAfterFailureRunsFullPass() {
    scheduler.resync(false);
    scheduler.onPartlyApplied(red);
    scheduler.setDesired(blue);

    assertThat(effects).endsWith(new Reconcile(blue, ReconcileKind.CHANGE));
  }
}
