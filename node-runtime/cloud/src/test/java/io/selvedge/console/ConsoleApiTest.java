// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.actors.audit.AuditEventFactory;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.diagnostics.NodeStatistics;
import io.selvedge.node.diagnostics.NodeStatistics.Measurements;
import io.selvedge.node.diagnostics.NodeStatistics.NatBehavior;
import io.selvedge.paths.PathHealth;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsoleApiTest {
  @TempDir private Path directory;

  private ConsoleFixture console;
  private ConsoleFixture.Login login;

  @BeforeEach
  void start() throws Exception {
    console = new ConsoleFixture(directory);
    login = console.login();
  }

  @AfterEach
  void stop() throws Exception {
    console.close();
  }

  @Test
  void groupsOnlyEdgesWithoutSiteLabelTogether() throws Exception {
    console.write(console.events.declared(4, "unlabeled", "", NodeRole.EDGE, 2));
    console.write(console.events.declared(5, "ship", "ship", NodeRole.EDGE, 2));
    console.declare(Map.of("ship", Map.of("selvedge.io/site", "ship")), PolicyIntent.EMPTY);

    assertThat(texts(get("overview"), "sites", "name"))
        .containsExactlyInAnyOrder("(cloud)", "(no site)", "plant", "ship", "shop");
  }

  @Test
  void sumsHealthyFabricBySite() throws IOException {
    var overview = get("overview");

    assertThat(overview.path("problems")).isEmpty();
    assertThat(overview.at("/nodes/healthy").asInt()).isEqualTo(4);
    assertThat(overview.at("/tunnels/direct").asInt()).isEqualTo(4);
    assertThat(overview.at("/tunnels/lost").asInt(-1)).isZero();
    assertThat(texts(overview, "sites", "name")).containsExactly("(cloud)", "plant", "shop");
    assertThat(overview.at("/sites/1/tunnels/direct").asInt()).isEqualTo(1);
    assertThat(overview.at("/sites/1/uplinks/direct").asInt()).isEqualTo(2);
    assertThat(texts(overview, "links", "b")).containsExactly("plant", "shop");
    assertThat(overview.at("/map/tunnels/0").fieldNames())
        .toIterable()
        .containsExactlyInAnyOrder(
            "a", "b", "aSite", "bSite", "state", "reported", "since", "cause", "backbone", "ends");
    assertThat(overview.at("/map/tunnels/0/ends/0/state").asText()).isEqualTo("direct");
    assertThat(overview.path("now").asText()).isEqualTo(minute(20));
  }

  @Test
  void showsOfflineSiteAsOneProblem() throws Exception {
    console.report(0, 1, TunnelStage.LOST, 10);
    console.report(0, 2, TunnelStage.LOST, 10);

    var overview = get("overview");

    assertThat(texts(overview, "problems", "kind")).containsExactly("site-offline");
    assertThat(overview.at("/partitions/0/nodes").toString()).isEqualTo("[\"edge1\",\"edge2\"]");
    assertThat(overview.at("/partitions/0/confirmed").asBoolean(true)).isFalse();
    var node = get("node?name=edge1");
    assertThat(node.at("/node/state").asText()).isEqualTo("offline");
    assertThat(node.at("/node/lastSeen").asText()).isEqualTo(minute(10));
    assertThat(node.path("problems")).hasSize(1);
    assertThat(texts(node, "tunnels", "state")).containsExactly("lost", "unknown");
  }

  @Test
  void replaysPartitionThatLateReportsHaveConfirmed() throws Exception {
    for (int edge = 1; edge <= 2; edge++) {
      for (var end : List.of(0, edge)) {
        console.report(end, edge - end, TunnelStage.LOST, 10);
        console.report(end, edge - end, TunnelStage.ESTABLISHED, 15);
      }
    }
    var during = "at=" + minute(12);

    assertThat(get("overview").path("partitions")).isEmpty();
    assertThat(get("overview?at=" + minute(5)).path("partitions")).isEmpty();
    assertThat(get("overview?" + during).at("/partitions/0/confirmed").asBoolean()).isTrue();
    assertThat(get("why-not?from=edge1&to=edge2&" + during).path("broken").isNull()).isTrue();
    assertThat(get("why-not?from=edge1&to=edge3&" + during).at("/broken/message").asText())
        .contains("between cloud1 and edge1 was lost");
    assertThat(texts(get("tunnel?a=edge1&b=cloud1&" + during), "history", "event"))
        .containsExactly("lost", "lost", "established", "established");
    assertThat(get("step?" + during).path("next").asText()).isEqualTo(minute(15));
    assertThat(texts(get("timeline?buckets=3"), "buckets", "problems"))
        .containsExactly("0", "4", "0");
    assertThat(console.nodeQueries).allMatch(DiagnosticsRequest.Checks.class::isInstance);
  }

  @Test
  void listsProblemsWorstFirstWithRemedies() throws Exception {
    var slow = Problem.warning("dns: slow upstream", "check resolv.conf").withDetails("4 s");
    console.replies.put(
        "edge1",
        NodeObservation.recorded(
            PathHealth.HEALTHY, List.of(slow), Map.of("edge2", TunnelState.HEALTHY)));
    console.health(2, HealthChange.Level.DEGRADED, "filter: rules are missing", 10);
    console.report(2, 1, TunnelStage.LOST, 10);
    console.report(0, 3, TunnelStage.LOST, 10);

    var overview = get("overview");

    assertThat(texts(overview, "problems", "title"))
        .containsExactly(
            "edge2: filter: rules are missing",
            "site shop (edge3) is offline",
            "edge1: dns: slow upstream");
    assertThat(texts(overview, "problems", "affectedTunnels")).containsExactly("1", "1", "0");
    assertThat(texts(overview, "problems", "remedy"))
        .contains("check resolv.conf")
        .doesNotContain("");
    assertThat(overview.at("/problems/2/details/0").asText()).isEqualTo("4 s");
    assertThat(get("tunnel?a=edge1&b=edge2").at("/tunnel/cause").asText())
        .isEqualTo("edge2: filter: rules are missing");
  }

  @Test
  void replaysSurvivingSiteAsOneOfflineSiteWithoutNodesThatAreDown() throws Exception {
    for (int edge = 1; edge <= 2; edge++) {
      console.health(edge, HealthChange.Level.DOWN, "isolated: no connector is reachable", 10);
      console.health(edge, HealthChange.Level.HEALTHY, "recovered", 15);
      for (var end : List.of(0, edge)) {
        console.report(end, edge - end, TunnelStage.LOST, 10);
        console.report(end, edge - end, TunnelStage.ESTABLISHED, 15);
      }
    }

    var overview = get("overview?at=" + minute(12));

    assertThat(texts(overview, "problems", "title"))
        .containsExactly("site plant (edge1, edge2) is offline");
    assertThat(overview.at("/partitions/0/confirmed").asBoolean()).isTrue();
    assertThat(overview.at("/nodes/offline").asInt()).isEqualTo(2);
    assertThat(get("tunnel?a=edge1&b=edge2&at=" + minute(12)).at("/tunnel/state").asText())
        .isEqualTo("direct");
  }

  @ParameterizedTest
  @ValueSource(strings = {"expected-offline", "spare"})
  void listsNoErrorForNodeThatIsExpectedToBeOffline(String label) throws Exception {
    var expected = Map.of("selvedge.io/" + label, "true");
    console.declare(Map.of("edge1", expected, "edge3", expected), PolicyIntent.EMPTY);
    console.report(0, 3, TunnelStage.LOST, 10);

    var overview = get("overview");

    assertThat(texts(overview, "problems", "kind")).containsExactly("expected-offline");
    assertThat(texts(overview, "sites", "expectedOffline")).containsExactly("0", "0", "1");
    assertThat(texts(get("nodes?q=" + label + "%3Dtrue"), "nodes", "state"))
        .containsExactly("healthy", "offline");
  }

  @Test
  void sortsAndSearchesNodesByTheirStatistics() throws Exception {
    measure("edge1", "0.2.0", "203.0.113.10", NatBehavior.SYMMETRIC, 9);
    measure("edge2", "0.1.0", "203.0.113.9", NatBehavior.NONE, 100);
    measure("edge3", "0.2.0", "198.51.100.1", NatBehavior.PORT_CHANGING, 20);

    for (var column : List.of("rtt", "loss", "data", "drops")) {
      assertThat(names("nodes?sort=" + column))
          .containsExactly("edge1", "edge3", "edge2", "cloud1");
      assertThat(names("nodes?order=descending&sort=" + column))
          .containsExactly("edge2", "edge3", "edge1", "cloud1");
    }
    assertThat(names("nodes?sort=address")).containsExactly("edge3", "edge2", "edge1", "cloud1");
    assertThat(names("nodes?sort=nat&order=descending&limit=1")).containsExactly("edge1");
    assertThat(names("nodes?q=0.2.0")).containsExactly("edge1", "edge3");
    assertThat(get("node?name=edge1&at=" + minute(15)).at("/node/version").asText())
        .isEqualTo("0.2.0");
    assertThat(names("nodes?q=port-changing")).containsExactly("edge3");
    assertThat(names("nodes?q=113.9")).containsExactly("edge2");
    assertThat(get("node?name=edge1&at=" + minute(5)).at("/node/statistics").isNull()).isTrue();
  }

  @Test
  void listsCommunitiesWithTheStatesOfTheirMembers() throws Exception {
    console.write(console.events.community("line", 0, 1, 3));
    console.write(console.events.community("sites=plant", 0, 1, 2));
    var bySite = new CommunityNodeSelector(LabelSelector.ALL, "selvedge.io/site");
    console.communities.put(
        "sites", new Intent.CommunityIntent("sites", new TreeSet<>(), bySite, false));
    console.declare(Map.of(), PolicyIntent.EMPTY);
    console.report(0, 3, TunnelStage.LOST, 10);

    var found = get("communities?q=edge3");

    assertThat(texts(found, "communities", "name")).containsExactly("line");
    assertThat(found.at("/communities/0/nodes/offline").asInt()).isOne();
    assertThat(found.at("/communities/0/nodes/healthy").asInt()).isOne();
    assertThat(names("nodes?community=line")).contains("edge1");
    assertThat(names("nodes?community=none")).isEmpty();
    assertThat(texts(get("communities"), "communities", "selection"))
        .containsExactly("", "all edges, split by selvedge.io/site");
  }

  @Test
  void listsPoliciesAndTheirPods() throws IOException {
    assertThat(console.get(login.api() + "policies", login.cookie()).status()).isEqualTo(503);
    var subject = PodSelector.inNamespace("shop", LabelSelector.of(Map.of("app", "db")));
    var policy =
        new NetworkPolicy(NetworkPolicy.Tier.NAMESPACE, "shop", "db", 0, subject, new TreeMap<>());
    var pods = new TreeMap<String, PodIdentity>();
    for (var id : List.of("shop/db", "shop/web", "other/db")) {
      var parts = id.split("/", -1);
      pods.put(
          id,
          new PodIdentity(
              parts[0],
              parts[1],
              "",
              new TreeMap<>(Map.of("app", parts[1])),
              List.of(),
              List.of()));
    }
    console.declare(
        Map.of(),
        new PolicyIntent(
            true,
            false,
            new TreeMap<>(Map.of(policy.id(), policy)),
            new TreeMap<>(),
            new TreeMap<>(Map.of("edge1", pods)),
            false));

    assertThat(texts(get("policies?q=shop/"), "policies", "name")).containsExactly("db");
    assertThat(get("policies?q=other").path("policies")).isEmpty();
    assertThat(texts(get("policy-pods?name=shop/db"), "pods", "name")).containsExactly("shop/db");
    assertThat(get("node?name=edge1").path("pods")).hasSize(3);
  }

  @Test
  void searchesAndPagesNodes() throws IOException {
    assertThat(texts(get("nodes?q=PLAN"), "nodes", "name")).containsExactly("edge1", "edge2");
    var page = get("nodes?q=edge&offset=1&limit=1&site=");
    assertThat(texts(page, "nodes", "name")).containsExactly("edge2");
    assertThat(page.path("total").asInt()).isEqualTo(3);
    assertThat(get("nodes?offset=99").path("nodes")).isEmpty();
    assertThat(get("tunnels?site=shop").path("total").asInt()).isEqualTo(1);
  }

  @Test
  void rejectsInvalidRequestsWithAMessage() throws IOException {
    for (var view :
        List.of(
            "nodes?limit=501",
            "nodes?offset=-1",
            "nodes?state=green",
            "overview?colour=red",
            "overview?at=yesterday",
            "overview?at=" + minute(60),
            "node",
            "why-not?from=edge1",
            "why-not?from=default/web&to=edge1&at=" + minute(5),
            "resolve?name=a&at=" + minute(5),
            "timeline?buckets=0")) {
      var response = console.get(login.api() + view, login.cookie());
      assertThat(response.status()).as(view).isEqualTo(400);
      assertThat(response.json().path("problem").asText()).isNotEmpty();
    }
    for (var view : List.of("node?name=edge9", "tunnel?a=edge1&b=edge3", "ping")) {
      assertThat(console.get(login.api() + view, login.cookie()).status()).isEqualTo(404);
    }
  }

  @Test
  void viewersShareQueriesToNodes() throws Exception {
    await(each -> !each.path("checkedAt").isNull());
    for (int step = 0; step < 30; step++) {
      console.report(1, 2, step % 2 == 0 ? TunnelStage.RELAYED : TunnelStage.ESTABLISHED, 19);
      console.advance(Duration.ofSeconds(15));
      get("overview");
    }
    for (int viewer = 0; viewer < 3; viewer++) {
      login = console.login();
      get("why-not?from=default/a%26b&to=edge2");
      get("resolve?name=web&from=edge1");
    }

    assertThat(console.nodeQueries)
        .containsExactly(
            new DiagnosticsRequest.Checks(null),
            new DiagnosticsRequest.Explain("default/a&b", "edge2", null),
            new DiagnosticsRequest.Resolve("web", "A", "edge1"));
  }

  @Test
  void showsLastStateAndLiveFactsWhileTheDatabaseIsDown() throws Exception {
    get("overview");
    console.journal.close();
    var lost =
        Map.of(
            "edge1",
            TunnelState.HEALTHY,
            "edge2",
            TunnelState.HEALTHY,
            "edge3",
            TunnelState.MISSING);
    console.replies.put("cloud1", NodeObservation.recorded(PathHealth.HEALTHY, List.of(), lost));

    var overview =
        await(each -> texts(each, "problems", "kind").equals(List.of("audit", "site-offline")));

    assertThat(overview.at("/nodes/healthy").asInt()).isEqualTo(3);
    assertThat(overview.at("/nodes/offline").asInt()).isEqualTo(1);
    assertThat(get("node?name=edge1").path("historyProblem").isTextual()).isTrue();
    get("why-not?from=edge1&to=edge2");
    assertThat(console.get(login.api() + "overview?at=" + minute(5), login.cookie()).status())
        .isEqualTo(503);
  }

  @Test
  void statesThatReportsHaveExpired() throws Exception {
    try (var connection = console.journal.reads().getConnection()) {
      AuditEventFactory.expire(connection, 1, 2, 5);
    }

    assertThat(get("tunnel?a=edge1&b=edge2").path("historyProblem").asText())
        .isEqualTo("reports up to 2026-11-22T10:05:00Z have expired");
    assertThat(get("node?name=edge1").path("historyProblem").isNull()).isTrue();
    get("overview?at=" + minute(5));
    var early = console.get(login.api() + "overview?at=" + minute(4), login.cookie());
    assertThat(early.status()).isEqualTo(404);
    assertThat(early.body()).contains("is no longer known");
  }

  @Test
  void showsGrantedNodesIfTheDatabaseWasNeverRead() throws Exception {
    console.journal.close();

    assertThat(texts(get("nodes"), "nodes", "name")).containsExactly("granted");
  }

  @Test
  void streamsAtMostOneChangePerSecondUntilTheSessionExpires() throws Exception {
    long started = System.nanoTime();
    try (var socket =
        console.connect("GET " + login.api() + "events", "localhost", login.cookie())) {
      var events =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8))
              .lines()
              .filter(line -> line.matches("event: (change|expired)"))
              .iterator();
      assertThat(events.next()).isEqualTo("event: change");

      console.report(1, 2, TunnelStage.RELAYED, 19);

      assertThat(events.next()).isEqualTo("event: change");
      assertThat(Duration.ofNanos(System.nanoTime() - started))
          .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
      assertThat(get("overview").at("/tunnels/relayed").asInt()).isEqualTo(1);
      console.advance(ConsoleSessions.SESSION_LIFETIME);
      assertThat(events).toIterable().endsWith("event: expired");
    }
  }

  private void measure(String node, String version, String address, NatBehavior nat, long value)
      throws SQLException {
    var started = new Report.Started(version, AuditEventCause.of("the node agent started"));
    console.write(console.events.nodeReport(Integer.parseInt(node.substring(4)), started, 10));
    console.statistics.put(
        node,
        new NodeStatistics(
            IpAddress.parse(address),
            nat,
            console.now.get(),
            new Measurements(value, value, value, value, value, List.of(), null)));
  }

  private List<String> names(String view) throws IOException {
    return texts(get(view), "nodes", "name");
  }

  private JsonNode get(String view) throws IOException {
    var response = console.get(login.api() + view, login.cookie());
    assertThat(response.status()).as(response.body()).isEqualTo(200);
    return response.json();
  }

  /** Advances the clock until the overview meets a condition. */
  private JsonNode await(Predicate<JsonNode> condition) throws Exception {
    var overview = get("overview");
    for (int attempt = 0; attempt < 50 && !condition.test(overview); attempt++) {
      Thread.sleep(200);
      console.advance(Duration.ofMillis(400));
      overview = get("overview");
    }
    assertThat(condition.test(overview)).as(overview.toString()).isTrue();
    return overview;
  }

  private static List<String> texts(JsonNode body, String list, String field) {
    return body.path(list).valueStream().map(each -> each.path(field).asText()).toList();
  }

  private static String minute(int minute) {
    return AuditEventFactory.minute(minute).toString();
  }
}
