// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.kube.status.ObservedKubeObject.StoredCondition;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.status.RolloutReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when and how often status changes are written to the API server. */
class StatusDebouncerTest {
  private static final String LINE = "communities/line-1";

  private final FakeReportingFabric fabric = new FakeReportingFabric();
  private final StatusDebouncer debouncer = new StatusDebouncer();
  private ObservedKubeObject line = fabric.object(LINE, Map.of());
  private Instant now = Instant.parse("2026-12-20T12:00:00Z");
  private Instant nextCheck = now;
  private int written;

  /**
   * Runs one debounce pass, applies the due write as an API server would, and returns the notable
   * condition changes.
   */
  private List<StoredCondition> poll() {
    var found = debouncer.dueChanges(List.of(line), fabric.calculator()::of, now, now);
    nextCheck = found.nextCheck();
    if (found.changes().isEmpty()) {
      return List.of();
    }
    var change = found.changes().getFirst();
    debouncer.recordWritten(change, now);
    written++;
    line = fabric.object(LINE, change.next().status());
    assertThat(line).as("the written status is read back unchanged").isEqualTo(change.next());
    return change.events();
  }

  private void advance(Duration time) {
    now = now.plus(time);
  }

  private StoredCondition healthCondition() {
    return Objects.requireNonNull(line.conditions().get(ConditionType.HEALTHY));
  }

  @Test
  void writesHealthyStatusImmediatelyAndOnlyOnce() {
    assertThat(poll()).isEmpty();
    assertThat(healthCondition().value().status()).hasToString("True");
    assertThat(healthCondition().generation()).isEqualTo(7);
    for (int hour = 0; hour < 10; hour++) {
      advance(Duration.ofHours(1));
      poll();
    }
    assertThat(written).isOne();
    assertThat(nextCheck).isEqualTo(Instant.MAX);
  }

  @Test
  void ignoresBriefTunnelFailure() {
    poll();
    fabric.report("node1", "node2");
    poll();
    assertThat(nextCheck).isEqualTo(now.plusSeconds(20));
    advance(Duration.ofSeconds(10));
    fabric.report("node1");
    poll();
    fabric.report("node1", "node2");
    advance(Duration.ofSeconds(10));
    poll();
    assertThat(written).isOne();

    advance(Duration.ofSeconds(20));
    assertThat(poll()).extracting(StoredCondition::since).containsExactly(now);
    assertThat(healthCondition().value().status()).hasToString("False");
  }

  /** A cloud node cannot poll other nodes while it starts, although they may all be healthy. */
  @Test
  void writesUnknownAfterNodeIsUnresponsiveForTwoMinutes() {
    poll();
    fabric.makeUnresponsive("node1");
    poll();
    advance(Duration.ofSeconds(119));
    poll();
    assertThat(healthCondition().value().status()).hasToString("True");
    advance(Duration.ofSeconds(1));
    poll();
    assertThat(healthCondition().value().status()).hasToString("Unknown");
  }

  @Test
  void rateLimitsWritesOfFlappingStatus() {
    for (int i = 0; i < 3600; i++) {
      fabric.report("node1", i / 30 % 2 == 0 ? new String[0] : new String[] {"node2"});
      poll();
      advance(Duration.ofSeconds(1));
    }
    assertThat(written).isBetween(8, 17);
  }

  @Test
  void writesRejectionImmediatelyAndStaysHealthy() {
    poll();
    fabric.declareMembers(
        "beijing.connector", "beijing.node1", "beijing.node2", "beijing.node3", "beijing.node9");
    line = fabric.object(LINE, line.status());
    assertThat(poll())
        .singleElement()
        .extracting(condition -> condition.value().message())
        .asString()
        .contains("Node node9 does not exist");
    assertThat(healthCondition().value().status()).hasToString("True");
  }

  @Test
  void doesNotBackOffForRepeatedRejections() {
    for (int i = 0; i < 10; i++) {
      var rejecting =
          new KubeStatusConditionCalculator(
              fabric
                  .desired()
                  .withRejections(
                      List.of(Problem.error("it is wrong", "confirm " + i).withSubject(LINE))),
              Set.of(LINE),
              null,
              RolloutReport.NONE);
      var changes = debouncer.dueChanges(List.of(line), rejecting::of, now, now).changes();

      assertThat(changes).hasSize(1);
      debouncer.recordWritten(changes.getFirst(), now);
      line = changes.getFirst().next();
      advance(Duration.ofSeconds(10));
    }
  }

  @Test
  void replacesNotJoinedPromptlyAsHostsJoinOneByOne() {
    var nodes = List.of("node1", "node2", "node3");
    nodes.forEach(node -> fabric.nodes().mark(node, HealthModelInputs.Trait.NOT_JOINED));
    poll();
    advance(Duration.ofSeconds(20));
    for (var node : nodes) {
      poll();
      assertThat(healthCondition().value().message())
          .startsWith("node %s has not joined".formatted(node));
      fabric.nodes().add(node, node, HealthModelInputs.Trait.EDGE, "node0");
      fabric.makeUnresponsive(node);
      advance(Duration.ofSeconds(10));
    }
    poll();
    assertThat(healthCondition().value().reason()).isEqualTo("NodeUnresponsive");
    nodes.forEach(node -> fabric.report(node));
    poll();
    assertThat(healthCondition().value().status()).hasToString("True");
  }

  /** Helm waits for the observed generation, which must not wait for a change of health. */
  @Test
  void observesNewGenerationWhileAChangeOfHealthIsDelayed() {
    poll();
    fabric.report("node1", "node2");
    line =
        new ObservedKubeObject(
            line.kind(), line.name(), line.uid(), 8, line.declared(), false, line.conditions());

    var changes = debouncer.dueChanges(List.of(line), fabric.calculator()::of, now, now).changes();

    assertThat(changes.getFirst().next().status())
        .containsEntry("observedGeneration", 8L)
        .containsEntry("healthy", "True");
  }

  @ParameterizedTest
  @CsvSource({"true, NodesOffline", "false, NodesDisconnected"})
  void givesKubernetesTimeToNoticeAnOfflineSite(boolean noticed, String reason) {
    var object = fabric.object("fabrics/beijing", Map.of());
    var reasons = new ArrayList<String>();
    for (int second = 0; second < 180; second++) {
      if (second == 1) {
        fabric.nodes().switchOff("node3");
      }
      if (second == 60 && noticed) {
        fabric.nodes().mark("node3", HealthModelInputs.Trait.KUBELET_UNREACHABLE);
      }
      for (var change :
          debouncer.dueChanges(List.of(object), fabric.calculator()::of, now, now).changes()) {
        object = change.next();
        reasons.add(
            Objects.requireNonNull(object.conditions().get(ConditionType.HEALTHY))
                .value()
                .reason());
      }
      advance(Duration.ofSeconds(1));
    }
    assertThat(reasons).containsExactly("TunnelsHealthy", reason);
  }
}
