// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.status.RolloutReport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests computing the status conditions of Kubernetes objects from the reports of nodes. */
class KubeStatusConditionCalculatorTest {
  private static final String FABRIC = "fabrics/beijing";
  private static final String LINE = "communities/line-1";

  private final FakeReportingFabric fabric = new FakeReportingFabric();

  @Test
  void spareThatIsSwitchedOffIsNoFault() {
    fabric.declareMembers("beijing.node1", "beijing.node2", "beijing.node3");
    fabric.setPropagatedMembers("node1", "node2", "node3");
    fabric.nodes().mark("node3", HealthModelInputs.Trait.SPARE).switchOff("node3");

    for (var object : List.of(FABRIC, LINE)) {
      assertThat(fabric.healthCondition(object).reason()).isEqualTo("NodesOffline");
      assertThat(fabric.healthCondition(object).status()).isEqualTo(Status.TRUE);
    }
  }

  @Test
  void isHealthyWhenAllNodesReportHealthyTunnels() {
    assertThat(fabric.healthCondition(LINE).status()).isEqualTo(Status.TRUE);
    assertThat(fabric.healthCondition(LINE).tunnels()).isEqualTo(new TunnelCount(6, 6));
    assertThat(fabric.healthCondition("fabrics/beijing").status()).isEqualTo(Status.TRUE);
    assertThat(fabric.conditions("nodes/node1")).containsOnlyKeys(ConditionType.HEALTHY);
  }

  @Test
  void tunnelIsUnhealthyWhenOneEndReportsItDown() {
    fabric.report("node1", "node2");
    assertThat(fabric.healthCondition(LINE).tunnels()).isEqualTo(new TunnelCount(6, 5));
    assertThat(fabric.healthCondition(LINE).message()).contains("between node1 and node2 is down");
    fabric.blame("node1", "route", "pod traffic fails");
    assertThat(fabric.healthCondition("nodes/node1").status()).isEqualTo(Status.FALSE);
    assertThat(fabric.healthCondition("nodes/node3").status()).isEqualTo(Status.TRUE);
  }

  @Test
  void isUnknownWhenNodeIsUnresponsive() {
    fabric.makeUnresponsive("node3");
    assertThat(fabric.healthCondition(LINE).status()).isEqualTo(Status.UNKNOWN);
    assertThat(fabric.healthCondition(LINE).tunnels()).isEqualTo(new TunnelCount(6, 3));
    assertThat(fabric.healthCondition("nodes/node3").status()).isEqualTo(Status.UNKNOWN);
    assertThat(fabric.healthCondition("fabrics/beijing").status()).isEqualTo(Status.UNKNOWN);
  }

  /**
   * A host that is powered off affects the status of its own Node, but not of the Nodes that had
   * tunnels to it.
   */
  @Test
  void offlineNodeDoesNotMakeItsPeersUnhealthy() {
    fabric.makeUnresponsive("node3");
    fabric.report("node0", "node3");
    fabric.report("node1", "node3");
    fabric.report("node2", "node3");

    assertThat(fabric.healthCondition("nodes/node1").status()).isEqualTo(Status.TRUE);
    assertThat(fabric.healthCondition(LINE).status()).isEqualTo(Status.FALSE);
    assertThat(fabric.healthCondition(LINE).message())
        .startsWith("node node3 is offline")
        .doesNotContain("node1");
  }

  @Test
  void namesBrokenNodeAndItsCauseButNotItsPeers() {
    List.of("node0", "node1", "node2").forEach(node -> fabric.report(node, "node3"));
    fabric.report("node3", "node0", "node1", "node2");
    fabric.blame("node3", "firewall", "FORWARD drops packets");
    for (var object : List.of(LINE, "fabrics/beijing")) {
      assertThat(fabric.healthCondition(object).message())
          .isEqualTo("node3: FORWARD drops packets; run 'selvedge doctor' for details");
    }
    assertThat(fabric.healthCondition("nodes/node3").reason()).isEqualTo("TunnelsDegraded");
    assertThat(fabric.healthCondition("nodes/node0").status()).isEqualTo(Status.TRUE);
  }

  @Test
  void faultOfNodeAffectsNodeAndFabricButNotCommunity() {
    fabric.blame("node2", "fault", "dns: port 53 is in use");
    assertThat(fabric.healthCondition("nodes/node2").reason()).isEqualTo("NodeFault");
    assertThat(fabric.healthCondition("fabrics/beijing").message()).startsWith("node2: dns:");
    assertThat(fabric.healthCondition(LINE).status()).isEqualTo(Status.TRUE);
  }

  @Test
  void isNotHealthyUntilChangeReachesAllNodes() {
    fabric.setPropagatedMembers("node0", "node1", "node2");
    assertThat(fabric.healthCondition(LINE).status()).isEqualTo(Status.UNKNOWN);
    fabric.nodes().mark("node3", HealthModelInputs.Trait.NOT_JOINED);
    assertThat(fabric.healthCondition(LINE).reason()).isEqualTo("NotJoined");
    assertThat(fabric.healthCondition("nodes/node3").reason()).isEqualTo("NotJoined");
    fabric.declareMembers("beijing.node1");
    assertThat(fabric.healthCondition(LINE).reason()).isEqualTo("NoTunnels");
  }

  @Test
  void isUnknownWhenNodesCannotBePolled() {
    var withoutPoll =
        new KubeStatusConditionCalculator(fabric.desired(), Set.of(), null, RolloutReport.NONE);
    assertThat(withoutPoll.of(fabric.object(LINE, Map.of())).get(ConditionType.HEALTHY))
        .extracting(condition -> Objects.requireNonNull(condition).status())
        .isEqualTo(Status.UNKNOWN);
  }

  @Test
  void reportsConflictOnlyOnRejectedObject() {
    fabric.add(
        "nodes/node4",
        """
        apiVersion: v1
        kind: Node
        metadata: { name: node4, labels: { node-role.kubernetes.io/edge: "" } }
        spec: { podCIDRs: [10.244.1.0/24] }
        """);
    var rejected =
        Objects.requireNonNull(fabric.conditions("nodes/node4").get(ConditionType.ACCEPTED));
    assertThat(rejected.status()).isEqualTo(Status.FALSE);
    assertThat(rejected.message())
        .startsWith("spec.podCIDRs[0]: 10.244.1.0/24 overlaps 10.244.1.0/24 of Node node1");
    assertThat(fabric.conditions("nodes/node1")).doesNotContainKey(ConditionType.ACCEPTED);
    assertThat(fabric.conditions("fabrics/beijing").get(ConditionType.ACCEPTED))
        .hasFieldOrPropertyWithValue("status", Status.TRUE);
  }

  @Test
  void skipsObjectThatChangedSinceCalculation() {
    var before = fabric.calculator();
    fabric.declareMembers("beijing.node1", "beijing.node2");
    assertThat(before.of(fabric.object(LINE, Map.of()))).isEmpty();
  }

  @Test
  void fabricIsReadyButNotHealthyUntilTheReachableEdgesHaveJoined() {
    fabric.nodes().mark("node2", HealthModelInputs.Trait.NOT_JOINED);
    fabric.nodes().mark("node3", HealthModelInputs.Trait.NOT_JOINED);
    fabric.nodes().mark("node3", HealthModelInputs.Trait.KUBELET_UNREACHABLE);

    assertThat(fabric.conditions(FABRIC).get(ConditionType.READY))
        .isEqualTo(AcceptedConditionBuilder.ACCEPTED);
    assertThat(fabric.healthCondition(FABRIC).status()).isEqualTo(Status.FALSE);
    assertThat(fabric.healthCondition(FABRIC).message()).startsWith("node node2 has not joined;");
    fabric.nodes().add("node2", "node2", HealthModelInputs.Trait.EDGE, "node0");
    assertThat(fabric.healthCondition(FABRIC))
        .isEqualTo(
            new StatusCondition(
                Status.TRUE, "NodesOffline", "all reachable nodes are healthy; offline: node3"));
  }

  @Test
  void edgeWithoutTunnelIsAFaultOnlyWhileKubernetesReachesIt() {
    fabric.makeUnresponsive("node3");
    List.of("node0", "node1", "node2").forEach(node -> fabric.report(node, "node3"));
    assertThat(fabric.healthCondition(FABRIC).status()).isEqualTo(Status.FALSE);

    fabric.nodes().mark("node3", HealthModelInputs.Trait.KUBELET_UNREACHABLE);
    assertThat(fabric.healthCondition(FABRIC).status()).isEqualTo(Status.TRUE);

    fabric.report("node1", "node2", "node3");
    assertThat(fabric.healthCondition(FABRIC).status()).isEqualTo(Status.FALSE);
    for (var object : List.of(FABRIC, LINE)) {
      assertThat(fabric.conditions(object))
          .containsEntry(ConditionType.READY, AcceptedConditionBuilder.ACCEPTED)
          .doesNotContainKey(ConditionType.STALLED);
    }
  }

  @Test
  void stallsOnlyTheObjectWhoseSpecIsRejected() {
    fabric.declareMembers("beijing.node1", "beijing.node2", "beijing.nod3");

    assertThat(fabric.conditions(LINE).get(ConditionType.READY))
        .hasFieldOrPropertyWithValue("status", Status.FALSE);
    assertThat(fabric.conditions(LINE).get(ConditionType.STALLED))
        .hasFieldOrPropertyWithValue("status", Status.TRUE)
        .asString()
        .contains("nod3");
    assertThat(fabric.conditions(FABRIC)).doesNotContainKey(ConditionType.STALLED);
  }

  @ParameterizedTest
  @CsvSource({
    "'', true",
    "fabrics/beijing, true",
    "nodes/deleted, false",
    "networkpolicies, false"
  })
  void stallsFabricOnlyForItsOwnRejections(String subject, boolean stalled) {
    var desired =
        fabric.desired().withRejections(List.of(Problem.error("it is wrong").withSubject(subject)));

    var conditions =
        new KubeStatusConditionCalculator(desired, Set.of(FABRIC), null, RolloutReport.NONE)
            .of(fabric.object(FABRIC, Map.of()));

    assertThat(conditions.get(ConditionType.ACCEPTED))
        .hasFieldOrPropertyWithValue("status", Status.FALSE);
    assertThat(conditions.containsKey(ConditionType.STALLED)).isEqualTo(stalled);
  }

  @Test
  void splitCommunitySumsItsPartsAndWarnsAboutEachChangeByAnUnprotectedLabel() {
    var community =
        "{ apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: line-1 }, spec: {"
            + " splitBy: %s } }";
    fabric.add(LINE, community.formatted("shop"));
    assertThat(fabric.healthCondition(LINE).reason()).isEqualTo("NoTunnels");
    assertThat(fabric.healthCondition(LINE).status())
        .as("no edge is selected")
        .isEqualTo(Status.FALSE);

    label(1, "a");
    label(3, "b");
    assertThat(fabric.healthCondition(LINE).status())
        .as("one edge per shop")
        .isEqualTo(Status.TRUE);

    label(2, "a");
    fabric.report("node1", "node2");
    assertThat(fabric.healthCondition(LINE).tunnels()).isEqualTo(new TunnelCount(1, 0));
    assertThat(fabric.healthCondition(LINE).message()).contains("between node1 and node2 is down");
    var warning =
        Objects.requireNonNull(fabric.conditions(LINE).get(ConditionType.LABELS_PROTECTED));
    assertThat(warning.message()).contains("its own label shop", "3 members");

    label(2, "b");
    assertThat(fabric.conditions(LINE).get(ConditionType.LABELS_PROTECTED))
        .isNotNull()
        .isNotEqualTo(warning);
    fabric.add(LINE, community.formatted("selvedge.io/site"));
    assertThat(fabric.conditions(LINE)).doesNotContainKey(ConditionType.LABELS_PROTECTED);
  }

  private void label(int node, String shop) {
    fabric.add(
        "nodes/node" + node,
        SampleManifests.node(node).replace("labels: { ", "labels: { shop: %s, ".formatted(shop)));
  }

  @Test
  void labelThatNoSelectorUsesNeedsNoNewStatus() {
    fabric.add(
        LINE,
        "{ apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: line-1 }, spec: {"
            + " nodeSelector: { matchLabels: { shop: a } } } }");
    label(1, "b");
    var before = fabric.desired();
    label(1, "c");
    assertThat(fabric.desired().isEquivalentTo(before)).isTrue();
    label(1, "a");
    assertThat(fabric.desired().isEquivalentTo(before)).isFalse();
  }
}
