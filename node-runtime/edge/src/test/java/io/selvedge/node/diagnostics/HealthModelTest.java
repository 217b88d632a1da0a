// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.NodeObservation.TunnelState.DOWN;
import static io.selvedge.node.diagnostics.NodeObservation.TunnelState.HEALTHY;
import static io.selvedge.node.diagnostics.NodeObservation.TunnelState.MISSING;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeObservation.Source;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.status.RolloutReport.Stage;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.paths.CloneDetector;
import io.selvedge.paths.PathHealth;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a full mesh of the connector c, e1 and e2 at the site plant, and e3 at the site shop. */
class HealthModelTest {

  private static final Instant SINCE = Instant.parse("2026-11-22T12:00:00Z");
  private static final List<String> EDGES = List.of("e1", "e2", "e3");
  private static final Problem FIREWALL =
      Problem.error("table shopfw drops pod traffic", "run: nft insert").withCode("firewall");
  private static final Problem ISOLATED =
      Problem.error("no connector is reachable").withCode(LocalNodeHealth.ISOLATED);

  private final ObservedFabric fabric =
      new ObservedFabric()
          .add("c", "c", Trait.CONNECTOR)
          .add("e1", "plant", Trait.EDGE, "c")
          .add("e2", "plant", Trait.EDGE, "c", "e1")
          .add("e3", "shop", Trait.EDGE, "c", "e1", "e2");

  @Test
  void blamesCloneForAllSymptomsOfItsNode() {
    var clone = Problem.error("two hosts use the keys of e3").withCode(CloneDetector.CODE);
    fabric
        .problem("c", PathHealth.HEALTHY, clone.aboutNode("e3"))
        .tunnel("e3", "e1", TunnelState.DOWN);
    fabric.problem("e3", PathHealth.DEGRADED, ISOLATED);

    assertThat(onlyProblem().message()).isEqualTo(clone.message());
    assertThat(onlyProblem().subject()).isEqualTo("nodes/e3");
    assertThat(unhealthy()).containsExactly("e3 degraded");
  }

  @Test
  void ignoresCloneThatAnEdgeClaims() {
    var clone = Problem.error("two hosts use the keys of e3").withCode(CloneDetector.CODE);
    fabric.problem("e1", PathHealth.HEALTHY, clone.aboutNode("e3"));

    assertThat(fabric.health().problems()).isEmpty();
  }

  @Test
  void warnsBeforeConnectorAddressChangeStrandsOfflineSite() {
    fabric.switchOff("e3").recordOutage("e3", SINCE).declare(SINCE.minusSeconds(1), "192.0.2.1");
    assertThat(onlyProblem().fix()).contains("would strand");

    fabric.declare(SINCE.minusSeconds(1), "hub.example");
    assertThat(onlyProblem().fix()).doesNotContain("strand");

    fabric.declare(SINCE.plusSeconds(1), "192.0.2.1", "192.0.2.2");
    assertThat(fabric.health().problems())
        .anyMatch(each -> each.message().contains("have changed since e3 went offline"));
  }

  @Test
  void warnsBeforeRemovalOfTheOnlyConnectorThatAnEdgeReaches() {
    fabric.add("d", "d", Trait.CONNECTOR, "c", "e1", "e2", "e3").mark("c", Trait.DRAINING);
    assertThat(fabric.health().problems()).isEmpty();

    fabric.tunnel("e3", "d", TunnelState.MISSING);
    assertThat(fabric.health().problems())
        .anyMatch(each -> each.message().contains("would strand e3,"));
  }

  @Test
  void findsNoProblemInHealthyFabric() {
    assertThat(fabric.health().problems()).isEmpty();
    assertThat(fabric.health().state()).isEqualTo(NodeHealth.State.HEALTHY);
    assertThat(fabric.health().nodes()).allMatch(NodeHealth::passes);
  }

  @ParameterizedTest
  @EnumSource(NodeObservation.Source.class)
  void neverCallsCrashingAgentHealthy(NodeObservation.Source source) {
    fabric.source("e3", source).rollout(rollout(Stage.FINISHED, "e3"));

    assertThat(onlyProblem().message()).isEqualTo("e3: the agent has failed: exited with code 1");
    assertThat(unhealthy()).containsExactly("e3 degraded");
    assertThat(fabric.health().state()).isEqualTo(NodeHealth.State.DEGRADED);
  }

  @Test
  void doesNotCallCrashingAgentsOfflineAfterARecordedOutage() {
    EDGES.forEach(edge -> fabric.switchOff(edge).recordOutage(edge, SINCE));
    fabric.rollout(rollout(Stage.FINISHED, "e1", "e2", "e3"));

    assertThat(onlyProblem().code()).isEqualTo(FabricProblem.AGENT_FAILED);
    assertThat(unhealthy()).containsExactly("e1 down", "e2 down", "e3 down");
  }

  @Test
  void countsFailedNodesTheirFaultsAndTunnelsUnderTheStoppedRollout() {
    breakTunnels("e3");
    fabric
        .problem("e3", PathHealth.DOWN, FIREWALL)
        .source("e1", NodeObservation.Source.NO_RESPONSE);
    fabric.rollout(rollout(Stage.STOPPED, "e1", "e3"));

    assertThat(onlyProblem().toProblem())
        .hasToString(
            "the rollout of edge:2 has stopped: 1 of 4 (affects 3 tunnels);"
                + " repair the failed nodes, or run 'selvedge rollback' on the workstation");
    assertThat(onlyProblem().subject()).isEqualTo("rollouts/edge:2");
    assertThat(onlyProblem().details())
        .contains("e1: pod e1-x: exited with code 1", "e3: " + FIREWALL);
    assertThat(unhealthy()).containsExactly("e1 degraded", "e3 down");
  }

  @Test
  void keepsOfflineSiteAndItsLastVersionDuringARollout() {
    fabric.switchOff("e3").mark("e3", Trait.KUBELET_UNREACHABLE).recordVersion("e3", "0.1.0");
    fabric.rollout(rollout(Stage.STARTED, "e3"));

    assertThat(fabric.health().problems())
        .map(FabricProblem::message)
        .containsExactly("the rollout of edge:2 has started: 1 of 4", "site shop (e3) is offline");
    assertThat(fabric.health().state()).isEqualTo(NodeHealth.State.HEALTHY);
    assertThat(fabric.health().nodes().getLast().version()).isEqualTo("0.1.0");
  }

  private static RolloutReport rollout(Stage stage, String... failed) {
    var failures = new HashMap<String, String>();
    List.of(failed).forEach(node -> failures.put(node, "pod " + node + "-x: exited with code 1"));
    return new RolloutReport("uid", 2, "edge:2", stage, false, "1 of 4", failures);
  }

  @Test
  void countsFailedTunnelsUnderTheFirewallThatBreaksThem() {
    breakTunnels("e3");
    fabric.problem("e3", PathHealth.DOWN, FIREWALL);
    fabric.problem("e1", PathHealth.HEALTHY, symptom("e3", "no response"));

    assertThat(onlyProblem().toProblem())
        .hasToString("e3: table shopfw drops pod traffic (affects 3 tunnels); run: nft insert");
    assertThat(onlyProblem().details()).containsExactly("affected nodes: c, e1, e2");
    assertThat(unhealthy()).containsExactly("e3 down");
  }

  @Test
  void doesNotExplainFailedTunnelWithUnrelatedFault() {
    fabric.problem("e1", PathHealth.DEGRADED, Problem.error("it is wrong").withCode("clock"));
    fabric.tunnel("e1", "e2", DOWN);

    assertThat(fabric.health().problems())
        .map(FabricProblem::code)
        .containsExactly("clock", "tunnel");
  }

  @Test
  void blamesNodeThatAllPeersReportAlthoughItNoticesNothing() {
    fabric.peers("e3").forEach(peer -> fabric.end(peer, "e3", DOWN));

    assertThat(onlyProblem().message())
        .isEqualTo("the tunnels between e3 and c, e1, e2 fail; the cause is unknown");
    assertThat(unhealthy()).containsExactly("e3 down");
  }

  @Test
  void blamesNeitherEndOfOneUnexplainedTunnel() {
    fabric.tunnel("e1", "e2", DOWN);
    fabric.problem("e1", PathHealth.HEALTHY, symptom("e2", "no reply; the cause is unknown"));
    fabric.problem("e2", PathHealth.HEALTHY, symptom("e1", "large packets are lost"));

    assertThat(onlyProblem().toProblem())
        .hasToString(
            "the tunnel between e1 and e2 is down: large packets are lost;"
                + " run 'selvedge why-not e1 e2'");
    assertThat(unhealthy()).isEmpty();
    assertThat(fabric.health().state()).isEqualTo(NodeHealth.State.DEGRADED);
  }

  @Test
  void blamesBrokenConnectorAndNotItsIsolatedEdges() {
    EDGES.forEach(this::breakTunnels);
    EDGES.forEach(edge -> fabric.problem(edge, PathHealth.DOWN, ISOLATED));

    assertThat(onlyProblem().tunnels()).hasSize(6);
    assertThat(unhealthy()).containsExactly("c down");

    fabric.problem("c", PathHealth.DOWN, FIREWALL);

    assertThat(onlyProblem().code()).isEqualTo("firewall");
    assertThat(unhealthy()).containsExactly("c down");
  }

  @Test
  void doesNotBlameConnectorThatStillServesAnEdge() {
    for (var edge : List.of("e1", "e2")) {
      fabric.tunnel(edge, "c", DOWN).tunnel(edge, "e3", DOWN);
      fabric.problem(edge, PathHealth.DEGRADED, ISOLATED);
    }

    assertThat(onlyProblem().message()).isEqualTo("e1, e2: no connector is reachable");
    assertThat(unhealthy()).containsExactly("e1 degraded", "e2 degraded");
  }

  @Test
  void countsOfflineSitesUnderTheConnectorThatBlocksThem() {
    EDGES.forEach(fabric::switchOff);
    fabric.problem("c", PathHealth.DOWN, FIREWALL);

    assertThat(onlyProblem().affected()).isEqualTo(EDGES);
  }

  @Test
  void doesNotLetOneNodeBlameOthers() {
    fabric.end("e1", "c", DOWN).end("e1", "e2", DOWN);
    assertThat(unhealthy()).isEmpty();

    fabric.end("e1", "e3", DOWN);
    assertThat(unhealthy()).containsExactly("e1 down");
  }

  @Test
  void doesNotLetEdgeSpeakForNodeThatIsNotItsPeer() {
    fabric.add("e4", "van", Trait.EDGE, "c").switchOff("e4").end("e1", "e4", HEALTHY);

    assertThat(unhealthy()).containsExactly("e4 offline");
  }

  @Test
  void blamesCloudAgentThatReachesNoEdgeOnlyIfNoOtherProblemExplainsIt() {
    var noEdges = Problem.error("pods cannot reach edges").withCode(LocalNodeHealth.EDGES_FAULT);
    fabric
        .add("agent", "agent", Trait.KUBELET_REACHABLE, "c")
        .problem("agent", PathHealth.HEALTHY, noEdges);
    assertThat(unhealthy()).containsExactly("agent degraded");

    fabric.problem("c", PathHealth.DEGRADED, FIREWALL);
    assertThat(unhealthy()).containsExactly("c degraded");
    assertThat(onlyProblem().affected()).containsExactly("agent");
  }

  @Test
  void reportsOfflineSiteOnceAndWarnsOnlyAfterItIsRecorded() {
    fabric.switchOff("e1").switchOff("e2");
    assertThat(onlyProblem().isError()).isTrue();

    fabric.recordOutage("e1", SINCE).recordOutage("e2", SINCE);

    assertThat(onlyProblem().toProblem().message())
        .isEqualTo("site plant (e1, e2) is offline since " + SINCE);
    assertThat(fabric.health().firstError()).isEmpty();
    assertThat(fabric.health().nodesByName().get("e3")).matches(NodeHealth::passes);
    assertThat(fabric.health().sites())
        .contains(new FabricHealth.Site("plant", NodeHealth.State.OFFLINE, 0, List.of("e1", "e2")));
  }

  @Test
  void failsIfNoEdgeIsOnlineUnlessThatIsExpected() {
    EDGES.forEach(edge -> fabric.switchOff(edge).recordOutage(edge, SINCE));
    assertThat(onlyProblem().message())
        .isEqualTo("no site reaches a connector; the cause is unknown");

    EDGES.forEach(edge -> fabric.mark(edge, Trait.EXPECTED_OFFLINE));
    assertThat(fabric.health().firstError()).isEmpty();
    assertThat(fabric.health().problems())
        .hasSize(2)
        .allMatch(each -> each.message().endsWith("as expected"));
  }

  @Test
  void doesNotSuspectThePowerOfNodeThatKubernetesReaches() {
    fabric.switchOff("e3").recordOutage("e3", SINCE).mark("e3", Trait.KUBELET_REACHABLE);

    assertThat(onlyProblem().isError()).isTrue();
    assertThat(onlyProblem().fix()).doesNotContain("power");
  }

  @Test
  void doesNotCallEdgeOfflineThatAnyPathReaches() {
    fabric.add("c2", "c2", Trait.CONNECTOR, "c", "e1", "e2", "e3").tunnel("c", "e3", MISSING);
    fabric.source("e3", Source.RECORD);
    assertThat(unhealthy()).isEmpty();
    assertThat(onlyProblem().subject()).isEqualTo("tunnels/c:e3");

    fabric.end("c2", "e3", MISSING).source("e3", Source.NO_RESPONSE);
    assertThat(unhealthy()).containsExactly("e3 degraded");
    assertThat(onlyProblem().message()).contains("but reaches no connector");
  }

  @Test
  void doesNotCallEdgeOfflineBecauseItsConnectorMissedAQuery() {
    fabric.add("c2", "c2", Trait.CONNECTOR, "c").add("e4", "van", Trait.EDGE, "c", "c2");
    fabric.tunnel("c", "e4", MISSING).source("e4", Source.RECORD).source("c2", Source.NO_RESPONSE);

    assertThat(unhealthy()).containsExactly("c2 unknown", "e4 unknown");
  }

  @Test
  void distrustsTheLastReportOfAnEdgeWhoseOnlyConnectorHasStopped() {
    fabric.add("c2", "c2", Trait.CONNECTOR, "c").add("e4", "van", Trait.EDGE, "c2");
    fabric.source("e4", Source.RECORD).source("c2", Source.NO_RESPONSE).end("c", "c2", MISSING);

    assertThat(unhealthy()).containsExactly("c2 offline", "e4 unknown");
  }

  @Test
  void endsTheOutageOfAnEdgeThatReportsItsBrokenTunnels() {
    breakTunnels("e3");
    fabric.recordOutage("e3", SINCE).source("e3", Source.RECORD);

    assertThat(unhealthy()).containsExactly("e3 down");
  }

  @Test
  void continuesTheOutageOfAnEdgeWithAnOldFaultWhileTheConnectorRestarts() {
    fabric.problem("e3", PathHealth.DEGRADED, FIREWALL).source("e3", Source.RECORD);
    fabric.recordOutage("e3", SINCE);
    fabric.peers("e3").forEach(peer -> fabric.end(peer, "e3", NodeObservation.TunnelState.UNKNOWN));

    assertThat(unhealthy()).containsExactly("e3 offline");
  }

  @Test
  void countsFaultWithUnknownCauseUnderAnotherProblemOfItsNode() {
    fabric.problem("e3", PathHealth.DEGRADED, Problem.symptom("DNS fails").withCode("pod-dns"));
    assertThat(onlyProblem().code()).isEqualTo("pod-dns");

    breakTunnels("e3");
    assertThat(onlyProblem().details()).contains("e3: DNS fails; the cause is unknown");
  }

  @Test
  void mergesTheProblemsOfANodeThatOneActionRepairs() {
    fabric.problem("e1", PathHealth.DEGRADED, Problem.error("the disk is full", "free space"));
    fabric.problem("e1", PathHealth.DEGRADED, Problem.warning("a file is not saved", "free space"));

    assertThat(onlyProblem().details()).containsExactly("e1: a file is not saved");
  }

  @Test
  void toleratesForgedReply() {
    var forged =
        NodeObservation.recorded(
            PathHealth.DEGRADED,
            List.of(
                Problem.error("so").withCode("relayed").withSubject("x"),
                Problem.error("so").withCode("cluster")),
            Map.of("x", HEALTHY, "e1", DOWN));
    var observations = new HashMap<>(fabric.inputs().observations());
    observations.put("e1", forged.sanitized());

    var health =
        HealthModel.evaluate(
            HealthModelInputs.recorded(fabric.inputs().nodes(), observations, Map.of(), Map.of()));

    assertThat(health.problems()).map(FabricProblem::code).containsExactly("fault", "relayed");
  }

  @Test
  void reportsStoppedAgentWhoseTunnelsWork() {
    fabric.source("e3", Source.NO_RESPONSE);

    assertThat(onlyProblem().message()).isEqualTo("e3: the node is not responding");
    assertThat(fabric.health().state()).isEqualTo(NodeHealth.State.UNKNOWN);
  }

  @Test
  void ignoresLastReportsOfNodesThatWereSwitchedOff() {
    fabric.problem("e1", PathHealth.DOWN, FIREWALL).end("e1", "c", DOWN);
    for (var edge : List.of("e1", "e2")) {
      fabric.end("c", edge, MISSING).end("e3", edge, MISSING);
    }
    Stream.of("c", "e1", "e2", "e3").forEach(node -> fabric.source(node, Source.RECORD));

    assertThat(onlyProblem().message()).isEqualTo("site plant (e1, e2) is offline");
  }

  @Test
  void blamesStoppedConnectorForThePastIsolationOfItsEdges() {
    fabric.source("c", Source.RECORD);
    EDGES.forEach(edge ->
        fabric
            .source(edge, Source.RECORD)
            .end(edge, "c", MISSING)
            .problem(edge, PathHealth.DEGRADED, ISOLATED));

    assertThat(onlyProblem().message()).isEqualTo("node c is offline");
    assertThat(unhealthy()).containsExactly("c offline");
  }

  @Test
  void acceptsSpareOnlyWhileItIsSwitchedOff() {
    fabric
        .mark("e3", Trait.SPARE)
        .problem("e3", PathHealth.DEGRADED, Problem.error("disk is full"));
    assertThat(fabric.health().firstError()).contains("e3: disk is full");

    fabric.switchOff("e3");
    assertThat(fabric.health().problems()).isEmpty();
    assertThat(fabric.health().nodes()).filteredOn(NodeHealth::isIdleSpare).hasSize(1);
  }

  @Test
  void countsNodeThatHasNeverJoinedAsOffline() {
    var invite = Problem.error("node e3 has no keys", "invite it").withCode("not-joined");
    fabric.mark("e3", Trait.NOT_JOINED).reject(invite.aboutNode("e3"));
    assertThat(fabric.health().allProblems())
        .map(Problem::toString)
        .containsExactly(invite.toString());

    fabric.mark("e3", Trait.KUBELET_UNREACHABLE);
    assertThat(fabric.health().allProblems())
        .map(Problem::message)
        .containsExactly("site shop (e3) is offline");
    assertThat(fabric.health().firstError()).isEmpty();
    assertThat(unhealthy()).containsExactly("e3 offline");
  }

  @Test
  void reportsTheSameProblemOfManyNodesOnce() {
    EDGES.forEach(edge -> fabric.problem(edge, PathHealth.HEALTHY, Problem.warning("dns is slow")));

    assertThat(onlyProblem().message()).isEqualTo("e1, e2, e3: dns is slow");
  }

  @Test
  void reportsRelayedTunnelsOfOneNodeOnce() {
    for (var edge : List.of("e1", "e2")) {
      var relayed = Problem.error("no response", "allow UDP 500").withCode("relayed");
      fabric.problem(edge, PathHealth.HEALTHY, relayed.aboutNode("e3"));
    }

    assertThat(onlyProblem().message())
        .isEqualTo("traffic between e3 and e1, e2 falls back to the relay");
    assertThat(onlyProblem().isError()).isFalse();
  }

  @Test
  void keepsFailedTunnelsWhenShorteningAReply() {
    IntStream.range(0, 3_000).forEach(edge -> fabric.add("edge" + edge, "s", Trait.EDGE, "c"));
    var recorded = Objects.requireNonNull(fabric.inputs().observations().get("c"));
    var whole =
        Objects.requireNonNull(fabric.end("c", "edge7", DOWN).inputs().observations().get("c"));

    assertThat(Json.write(whole.shortened()))
        .hasSizeLessThan(32_000)
        .contains("\"edge7\":\"down\"");
    assertThat(whole.shortened().completedWith(recorded)).isEqualTo(whole);
  }

  private void breakTunnels(String node) {
    fabric.peers(node).forEach(peer -> fabric.tunnel(node, peer, DOWN));
  }

  private static Problem symptom(String peer, String message) {
    return Problem.error(message).withCode(NodeObservation.TUNNEL).aboutNode(peer);
  }

  private FabricProblem onlyProblem() {
    assertThat(fabric.health().problems()).hasSize(1);
    return fabric.health().problems().getFirst();
  }

  private List<String> unhealthy() {
    return fabric.health().nodes().stream()
        .filter(node -> node.state() != NodeHealth.State.HEALTHY)
        .map(node -> node.node() + " " + node.state())
        .toList();
  }
}
