// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.explain.NodeConfigDigest;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import io.selvedge.node.status.OfflineEdges;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the health of a fabric with the connector node0, and the edges node1 and node2. */
class OfflineSitesTest {
  private static final Instant SINCE = Instant.parse("2026-11-22T12:00:00Z");

  private static FabricHealth health(OfflineEdges recorded, String... offline) {
    var status = new StatusRegistry();
    status.setOfflineEdges(() -> recorded);
    var results = new ArrayList<NodeCheckResult>();
    for (var node : List.of("node0", "node1", "node2")) {
      results.add(
          NodeCheckResult.reported(
              node, List.of(offline).contains(node) ? "offline" : "healthy", null));
    }
    return FabricHealth.of(status, new SmallFabric("127.87.0.0/16", 2).view(), results, List.of());
  }

  @Test
  void acceptsSpareThatHasNeverConnected() {
    var fabric = new SmallFabric("127.87.0.0/16", 2);
    fabric.makeSpare(2);
    var results =
        List.of(
            NodeCheckResult.reported("node0", "healthy", null),
            NodeCheckResult.reported("node1", "healthy", null),
            NodeCheckResult.withoutResponse("node2", "did not respond"));

    var health = FabricHealth.of(new StatusRegistry(), fabric.view(), results, List.of());

    assertThat(health.allProblems()).isEmpty();
    assertThat(health.firstError()).isEmpty();
    assertThat(health.nodes())
        .filteredOn(NodeCheckResult::isIdleSpare)
        .map(NodeCheckResult::node)
        .containsExactly("node2");
  }

  @Test
  void passesOnTheNeighborOfASpareThatIsSwitchedOff() {
    var fabric = new SmallFabric("127.87.0.0/16", 2);
    fabric.makeSpare(2);
    var state = new StatusRegistry.ViewAndPlan(fabric.view(), fabric.plan(1));
    var tunnels = new TreeMap<String, PeerHealth>();
    tunnels.put("node0", new PeerHealth("node0", PathHealth.HEALTHY, 0, null, PathQuality.UNKNOWN));
    tunnels.put(
        "node2",
        new PeerHealth(
            "node2", PathHealth.DOWN, 0, PeerHealth.Fault.IDLE_SPARE, PathQuality.UNKNOWN));
    var status = new StatusRegistry();
    status.publish(state);
    status.publish(new StatusRegistry.LastReconcileResult(state.plan(), true));
    status.publish(new StatusRegistry.TunnelHealthByPeer(PersistentSortedMap.copyOf(tunnels)));

    var result =
        NodeCheckResult.local(
            "node1", status, state, NodeConfigDigest.of(state.view(), SmallFabric.subject(1)));
    var health = FabricHealth.of(status, state.view(), List.of(result), List.of());

    assertThat(health.allProblems()).isEmpty();
    assertThat(health.firstError()).isEmpty();
  }

  @Test
  void reportsFaultOfRunningSpare() {
    var fabric = new SmallFabric("127.87.0.0/16", 2);
    fabric.makeSpare(2);
    var results = List.of(NodeCheckResult.reported("node2", "degraded", "the disk is full"));

    assertThat(
            FabricHealth.of(new StatusRegistry(), fabric.view(), results, List.of()).firstError())
        .contains("node2");
  }

  @Test
  void warnsOnceAboutRecordedOutage() {
    var health = health(new OfflineEdges(Map.of("node1", SINCE), Set.of()), "node1");

    assertThat(health.allProblems())
        .singleElement()
        .extracting(Problem::message)
        .asString()
        .contains("node1", "is offline since " + SINCE);
    assertThat(health.firstError()).isEmpty();
  }

  @Test
  void failsForNodeThatHasNeverConnected() {
    assertThat(health(OfflineEdges.NONE, "node1").firstError()).contains("is offline");
  }

  @Test
  void failsIfNoEdgeIsOnline() {
    var recorded = new OfflineEdges(Map.of("node1", SINCE, "node2", SINCE), Set.of());

    assertThat(health(recorded, "node1", "node2").firstError()).contains("is offline");
  }

  @Test
  void acceptsNodesThatAreExpectedToBeOffline() {
    var health = health(new OfflineEdges(Map.of(), Set.of("node1", "node2")), "node1", "node2");

    assertThat(health.firstError()).isEmpty();
    assertThat(health.allProblems())
        .isNotEmpty()
        .allMatch(each -> each.message().endsWith("as expected"));
  }
}
