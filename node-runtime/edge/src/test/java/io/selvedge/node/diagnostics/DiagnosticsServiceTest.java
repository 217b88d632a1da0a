// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.driver.PortTester;
import io.selvedge.json.Json;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.BuildVersion;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests diagnostic queries between nodes, such as {@code explain} and {@code ping}. The nodes call
 * each other directly, without a network.
 */
class DiagnosticsServiceTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final List<Double> LOST = List.of(-1.0, -1.0, -1.0);

  private final SmallFabric fabric = new SmallFabric("127.0.86.0/24", 3);
  private final Map<IpAddress, BiFunction<IpAddress, String, String>> running = new HashMap<>();
  private final Map<Integer, NodeStatusRegistry> statusRegistries = new HashMap<>();
  private final List<String> echoRequests = new CopyOnWriteArrayList<>();
  private List<Double> echoes = List.of(1.5, -1.0);
  private final Set<String> unresponsivePods = new TreeSet<>();
  private final Set<IpAddress> frozen = ConcurrentHashMap.newKeySet();
  private CompletableFuture<Boolean> echoCompletion = CompletableFuture.completedFuture(true);
  private final DiagnosticsService cloud = node(0);
  private final DiagnosticsService edge1 = node(1);
  private final DiagnosticsService edge2 = node(2);

  @Test
  void explainsPathFromBothEnds() throws IOException {
    var response = parse(cloud.answer("/v1/explain?from=node1&to=10.244.2.9"));
    assertThat(response.at("/status").intValue()).isEqualTo(200);
    var body = response.get("body");
    assertThat(JsonSchemas.violations("explain.schema.json", body.toString())).isEmpty();
    assertThat(body.at("/paths/0/from").textValue()).isEqualTo("node1");
    assertThat(body.at("/paths/1/from").textValue()).isEqualTo("node2");
    assertThat(body.at("/paths/1/links/0/link").textValue()).isEqualTo("grant");
    assertThat(body.get("broken").isNull()).isTrue();
    assertThat(echoRequests)
        .as("one echo request each to the probe pod and to the named pod")
        .containsExactly("null 10.244.2.254 1", "null 10.244.2.9 1");
  }

  /** The pod's node is healthy, so no other check would reveal the problem. */
  @Test
  void reportsUnresponsivePodOnHealthyNode() throws IOException {
    unresponsivePods.add("10.244.2.9");
    for (var endpoints : List.of(List.of("node1", "10.244.2.9"), List.of("10.244.2.9", "node1"))) {
      var body =
          parse(
                  cloud.answer(
                      "/v1/explain?from=" + endpoints.getFirst() + "&to=" + endpoints.getLast()))
              .get("body");
      assertThat(JsonSchemas.violations("explain.schema.json", body.toString())).isEmpty();
      assertThat(body.at("/broken/message").textValue())
          .isEqualTo(
              "the pod 10.244.2.9 does not answer pings, although its node node2"
                  + " does: the problem is in that pod");
    }
    assertThat(brokenLink(cloud).isNull()).as("the path between the nodes is healthy").isTrue();
  }

  @Test
  void reportsUnresponsiveNode() throws IOException {
    running.remove(fabric.address(2));
    var body = parse(cloud.answer("/v1/explain?from=node1&to=node2")).get("body");
    assertThat(JsonSchemas.violations("explain.schema.json", body.toString())).isEmpty();
    assertThat(body.at("/paths/0/links")).isNotEmpty();
    assertThat(body.at("/paths/1/problem").textValue()).startsWith("node2 is not responding");
    assertThat(body.at("/paths/1/links"))
        .as("the checks that can be derived from the records")
        .hasSize(2);
  }

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void returnsPartialResultAtDeadlineWhenNodeHangs() throws IOException {
    frozen.add(fabric.address(1));
    markApplied(0);
    var checks = parse(cloud.answer("/v1/checks?within=0")).get("body");
    assertThat(JsonSchemas.violations("checks.schema.json", checks.toString())).isEmpty();
    assertThat(Json.read(checks.toString(), FabricHealth.class).nodes())
        .map(NodeHealth::responded)
        .containsExactly(true, false, false, false);
    assertThat(cloud.answer(new DiagnosticsRequest.Checks(2_000)).reply(FabricHealth.class).nodes())
        .filteredOn(each -> each.cause().endsWith("has not responded yet"))
        .map(NodeHealth::node)
        .containsExactly("node1");

    var body = parse(cloud.answer("/v1/explain?from=node1&to=node2&within=1")).get("body");
    assertThat(JsonSchemas.violations("explain.schema.json", body.toString())).isEmpty();
    assertThat(body.get("pending")).hasToString("[\"node1\",\"the echo reply\"]");
    assertThat(body.at("/paths/0/links").findValuesAsText("link"))
        .containsExactly("grant", "community");
    assertThat(body.at("/paths/0/problem").textValue()).isEqualTo("node1 has not responded yet");
    assertThat(parse(cloud.answer("/v1/checks?within=10000")).get("status")).hasToString("400");
  }

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void reportsPendingEchoAsUnknown() throws IOException {
    markApplied(1);
    var query = "/v1/explain?from=node1&to=node2";
    assertThat(parse(cloud.answer(query)).at("/body/paths/0/links").findValuesAsText("state"))
        .endsWith("ok");
    echoCompletion = new CompletableFuture<>();
    var body = parse(cloud.answer("/v1/explain?from=node1&to=node2&within=1")).get("body");
    echoCompletion.complete(true);
    assertThat(body.get("pending")).hasToString("[\"the echo reply\"]");
    assertThat(body.at("/paths/0/links").findValuesAsText("state")).endsWith("unknown");
  }

  @Test
  void edgeMayQueryOnlyItsOwnPaths() throws IOException {
    var own = parse(edge1.answer("/v1/explain?from=node1&to=node2")).get("body");
    assertThat(own.at("/paths/0/links")).isNotEmpty();
    assertThat(own.at("/paths/1/links")).isNotEmpty();
    var others = parse(edge1.answer("/v1/explain?from=node2&to=node3")).get("body");
    assertThat(others.at("/paths/0/problem").textValue())
        .contains("only accepts this query from cloud nodes");
    assertThat(edge2.answerRemote(fabric.address(1), "/v1/path?to=" + SmallFabric.subject(3)))
        .isEmpty();
    assertThat(edge2.answerRemote(fabric.address(0), "/v1/path?to=" + SmallFabric.subject(3)))
        .isNotEmpty();
    assertThat(
            edge2.answerRemote(
                IpAddress.parse("127.0.86.99"), "/v1/path?to=" + SmallFabric.subject(3)))
        .isEmpty();
  }

  @Test
  void reportsFirstBrokenLinkFromEitherEnd() throws IOException {
    echoes = LOST;
    reportBrokenLink(2, "path", "none \\u001b[31mfor\\u001b[0m 3 s", "see");
    var brokenLink = brokenLink(cloud);
    assertThat(brokenLink.get("from").textValue()).isEqualTo("node2");
    assertThat(brokenLink.get("message").textValue())
        .as("escape sequences from a remote node are removed")
        .isEqualTo("none  [31mfor [0m 3 s");
  }

  @Test
  void prefersFirewallRuleOverMissingTunnelAsCause() throws IOException {
    echoes = LOST;
    reportBrokenLink(1, "path", "none for 3 s", "see that node2 runs");
    reportBrokenLink(2, "filter", "dropped by chain X", "");
    assertThat(brokenLink(cloud).get("message").textValue()).isEqualTo("dropped by chain X");
  }

  /** The cause may be a firewall rule on the host that is still being diagnosed. */
  @Test
  void prefersPendingDiagnosisOverOtherEndsGuess() throws IOException {
    echoes = LOST;
    reportBrokenLink(1, "path", "none for 3 s", "no response from node2");
    var pendingHint = "the cause is still being diagnosed: try again in a few seconds";
    reportBrokenLink(2, "path", "none for 3 s", pendingHint);
    assertThat(brokenLink(cloud).get("fix").textValue()).isEqualTo(pendingHint);
  }

  @Test
  void prefersFreshEchoOverEarlierProbeResults() throws IOException {
    reportBrokenLink(2, "probes", "no probe answered for 34 s", "wait");
    assertThat(brokenLink(cloud).isNull()).as("packets pass again").isTrue();
    reportBrokenLink(2, "filter", "TCP is dropped by chain X", "");
    assertThat(brokenLink(cloud).isNull()).as("pings pass, but TCP does not").isFalse();

    running.put(fabric.address(2), edge2::answerRemote);
    echoes = LOST;
    for (var service : List.of(cloud, edge1, edge2)) {
      var brokenLink = brokenLink(service);
      assertThat(brokenLink.get("link").textValue()).isEqualTo("probes");
      assertThat(brokenLink.get("message").textValue())
          .startsWith("test packets are not being answered now");
    }
  }

  private static JsonNode brokenLink(DiagnosticsService service) throws IOException {
    var body = parse(service.answer("/v1/explain?from=node1&to=node2")).get("body");
    assertThat(JsonSchemas.violations("explain.schema.json", body.toString())).isEmpty();
    return body.get("broken");
  }

  /**
   * Makes a node report one broken link for path queries. The node answers all other queries as
   * usual.
   */
  private void reportBrokenLink(int node, String link, String message, String fix) {
    BiFunction<IpAddress, String, String> original =
        node == 1 ? edge1::answerRemote : edge2::answerRemote;
    running.put(
        fabric.address(node),
        (from, query) ->
            query.startsWith("/v1/path")
                ? """
                {"links":[{"link":"%s","state":"failed","message":"%s","records":[],"fix":"%s"}]}
                """
                    .formatted(link, message, fix)
                : original.apply(from, query));
  }

  @Test
  void distinguishesRevokedNodeFromMisspelledName() throws IOException {
    assertThat(problem(cloud, "edge5")).isEqualTo("revoked");
    assertThat(problem(cloud, "ndoe2")).isEqualTo("node 'ndoe2' not found; did you mean node2?");
    assertThat(problem(cloud, "elsewhere"))
        .endsWith(
            "run 'selvedge get nodes' on a cloud node to list the nodes, or 'selvedge get pods' for"
                + " pods");
    assertThat(problem(edge1, "edge5")).contains("a cloud node, which knows all nodes");
  }

  private static String problem(DiagnosticsService service, String name) throws IOException {
    return parse(service.answer("/v1/explain?from=node1&to=" + name))
        .at("/body/problem")
        .textValue();
  }

  @Test
  void returnsErrorStatusForInvalidOrEarlyQuery() throws IOException {
    assertThat(parse(cloud.answer("/v1/explain?from=node1&to=edge9")).get("status").intValue())
        .isEqualTo(404);
    assertThat(parse(cloud.answer("/v1/explain?from=node1&to=10.244.1.7")).get("status").intValue())
        .isEqualTo(400);
    var early =
        new DiagnosticsService(
            new NodeStatusRegistry(),
            (_, _, _) -> new CompletableFuture<>(),
            (_, _, _, _) -> List.of(),
            (_, _, _, _, _) -> PortTester.Result.NO_REPLY,
            _ -> Optional.empty(),
            List::of,
            Map::of);
    assertThat(parse(early.answer("/v1/explain?from=node1&to=node2")).get("status").intValue())
        .isEqualTo(503);
  }

  @Test
  void advisesNewInvitationOnRemovedNode() throws IOException {
    var removedNode = node(4);
    assertThat(parse(removedNode.answer("/v1/checks")).at("/body/problem").textValue())
        .contains("new invitation");
  }

  @Test
  void checksAllNodesAndReportsUnresponsiveNode() throws IOException {
    running.remove(fabric.address(3));
    markApplied(0);

    var body = parse(cloud.answer("/v1/checks")).get("body");

    assertThat(JsonSchemas.violations("checks.schema.json", body.toString())).isEmpty();
    assertThat(body.at("/nodes")).hasSize(4);
    assertThat(body.at("/nodes/1/current").booleanValue()).isTrue();
    assertThat(body.at("/nodes/3/cause").textValue()).contains("is not responding");
    assertThat(body.at("/nodes/1/failedPeers"))
        .as("tunnels that have not been probed are not reported as healthy")
        .hasToString("[\"node0\",\"node2\",\"node3\"]");
    assertThat(body.at("/communities")).hasToString("{\"line\":[\"node1\",\"node2\",\"node3\"]}");
    assertThat(parse(edge1.answer("/v1/checks")).at("/body/nodes")).hasSize(1);
  }

  @Test
  void showsFailedAgentToEveryoneButTheOperator() {
    var report =
        new RolloutReport(
            "uid", 2, "edge:2", RolloutReport.Stage.STOPPED, false, "", Map.of("node1", "crashed"));
    Objects.requireNonNull(statusRegistries.get(0)).setRollout(() -> report);
    markApplied(0);

    var shown = cloud.answer(new DiagnosticsRequest.Checks(null)).reply(FabricHealth.class);
    var polled =
        cloud.answer(new DiagnosticsRequest.Checks(null, null, "")).reply(FabricHealth.class);

    assertThat(shown.nodes().get(1).cause()).startsWith("the rollout of edge:2 has stopped");
    assertThat(polled.problems()).noneMatch(each -> each.message().contains("rollout"));
    assertThat(polled.nodes())
        .filteredOn(NodeHealth::responded)
        .map(NodeHealth::version)
        .containsOnly(BuildVersion.CURRENT);
  }

  @Test
  void reportsLocalCauseWhenQueryCannotBeSent() throws IOException {
    var starting =
        new DiagnosticsService(
            Objects.requireNonNull(statusRegistries.get(0)),
            (_, _, _) -> CompletableFuture.failedStage(new IllegalStateException("it is starting")),
            (_, _, _, _) -> List.of(),
            (_, _, _, _, _) -> PortTester.Result.NO_REPLY,
            _ -> Optional.empty(),
            List::of,
            Map::of);
    markApplied(0);
    assertThat(parse(starting.answer("/v1/checks")).at("/body/nodes/1/cause"))
        .hasToString("\"the node cannot be queried: it is starting\"");
  }

  @Test
  void queriesOnlyEdgesWithReportedProblemsInLargeFabric() {
    var large = new SmallFabric("127.87.0.0/16", HealthInputsCollector.MAX_QUERIED_EDGES + 1);
    var status = new NodeStatusRegistry();
    status.publish(new NodeStatusRegistry.ViewAndPlan(large.view(), large.plan(0)));
    var queried = ConcurrentHashMap.<IpAddress>newKeySet();
    var connector =
        new DiagnosticsService(
            status,
            (to, _, _) -> {
              queried.add(to);
              return CompletableFuture.failedStage(new TimeoutException());
            },
            (_, _, _, _) -> List.of(),
            (_, _, _, _, _) -> PortTester.Result.NO_REPLY,
            _ -> Optional.empty(),
            List::of,
            Map::of);
    var fault = List.of(Problem.error("disk full"));
    var recorded =
        HealthModelInputs.recorded(
            List.of(HealthModelInputs.Node.of("node1", "node1", List.of("edge"))),
            Map.of(
                "node1",
                NodeObservation.recorded(PathHealth.HEALTHY, List.of(), Map.of()),
                "node2",
                NodeObservation.recorded(PathHealth.DEGRADED, fault, Map.of())),
            Map.of(),
            Map.of());
    var _ =
        connector.answer(
            new DiagnosticsRequest.Health(recorded, DiagnosticsRequest.Health.Time.PRESENT));
    assertThat(queried).isEmpty();

    var nodes =
        connector.answer(new DiagnosticsRequest.Checks(2_000)).reply(FabricHealth.class).nodes();

    assertThat(queried).containsExactly(large.address(2));
    var _ = connector.answer(new DiagnosticsRequest.Checks(2_000, null, "node1"));
    assertThat(queried).containsExactlyInAnyOrder(large.address(1), large.address(2));
    assertThat(nodes).hasSize(HealthInputsCollector.MAX_QUERIED_EDGES + 2);
    assertThat(nodes)
        .filteredOn(NodeHealth::responded)
        .map(NodeHealth::node)
        .containsExactlyInAnyOrder("node0", "node1");
  }

  @Test
  void reportsNodeWithDifferentRecordsAsOutdated() throws IOException {
    var other = new SmallFabric("127.0.86.0/24", 4);
    Objects.requireNonNull(statusRegistries.get(2))
        .publish(new NodeStatusRegistry.ViewAndPlan(other.view(), other.plan(2)));
    var body = parse(cloud.answer("/v1/checks")).get("body");
    assertThat(body.at("/nodes/2/current").booleanValue()).isFalse();
  }

  @Test
  void listsNodesThatHaveNotAppliedAChange() throws IOException {
    fabric.setCommunityMembers(1, 2);
    for (var node : List.of(0, 1)) {
      markApplied(node);
    }
    decide(2);
    running.remove(fabric.address(3));

    var nodes = parse(cloud.answer("/v1/checks")).at("/body/nodes");
    assertThat(nodes)
        .map(node -> node.get("current").booleanValue())
        .containsExactly(true, true, false, false);
  }

  /**
   * Records a node's plan as applied and its tunnels as healthy, as the node agent's actors would.
   */
  private void markApplied(int node) {
    var plan = decide(node);
    var statusRegistry = Objects.requireNonNull(statusRegistries.get(node));
    statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(plan, true));
    var tunnels = new TreeMap<String, PeerHealth>();
    plan.peers()
        .values()
        .forEach(peer ->
            tunnels.put(
                peer.name(),
                new PeerHealth(peer.name(), PathHealth.HEALTHY, 1, null, PathQuality.UNKNOWN)));
    statusRegistry.publish(new NodeStatusRegistry.TunnelHealthByPeer(tunnels));
  }

  private NodeNetworkPlan decide(int node) {
    var plan = fabric.plan(node);
    Objects.requireNonNull(statusRegistries.get(node))
        .publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), plan));
    return plan;
  }

  @Test
  void pingTargetsProbePodOfPeer() throws IOException {
    var body = parse(cloud.answer("/v1/ping?from=node1&to=node2&count=3")).get("body");
    assertThat(JsonSchemas.violations("ping.schema.json", body.toString())).isEmpty();
    assertThat(echoRequests).containsExactly("null 10.244.2.254 3");
    assertThat(parse(cloud.answer("/v1/ping?from=node1&to=node2&count=21")).at("/status"))
        .hasToString("400");
    assertThat(edge2.answerRemote(fabric.address(1), "/v1/echo?to=10.244.1.254&count=3"))
        .as("an edge node cannot request a ping from another node")
        .isEmpty();
  }

  private static JsonNode parse(@Nullable String line) throws IOException {
    return JSON.readTree(Objects.requireNonNull(line));
  }

  private DiagnosticsService node(int node) {
    var statusRegistry = new NodeStatusRegistry();
    statusRegistries.put(node, statusRegistry);
    var plan = fabric.plan(node);
    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), plan));
    statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(plan, true));
    var diagnostics =
        new DiagnosticsService(
            statusRegistry,
            (to, query, _) -> {
              if (frozen.contains(to)) {
                return new CompletableFuture<>();
              }
              var handler = running.get(to);
              var reply = handler == null ? "" : handler.apply(fabric.address(node), query);
              return reply.isEmpty()
                  ? CompletableFuture.failedStage(new TimeoutException("node is unresponsive"))
                  : CompletableFuture.completedStage(reply);
            },
            (source, to, count, _) -> {
              echoCompletion.join();
              echoRequests.add(source + " " + to + " " + count);
              return unresponsivePods.contains(to.toString()) ? LOST : echoes;
            },
            (_, _, _, _, _) -> PortTester.Result.NO_REPLY,
            name -> Optional.of(name).filter("edge5"::equals).map(_ -> "revoked"),
            List::of,
            Map::of);
    running.put(fabric.address(node), diagnostics::answerRemote);
    return diagnostics;
  }
}
