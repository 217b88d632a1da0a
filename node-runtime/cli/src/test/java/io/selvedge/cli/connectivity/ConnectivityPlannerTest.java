// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ConnectivityPlannerTest {
  private static final Set<ConnectivityTestKind> ALL = EnumSet.allOf(ConnectivityTestKind.class);

  /** Builds the status and the objects of a cluster, as the command reads them. */
  static final class Fixture {
    private final ObjectNode status = KubeApiClient.JSON.createObjectNode();
    private final ObjectNode fabric;
    private final List<ObjectNode> nodes = new ArrayList<>();

    Fixture(String name) {
      fabric = KubeObjects.create("selvedge.io/v1alpha1", "Fabric", name);
      node("cloud1", "", "cloud", "connector");
    }

    Fixture node(String name, String site, String... roles) {
      var node = status.withArray("nodes").addObject().put("name", name).put("site", site);
      node.putObject("health").put("state", "healthy");
      List.of(roles).forEach(node.putArray("roles")::add);
      var object = KubeObjects.create("v1", "Node", name);
      object.withArray("/status/conditions").addObject().put("type", "Ready").put("status", "True");
      nodes.add(object);
      return this;
    }

    Fixture edge(String name, String site) {
      return node(name, site, "edge").tunnel("cloud1", name, "established");
    }

    Fixture tunnel(String low, String high, String state) {
      status.withArray("tunnels").addObject().put("low", low).put("high", high).put("state", state);
      return this;
    }

    Fixture community(String name, String... members) {
      var community = status.withArray("communities").addObject().put("name", name);
      List.of(members).forEach(community.putArray("members")::add);
      return this;
    }

    Fixture peer(String name, String state) {
      status
          .withArray("clusters")
          .addObject()
          .put("name", name)
          .put("membership", "joined")
          .put("state", state);
      return this;
    }

    ConnectivityTestInputs facts(boolean remote) {
      return ConnectivityTestInputs.of(status, fabric, nodes, Map.of(), null, remote);
    }

    ConnectivityTestPlan plan(String... named) {
      return ConnectivityPlanner.plan(facts(false), null, ALL, new TreeSet<>(List.of(named)));
    }
  }

  static Fixture everyKind() {
    var cluster =
        new Fixture("beijing")
            .node("cloud2", "", "agent")
            .edge("e1", "a")
            .edge("e2", "a")
            .edge("e3", "b")
            .edge("e4", "c")
            .community("line", "e1", "e2", "e3", "e4")
            .tunnel("e1", "e2", "established")
            .tunnel("e2", "e3", "established")
            .tunnel("e3", "e4", "relayed")
            .edge("isolated", "d");
    cluster
        .nodes
        .getLast()
        .withObject("/metadata/labels")
        .put("selvedge.node-restriction.kubernetes.io/cloud-access", "false");
    cluster.status.withObject("/nodes/5").put("tcpFallback", true);
    return cluster;
  }

  @Test
  void coversEachKindOfPathInBothDirections() {
    var plan = everyKind().plan();

    assertThat(describe(plan))
        .containsExactly(
            "same-edge e1 e1",
            "same-cloud-node cloud1 cloud1",
            "cloud-cloud cloud1 cloud2",
            "cloud-cloud cloud2 cloud1",
            "connector-edge cloud1 e1",
            "connector-edge e1 cloud1",
            "agent-edge cloud2 e1",
            "agent-edge e1 cloud2",
            "tcp-fallback cloud1 e4",
            "tcp-fallback e4 cloud1",
            "lan e1 e2",
            "lan e2 e1",
            "direct e2 e3",
            "direct e3 e2",
            "relayed e3 e4",
            "relayed e4 e3",
            "no-community e1 isolated",
            "no-community isolated e1",
            "isolated-edge cloud1 isolated",
            "isolated-edge isolated cloud1");
  }

  @Test
  void reportsAbsentKindsAsSkipped() {
    var plan = new Fixture("beijing").edge("e1", "").plan();

    assertThat(plan.known()).allMatch(result -> result.outcome() == Outcome.SKIPPED);
    assertThat(plan.known().stream().map(ConnectivityCheckResult::path).distinct())
        .hasSize(PodToPodPathKind.values().length - 3)
        .doesNotContain(
            PodToPodPathKind.SAME_EDGE,
            PodToPodPathKind.SAME_CLOUD_NODE,
            PodToPodPathKind.CONNECTOR_EDGE);
  }

  @Test
  void testsBrokenAndMissingTunnelsInsteadOfAvoidingThem() {
    var twoEdges = new Fixture("beijing").edge("e1", "").edge("e2", "").community("c", "e1", "e2");
    assertThat(describe(twoEdges.plan())).contains("unhealthy-tunnel e1 e2");
    assertThat(describe(twoEdges.tunnel("e1", "e2", "lost").plan()))
        .contains("unhealthy-tunnel e1 e2");
    assertThat(describe(everyKind().node("e9", "", "edge").tunnel("cloud1", "e9", "down").plan()))
        .contains("unhealthy-tunnel e9 cloud1");
  }

  @Test
  void selectsFewNodesOfALargeCluster() {
    var cluster = new Fixture("beijing");
    for (int i = 0; i < 10_000; i += 2) {
      cluster
          .edge("e" + i, "")
          .edge("e" + (i + 1), "")
          .community("c" + i, "e" + i, "e" + (i + 1))
          .tunnel("e" + i, "e" + (i + 1), i % 4 == 0 ? "relayed" : "established");
    }

    assertThat(cluster.plan().hosts()).hasSizeBetween(5, 6);
  }

  @Test
  void testsEachNamedNodeAndNoOthers() {
    var plan = everyKind().edge("e5", "").edge("e6", "").plan("cloud1", "e1", "e5", "e6");

    assertThat(plan.hosts())
        .extracting(TestNode::name)
        .containsExactlyInAnyOrder("cloud1", "e1", "e5", "e6");
    assertThat(describe(plan)).contains("connector-edge e5 cloud1", "connector-edge cloud1 e6");
    assertThatThrownBy(() -> everyKind().plan("typo")).hasMessageContaining("no node typo");
  }

  @Test
  void excludesNodesThatAreNotReadyOrDoNotRunSelvedge() {
    var cluster = new Fixture("beijing").node("master", "", "agent").edge("e1", "");
    cluster.status.withObject("/nodes/1").putNull("health");
    cluster.nodes.getLast().remove("status");

    assertThat(describe(cluster.plan())).containsExactly("same-cloud-node cloud1 cloud1");
    assertThatThrownBy(() -> cluster.plan("e1")).hasMessageContaining("not Ready");
  }

  @Test
  void skipsPoliciesWhereNothingEnforcesThem() {
    var cluster = everyKind();
    cluster.fabric.withObject("spec").put("cloudCNI", "flannel");
    assertThat(cluster.plan().paths())
        .filteredOn(path -> !path.kind().isForbidden())
        .allMatch(path -> path.tests().contains(ConnectivityTestKind.POLICY) == path.to().isEdge());
    assertThat(cluster.plan().known()).anyMatch(result -> result.message().contains("Flannel"));

    cluster
        .fabric
        .withObject("spec")
        .put("cloudCNI", "calico")
        .putObject("networkPolicy")
        .put("enabled", false);
    assertThat(cluster.plan().paths())
        .filteredOn(path -> !path.kind().isForbidden())
        .allMatch(path -> path.tests().contains(ConnectivityTestKind.POLICY) != path.to().isEdge());
  }

  @Test
  void pairsClustersByTheirSharedCommunity() {
    var host =
        new Fixture("beijing").peer("shanghai", "direct").edge("e1", "").community("shared", "e1");
    var member =
        new Fixture("shanghai")
            .edge("e1", "")
            .edge("e2", "")
            .community("shared", "e1")
            .community("beijing/shared", "e2");

    assertThat(
            describe(
                ConnectivityPlanner.plan(host.facts(false), member.facts(true), ALL, Set.of())))
        .contains("cross-cluster e1 shanghai.e2", "cross-cluster shanghai.e2 e1")
        .anyMatch(path -> path.startsWith("cross-cluster-no-community"));
    assertThatThrownBy(
            () -> ConnectivityPlanner.plan(host.facts(false), host.facts(true), ALL, Set.of()))
        .hasMessageContaining("not another cluster");
  }

  @Test
  void reportsTheConnectorsPathWithoutASecondContext() {
    var plan =
        new Fixture("beijing").peer("a", "direct").peer("b", "down").peer("c", "unused").plan();

    assertThat(plan.known())
        .filteredOn(result -> result.to().endsWith(".connector"))
        .extracting(ConnectivityCheckResult::outcome)
        .containsExactly(Outcome.PASSED, Outcome.FAILED, Outcome.SKIPPED);
  }

  @Test
  void failsIfThereAreEdgesButNoneCanRunPods() {
    var cluster = new Fixture("beijing").node("worker", "", "cloud");
    cluster.nodes.getLast().remove("status");
    assertThat(cluster.plan().known()).noneMatch(each -> each.outcome() == Outcome.FAILED);

    cluster.edge("e1", "").nodes.getLast().remove("status");
    assertThat(cluster.plan().known())
        .filteredOn(each -> each.outcome() == Outcome.FAILED)
        .isNotEmpty()
        .allMatch(each -> each.message().endsWith("e1 cannot, because its Node is not Ready"));

    assertThat(cluster.edge("e2", "").plan().known())
        .noneMatch(each -> each.outcome() == Outcome.FAILED);
  }

  @Test
  void plansOnlyTheSelectedTests() {
    var plan =
        ConnectivityPlanner.plan(
            everyKind().facts(false),
            null,
            ConnectivityTestKind.parse(List.of("isolation")),
            Set.of());

    assertThat(plan.preview())
        .isNotEmpty()
        .allMatch(result -> result.test() == ConnectivityTestKind.ISOLATION);
    assertThatThrownBy(() -> ConnectivityTestKind.parse(List.of("pods")))
        .hasMessageContaining("unknown test 'pods'");
  }

  private static List<String> describe(ConnectivityTestPlan plan) {
    return plan.paths().stream()
        .map(path -> "%s %s %s".formatted(path.kind(), path.from().label(), path.to().label()))
        .toList();
  }
}
