// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Problem;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.testing.NodeCheckResults;
import io.selvedge.paths.PathHealth;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests attributing failed tunnels in a full mesh of the connector c and the edges e1 to e3. */
class FaultyNodeFinderTest {
  private final Map<String, NodeCheckResult> results = new TreeMap<>();

  FaultyNodeFinderTest() {
    List.of("c", "e1", "e2", "e3").forEach(node -> report(node, "none"));
  }

  @Test
  void blamesOnlyNodeThatFoundCauseOnItsHost() {
    report("e3", "blocked", "c", "e1", "e2");
    List.of("c", "e1", "e2").forEach(node -> report(node, "none", "e3"));
    assertThat(unhealthy()).containsExactly("e3");
  }

  @Test
  void blamesOnlyOfflineNode() {
    results.put("e3", NodeCheckResult.withoutResponse("e3", "timeout"));
    List.of("c", "e1", "e2").forEach(node -> report(node, "none", "e3"));
    assertThat(unhealthy()).containsExactly("e3");
  }

  @Test
  void blamesNodeThatAllPeersReportAlthoughItNoticesNothing() {
    List.of("c", "e1", "e2").forEach(node -> report(node, "none", "e3"));
    assertThat(unhealthy()).containsExactly("e3");
  }

  @Test
  void blamesBothEdgesOfOneUnexplainedTunnel() {
    report("e1", "none", "e2");
    report("e2", "none", "e1");
    assertThat(unhealthy()).containsExactly("e1", "e2");
  }

  @Test
  void blamesBrokenConnectorAndNotItsIsolatedEdges() {
    for (var reason : List.of("blocked", "none")) {
      report("c", reason, "e1", "e2", "e3");
      report("e1", "isolated", "c", "e2", "e3");
      report("e2", "isolated", "c", "e1", "e3");
      report("e3", "isolated", "c", "e1", "e2");
      assertThat(unhealthy()).as(reason).containsExactly("c");
    }
  }

  @Test
  void doesNotLetOneNodeBlameOthers() {
    for (var peer : List.of("c", "e2")) {
      report("e1", "none", peer);
      assertThat(unhealthy()).containsExactly("e1");
    }
  }

  @Test
  void blamesCloudAgentThatReachesNoEdgeOnlyIfNoOtherNodeExplainsIt() {
    results.put(
        "agent",
        NodeCheckResults.of(
            "agent",
            0,
            List.of(),
            List.of(Problem.error("pods cannot reach edges").withCode("edges"))));
    assertThat(unhealthy()).containsExactly("agent");

    report("c", "none", "e1");
    report("e1", "blocked", "c");
    assertThat(unhealthy()).containsExactly("e1");

    report("e1", "none");
    results.put(
        "c",
        NodeCheckResults.of(
                "c", 0, List.of(), List.of(Problem.error("chain FORWARD").withCode("firewall")))
            .withHealth(PathHealth.DEGRADED, LocalNodeHealth.Reason.FAULT, "relay: chain FORWARD"));
    assertThat(unhealthy()).containsExactly("c");
  }

  private void report(String node, String reason, String... failed) {
    var result = NodeCheckResults.of(node, 3 - failed.length, failed);
    results.put(
        node,
        reason.equals("none")
            ? result
            : result.withHealth(
                PathHealth.DOWN,
                LocalNodeHealth.Reason.valueOf(reason.toUpperCase(Locale.ROOT)),
                "a cause"));
  }

  private List<String> unhealthy() {
    var finder = new FaultyNodeFinder(results.values(), Set.of("c"));
    return results.values().stream()
        .filter(result -> finder.attribute(result).health() != PathHealth.HEALTHY)
        .map(NodeCheckResult::node)
        .toList();
  }
}
