// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.driver.PortTester;
import io.selvedge.json.Json;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.RemoteClusterEdgePath;
import io.selvedge.paths.RemoteClusterPath;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestPayloads;
import io.selvedge.testing.TranslatedCluster;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests {@code doctor} and {@code explain} for remote clusters, on the nodes of the host. */
class RemoteClusterDiagnosticsTest {
  private final GlobalServiceFixture set = new GlobalServiceFixture();
  private final Map<String, RemoteClusterPath> paths = new TreeMap<>();
  private final List<String> pinged = new ArrayList<>();
  private double roundTrip = 1;
  private PortTester.Result portResult = PortTester.Result.ANSWERED;

  RemoteClusterDiagnosticsTest() {
    route("shanghai", RemoteClusterRoutes.State.DIRECT);
  }

  @Test
  void explainsWorkingPathAndPingsRemoteEnd() throws IOException {
    var body = explain("beijing.edge1", "shanghai.edge1");

    assertThat(body.broken()).isNull();
    assertThat(body.paths().getFirst().links())
        .map(link -> EnumNames.kebab(link.link()) + " " + EnumNames.kebab(link.state()))
        .containsExactly("admission ok", "community ok", "profile ok", "path ok", "probes ok");
    assertThat(explain("10.101.0.7", "edge1").from()).isEqualTo("shanghai.connector");
    assertThat(explain("beijing.connector", "shanghai.cloud1").to())
        .isEqualTo("shanghai.connector");
    assertThat(pinged).containsExactly("10.101.1.254", "10.101.0.7");
  }

  @Test
  void explainsTranslationAndAcceptsAnAddressInEitherForm() throws IOException {
    TranslatedCluster.of(SHANGHAI, "10.192.0.0/16", Map.of("10.193.0.0/16", BEIJING.podCidr()))
        .records(2)
        .forEach(set::replace);

    for (var pod : List.of("10.192.1.7", "10.101.1.7", "10.101.1.7@shanghai")) {
      var links = explain("10.193.1.9@shanghai", pod).paths().getFirst().links();
      assertThat(links.get(1).message())
          .isEqualTo(
              "10.192.1.7 is the pod 10.101.1.7 of shanghai; beijing reaches 10.101.0.0/16 of"
                  + " shanghai at 10.192.0.0/16; shanghai reaches 10.100.0.0/16 of beijing at"
                  + " 10.193.0.0/16");
    }
    assertThat(pinged).containsOnly("10.192.1.7");
    var checks = checks();
    assertThat(JsonSchemas.violations("checks.schema.json", Json.write(checks))).isEmpty();
    assertThat(clusters(checks).table())
        .containsPattern("shanghai +10.101.0.0/16 +beijing +10.192.0.0/16");

    TranslatedCluster.of(SUZHOU, "10.194.0.0/16", Map.of("10.101.0.0/16", BEIJING.podCidr()))
        .records(2)
        .forEach(set::replace);
    assertThat(failure(new DiagnosticsRequest.Explain("edge1", "10.101.1.7", null)))
        .contains("different meanings", "as in 10.101.1.7@");
    assertThat(failure(new DiagnosticsRequest.Explain("edge1", "fd00::7@suzhou", null)))
        .contains("not the address of a pod in cluster suzhou");
  }

  @Test
  void replyToAnotherNodeHasTranslationStep() {
    TranslatedCluster.of(SHANGHAI, "10.192.0.0/16", Map.of()).records(2).forEach(set::replace);
    var connector = Objects.requireNonNull(set.view.grant(BEIJING.subject(CONNECTOR)));

    var query = new PeerDiagnosticsRequest.Path("10.192.1.7").line();

    assertThat(node(EDGE).answerRemote(connector.payload().fabricAddress(), query))
        .contains("\"admission\"", "\"path\"", "\"translation\"");
  }

  @Test
  void showsWhetherTwoEdgesUseADirectTunnel() throws IOException {
    var remote = new RecordSubjectId("shanghai", "edge1");
    var relayed = new RemoteClusterEdgePath(remote, null, "the connectors translate");
    paths.computeIfPresent("shanghai", (_, path) -> path.withEdges(List.of(relayed)));
    assertThat(Json.write(explain("edge1", "shanghai.edge1")))
        .contains("the edges use no direct tunnel: the connectors translate");

    var endpoint = new IkeEndpoint(IpAddress.parse("203.0.113.1"), 4500);
    var direct = new RemoteClusterEdgePath(remote, endpoint, "it is public");
    route("shanghai", RemoteClusterRoutes.State.DOWN);
    paths.computeIfPresent("shanghai", (_, path) -> path.withEdges(List.of(direct)));
    assertThat(Json.write(explain("edge1", "10.101.1.7")))
        .contains("direct tunnel to the edge shanghai.edge1 at 203.0.113.1");
    assertThat(broken("edge1", "shanghai.connector")).contains("no route to cluster");

    set.publish(EDGE, new RemoteEdgeTunnels(new TreeSet<>(List.of(remote))));
    assertThat(clusters(checks()).table())
        .containsPattern("edge1 +shanghai.edge1 +direct")
        .containsPattern("edge1 +suzhou.edge1 +relay");
  }

  @Test
  void reportsClusterThatIsNotAdmitted() throws IOException {
    assertThat(broken("edge1", "paris.edge1"))
        .contains("admission: cluster paris is not admitted", "cluster invite paris");

    remove(SUZHOU);
    assertThat(broken("edge1", "suzhou.connector"))
        .contains("admission: ", "the host has removed the cluster");
    assertThat(broken("edge1", "10.102.1.7")).contains("admission: ", "suzhou");

    remove(BEIJING);
    assertThat(broken("edge1", "shanghai.edge1"))
        .contains("admission: cluster beijing is not admitted");
  }

  @Test
  void reportsMissingCommunityAndProfileEntry() throws IOException {
    assertThat(broken("edge1", "shanghai.edge2"))
        .contains("community: ", "add beijing.edge1 and shanghai.edge2");
    assertThat(broken("10.101.9.7", "cloud1"))
        .contains("community: 10.101.9.7 belongs to cluster shanghai");

    set.share(SHANGHAI, "edge2");
    assertThat(broken("edge1", "shanghai.edge2"))
        .contains("profile: the profile of cluster shanghai lists no pod CIDR");

    set.share(BEIJING, "connector");
    assertThat(broken("edge1", "suzhou.edge1"))
        .contains("community: ", "beijing.edge1 is in no shared Community");
    assertThat(pinged).isEmpty();
  }

  @Test
  void reportsMissingRouteAndUnresponsivePod() throws IOException {
    roundTrip = -1;
    assertThat(broken("edge1", "10.101.1.7"))
        .contains(
            "probes: 10.101.1.7 does not answer",
            "'selvedge doctor' in both clusters",
            "a firewall on edge1");

    route("shanghai", RemoteClusterRoutes.State.DOWN);
    assertThat(broken("edge1", "shanghai.edge1"))
        .contains("path: no route to cluster shanghai: no tunnel");
  }

  @Test
  void rejectsTwoRemoteEndsAndUnknownAddress() throws IOException {
    assertThat(failure(new DiagnosticsRequest.Explain("shanghai.edge1", "suzhou.edge1", null)))
        .contains("neither");
    assertThat(failure(new DiagnosticsRequest.Explain("edge1", "192.0.2.1", null)))
        .contains("not found");
  }

  @Test
  void doctorListsClustersWithoutBlamingNode() throws IOException {
    var before = checks();
    assertThat(before.problems())
        .noneMatch(each -> each.isError() && each.code().equals("cluster"));
    route("shanghai", RemoteClusterRoutes.State.DOWN);
    remove(SUZHOU);

    var checks = checks();

    assertThat(JsonSchemas.violations("checks.schema.json", Json.write(checks))).isEmpty();
    var clusters = clusters(checks);
    assertThat(checks.problems()).anyMatch(each -> each.isError() && each.code().equals("cluster"));
    assertThat(clusters.table())
        .containsPattern("berlin +direct +to cloud1 +current")
        .containsPattern("shanghai +down +none .* 10 min old")
        .containsPattern("suzhou +removed");
    assertThat(clusters.findings())
        .contains(
            "! cluster shanghai: no tunnel",
            "- cluster suzhou: the host has removed",
            "cluster invite suzhou");
    var connector = checks.nodes().getFirst();
    assertThat(connector.state()).isEqualTo(before.nodes().getFirst().state());
    assertThat(checks.allProblems())
        .filteredOn(each -> each.message().contains("cluster shanghai"))
        .hasSize(1);
  }

  private void route(String cluster, RemoteClusterRoutes.State state) {
    var route =
        new RemoteClusterRoutes.Route(state, "cloud1", Instant.now().getEpochSecond() - 600);
    paths.put(
        cluster,
        new RemoteClusterPath(
            cluster,
            route,
            null,
            state == RemoteClusterRoutes.State.DOWN ? "no tunnel" : null,
            List.of(),
            List.of()));
  }

  private void remove(TestCluster cluster) {
    var old = cluster.admission();
    var removed =
        TestPayloads.admission(
            old.name(),
            old.root(),
            old.podCidrs(),
            old.reservedCidrs(),
            old.controlCidr(),
            old.exportNamespaces(),
            old.communities(),
            true);
    set.replace(BEIJING.admit(removed, 99));
  }

  private String broken(String from, String to) throws IOException {
    var link = Objects.requireNonNull(explain(from, to).broken());
    return "%s: %s; %s".formatted(EnumNames.kebab(link.link()), link.message(), link.fix());
  }

  private ConnectivityExplanationReply explain(String from, String to) throws IOException {
    var body =
        node(CONNECTOR)
            .answer(new DiagnosticsRequest.Explain(from, to, null))
            .reply(ConnectivityExplanationReply.class);
    assertThat(JsonSchemas.violations("explain.schema.json", Json.write(body))).isEmpty();
    return body;
  }

  private FabricHealth checks() {
    return node(CONNECTOR).answer(new DiagnosticsRequest.Checks(null)).reply(FabricHealth.class);
  }

  private String failure(DiagnosticsRequest request) {
    return ((ApiResponse.Failure) node(CONNECTOR).answer(request).body()).problem();
  }

  private DiagnosticsService node(int node) {
    var status = new NodeStatusRegistry();
    status.publish(new NodeStatusRegistry.ViewAndPlan(set.view, set.snapshot(node).plan()));
    status.publish(new NodeStatusRegistry.RemoteClusterPaths(new TreeMap<>(paths)));
    var connector =
        Objects.requireNonNull(set.view.grant(BEIJING.subject(CONNECTOR)))
            .payload()
            .fabricAddress();
    return new DiagnosticsService(
        status,
        (_, line, _) -> CompletableFuture.completedStage(node(EDGE).answerRemote(connector, line)),
        (_, to, _, _) -> {
          pinged.add(to.toString());
          return List.of(roundTrip);
        },
        (_, to, tcp, port, _) -> {
          pinged.add((tcp ? "tcp " : "udp ") + to + " " + port);
          return portResult;
        },
        _ -> Optional.empty(),
        List::of,
        Map::of);
  }

  @Test
  void testsPortOfRemotePodInsteadOfPing() throws IOException {
    roundTrip = -1;
    assertThat(explain("edge1", "10.101.1.7:8080").broken()).isNull();
    assertThat(pinged).containsExactly("tcp 10.101.1.7 8080");

    portResult = PortTester.Result.REFUSED;
    assertThat(broken("edge1", "10.101.1.7:8080")).contains("refuses connections");
    portResult = PortTester.Result.NO_REPLY;
    assertThat(broken("edge1", "10.101.1.7:8080"))
        .contains("does not answer", "network policies of cluster shanghai");
    assertThat(explain("edge1", "10.101.1.7:53/udp").broken()).isNull();
  }

  private static RemoteClusterTable clusters(FabricHealth checks) {
    return new RemoteClusterTable(checks.clusters());
  }
}
