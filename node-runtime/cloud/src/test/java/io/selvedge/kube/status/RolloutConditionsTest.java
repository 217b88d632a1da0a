// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.status.RolloutReport.Stage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the conditions that are written during a rollout. No time passes, so none is delayed. */
class RolloutConditionsTest {
  private static final String FABRIC = "fabrics/beijing";
  private static final String UID = "uid of " + FABRIC;
  private static final Map<String, String> CRASH = Map.of("node1", "exited with code 1");

  private final FakeReportingFabric fabric = new FakeReportingFabric();
  private final StatusDebouncer debouncer = new StatusDebouncer();
  private final List<String> events = new ArrayList<>();
  private ObservedKubeObject object = fabric.object("nodes/node1", Map.of());

  @BeforeEach
  void addWorkloads() {
    fabric.addWorkloads();
  }

  @Test
  void isReadyOnlyAfterTheCanariesOfTheSameGenerationHavePassed() {
    object = fabric.object(FABRIC, Map.of());
    assertThat(ready(RolloutReport.NONE)).isEqualTo("7 Unknown");
    assertThat(ready(passed("an earlier Fabric", 7))).isEqualTo("7 Unknown");
    assertThat(ready(passed(UID, 7))).isEqualTo("7 True");
    assertThat(ready(RolloutReport.NONE)).as("after a restart").isEqualTo("7 True");

    object =
        new ObservedKubeObject(
            object.kind(), object.name(), UID, 8, object.declared(), true, object.conditions());

    assertThat(ready(passed(UID, 7))).isEqualTo("8 Unknown");
    assertThat(ready(RolloutReport.NONE)).as("after a restart").isEqualTo("8 Unknown");
    assertThat(ready(new RolloutReport(UID, 8, "edge:2", Stage.STARTED, false, "", Map.of())))
        .isEqualTo("8 Unknown");
    assertThat(ready(passed(UID, 8))).isEqualTo("8 True");
    assertThat(object.conditions()).doesNotContainKey(ConditionType.STALLED);
    assertThat(events).isEmpty();
  }

  @Test
  void stallsWithOneEventWheneverTheRolloutStops() {
    object = fabric.object(FABRIC, Map.of());
    var stopped = new RolloutReport(UID, 7, "edge:2", Stage.STOPPED, true, "at node1", CRASH);
    for (int round = 0; round < 10; round++) {
      assertThat(ready(passed(UID, 7))).isEqualTo("7 True");
      assertThat(object.conditions()).doesNotContainKey(ConditionType.STALLED);
      events.clear();

      assertThat(ready(stopped)).isEqualTo("7 False");
      assertThat(object.statusOf(ConditionType.STALLED)).hasToString("True");
      assertThat(object.statusOf(ConditionType.HEALTHY)).hasToString("False");
      assertThat(events)
          .containsExactly("RolloutStopped the rollout of edge:2 has stopped: at node1");
    }
    write(RolloutReport.NONE);
    assertThat(object.statusOf(ConditionType.STALLED)).as("after a restart").hasToString("True");
  }

  @Test
  void marksNodeWithCrashingAgentAsUnhealthy() {
    write(RolloutReport.NONE);
    assertThat(object.statusOf(ConditionType.HEALTHY)).hasToString("True");

    write(new RolloutReport(UID, 7, "edge:2", Stage.FINISHED, true, "", CRASH));

    assertThat(object.statusOf(ConditionType.HEALTHY)).hasToString("False");
    assertThat(events).containsExactly("AgentFailed the agent has failed: exited with code 1");
  }

  private static RolloutReport passed(String uid, long generation) {
    return new RolloutReport(uid, generation, "edge:2", Stage.STARTED, true, "", Map.of());
  }

  private String ready(RolloutReport report) {
    write(report);
    var ready = Objects.requireNonNull(object.conditions().get(ConditionType.READY));
    return object.status().get("observedGeneration") + " " + ready.value().status();
  }

  private void write(RolloutReport report) {
    fabric.nodes().rollout(report);
    var now = Instant.EPOCH;
    for (var change :
        debouncer.dueChanges(List.of(object), fabric.calculator()::of, now, now).changes()) {
      debouncer.recordWritten(change, now);
      object = change.next();
      change
          .events()
          .forEach(each -> events.add(each.value().reason() + " " + each.value().message()));
    }
  }
}
