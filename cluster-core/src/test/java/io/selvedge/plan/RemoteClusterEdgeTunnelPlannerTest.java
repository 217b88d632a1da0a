// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.OverlayCluster.CONNECTOR;
import static io.selvedge.plan.OverlayCluster.EDGE;
import static io.selvedge.plan.OverlayCluster.FLANNEL;
import static io.selvedge.plan.OverlayCluster.HOST;
import static io.selvedge.plan.OverlayCluster.OTHER_EDGE;
import static io.selvedge.plan.OverlayCluster.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the tunnel between the edges of two clusters with equal node names and fabric CIDRs. */
class RemoteClusterEdgeTunnelPlannerTest {
  private static final RecordSubjectId REMOTE = new RecordSubjectId("suzhou", "edge1");
  private static final NatMapping HOST_NAT = mapping("203.0.113.1", false);
  private static final NatMapping REMOTE_NAT = mapping("203.0.113.2", false);
  private static final TrustedFabricView VIEW = HOST.joined().with(HOST.report(EDGE, HOST_NAT));

  @Test
  void bothEndsPlanMatchingTunnelsForTheirPodCidrsOnly() {
    var here = connection(plan(behindNat(FLANNEL, REMOTE_NAT)), REMOTE);
    var view =
        FLANNEL
            .joined()
            .with(FLANNEL.report(EDGE, REMOTE_NAT))
            .with(HOST.export(CONNECTOR, behindNat(HOST, HOST_NAT)));
    var there = connection(FLANNEL.plan(EDGE, view), new RecordSubjectId("beijing", "edge1"));

    assertThat(List.of(here.localId(), here.remoteId()))
        .containsExactly("edge1@beijing", "edge1@suzhou")
        .containsExactly(there.remoteId(), there.localId());
    assertThat(List.of(here.localKey(), here.remoteKey()))
        .containsExactly(there.remoteKey(), there.localKey());
    assertThat(here.remoteSelectors())
        .containsExactly(FLANNEL.pods(EDGE, false), FLANNEL.pods(EDGE, true))
        .isEqualTo(there.localSelectors());
    assertThat(here.localSelectors()).isEqualTo(there.remoteSelectors());
    assertThat(here.transit()).isNull();
    assertThat(here.remoteAddresses()).containsExactly(REMOTE_NAT.address());
    assertThat(List.of(here.initiator(), there.initiator())).containsExactly(true, false);
    assertThat(here.remoteEdgeReqid()).isBetween(0x2000_0000, 0x3fff_ffff);
  }

  @Test
  void tunnelsToOtherClustersRequirePostQuantumIfTheFabricDoes() {
    var settings = Fabrics.requiringPostQuantum(Objects.requireNonNull(VIEW.settings()).payload());
    var view =
        VIEW.with(FLANNEL.export(CONNECTOR, behindNat(FLANNEL, REMOTE_NAT)))
            .with(
                HOST.keys()
                    .authority()
                    .sign(
                        new RecordSubjectId("beijing", "fabric"),
                        new ReplicationScope.Fabric(),
                        new RecordVersion(9, 9),
                        settings));

    assertThat(connection(HOST.plan(EDGE, view), REMOTE).postQuantumOnly()).isTrue();
    assertThat(
            HOST.plan(CONNECTOR, view).clusterPaths().tunnels().stream()
                .flatMap(RemoteClusterPathPlan.Tunnel::connections))
        .isNotEmpty()
        .allMatch(Connection::postQuantumOnly);
  }

  @Test
  void remoteEdgeIsNoPeerAndChangesNoFilterRule() {
    var relayed = HOST.plan(EDGE, VIEW);
    var plan = plan(behindNat(FLANNEL, REMOTE_NAT));
    assertThat(plan.peers()).isEqualTo(relayed.peers());
    assertThat(plan.filter()).isEqualTo(relayed.filter());
    assertThat(plan.direct()).containsKey(connection(plan, REMOTE).key());
    assertThat(plan.ip().values())
        .map(PlannedHostResource::resource)
        .containsAll(
            PeerIndependentNodePlan.probeRules(HOST.pods(EDGE, false).gateway(), Fabrics.DEFAULTS));
  }

  @Test
  void onlyEdgesInTheCommunityGetTunnels() {
    var view = VIEW.with(FLANNEL.export(CONNECTOR, at("203.0.113.2")));
    for (int node : List.of(CONNECTOR, OTHER_EDGE, OverlayCluster.AGENT)) {
      assertThat(HOST.plan(node, view).clusterPaths().edges()).isEmpty();
    }
    var unlisted = new ExportedEdge("edge2", FLANNEL.ikeKey(EDGE), List.of(), 0, REMOTE_NAT);
    assertThat(plan(unlisted).clusterPaths().edges()).isEmpty();
  }

  @Test
  void edgeWithoutRecordOrKeyStaysOnTheRelay() {
    for (var plan : List.of(HOST.plan(EDGE, VIEW), plan(at("203.0.113.2").withdrawn()))) {
      assertRelayed(plan, "does not offer a direct tunnel");
    }
  }

  @Test
  void stoppedConnectorCannotKeepARevokedKeyValid() {
    var edge = at("203.0.113.2");
    var view =
        VIEW.with(FLANNEL.export(CONNECTOR, edge)).with(FLANNEL.export(STANDBY, edge.withdrawn()));
    assertRelayed(HOST.plan(EDGE, view), "list different keys");
  }

  @Test
  void sendsNoIkeToProtectedAddresses() {
    for (var address :
        List.of(
            "10.100.0.5",
            "10.101.0.5",
            "10.96.0.1",
            "100.71.0.10",
            "244.0.0.10",
            "127.0.0.1",
            "169.254.169.254",
            "224.0.0.1",
            "192.0.2.1")) {
      assertRelayed(plan(at(address)), "may not send IKE");
      assertRelayed(plan(behindNat(FLANNEL, mapping(address, true))), "may not send IKE");
    }
    assertThat(connection(plan(at("10.96.0.1", "203.0.113.2")), REMOTE).remoteAddresses())
        .containsExactly(IpAddress.parse("203.0.113.2"));
  }

  @Test
  void twoSymmetricNatsStayOnTheRelay() {
    var view =
        HOST.joined()
            .with(HOST.report(EDGE, mapping("203.0.113.1", true)))
            .with(FLANNEL.export(CONNECTOR, behindNat(FLANNEL, mapping("203.0.113.2", true))));
    var peer = Objects.requireNonNull(HOST.plan(EDGE, view).clusterPaths().edges().get(REMOTE));
    assertThat(peer.connection()).isNull();
    assertThat(peer.reason().rule()).contains("symmetric");
  }

  @Test
  void pairThatNeedsTranslationStaysOnTheRelay() {
    var old = FLANNEL.admission();
    var aliases = new TreeMap<>(Map.of(Cidr.parse("100.65.0.0/16"), HOST.range(false)));
    var translated =
        old.withAddresses(
            old.podCidrs(),
            old.retainedCidrs(),
            new ClusterCidrTranslation(new TreeMap<>(), aliases));
    var view =
        VIEW.with(HOST.keys().admit(translated, 2))
            .with(FLANNEL.export(CONNECTOR, at("203.0.113.2")));
    assertRelayed(HOST.plan(EDGE, view), "translate");
  }

  @Test
  void exhaustedDataBudgetEndsTheTunnel() {
    var exhausted = new SelectedUplinks(List.of(), List.of(), null, true, List.of());
    assertRelayed(
        exhausted.applyTo(plan(at("203.0.113.2")), UnderlayPrefixesAndRoutes.UNKNOWN),
        "data budget");
  }

  @Test
  void incrementalPlanIsReusedAndEqualsTheFullPlan() {
    var planner = new IncrementalPlanner(HOST.keys().subject(EDGE), Fabrics.DEFAULTS);
    var direct = VIEW.with(FLANNEL.export(CONNECTOR, at("203.0.113.2")));
    for (var view : List.of(VIEW, direct, HOST.standalone(), direct, VIEW)) {
      assertThat(planner.next(view)).isEqualTo(HOST.plan(EDGE, view)).isSameAs(planner.next(view));
    }
  }

  private static void assertRelayed(NodeNetworkPlan plan, String reason) {
    assertThat(plan.clusterPaths().relayedEdges().get(REMOTE)).contains(reason);
    assertThat(plan.clusterPaths().edges()).isEmpty();
    assertThat(plan.direct().keySet()).noneMatch(key -> key.contains("@"));
  }

  private static NodeNetworkPlan plan(ExportedEdge remote) {
    return HOST.plan(EDGE, VIEW.with(FLANNEL.export(CONNECTOR, remote)));
  }

  private static Connection connection(NodeNetworkPlan plan, RecordSubjectId edge) {
    return Objects.requireNonNull(
        Objects.requireNonNull(plan.clusterPaths().edges().get(edge)).connection());
  }

  private static ExportedEdge at(String... addresses) {
    var parsed = Stream.of(addresses).map(IpAddress::parse).toList();
    return new ExportedEdge("edge1", FLANNEL.ikeKey(EDGE), parsed, 0, null);
  }

  private static ExportedEdge behindNat(OverlayCluster cluster, NatMapping mapping) {
    return new ExportedEdge("edge1", cluster.ikeKey(EDGE), List.of(), 0, mapping);
  }

  private static NatMapping mapping(String address, boolean varies) {
    return new NatMapping(IpAddress.parse(address), Connection.NAT_PORT, varies);
  }
}
