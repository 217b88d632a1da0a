// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.Fabrics.allows;
import static io.selvedge.plan.OverlayCluster.AGENT;
import static io.selvedge.plan.OverlayCluster.CONNECTOR;
import static io.selvedge.plan.OverlayCluster.EDGE;
import static io.selvedge.plan.OverlayCluster.FLANNEL;
import static io.selvedge.plan.OverlayCluster.HOST;
import static io.selvedge.plan.OverlayCluster.IPV6_FABRIC;
import static io.selvedge.plan.OverlayCluster.OTHER_EDGE;
import static io.selvedge.plan.OverlayCluster.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PacketFilterResource.AllowedOverlaySender;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestPayloads;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the routes and filter elements that nodes plan for other clusters. */
class ClusterSetPlannerTest {
  private static final OverlayCluster MEMBER = IPV6_FABRIC;

  private static <R> List<R> all(NodeNetworkPlan plan, Class<R> type) {
    return Stream.concat(plan.ip().values().stream(), plan.filter().values().stream())
        .<Object>map(PlannedHostResource::resource)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  private static List<Cidr> sources(NodeNetworkPlan plan, IpAddress sender) {
    return all(plan, AllowedOverlaySender.class).stream()
        .filter(each -> each.sender().equals(sender))
        .map(AllowedOverlaySender::source)
        .toList();
  }

  @Test
  void leavesThePlanOfAStandaloneFabricAlone() {
    var view = HOST.standalone();
    var plan = HOST.plan(CONNECTOR, view);

    assertThat(new ClusterSetPlanner(Fabrics.DEFAULTS).addTo(plan, view)).isSameAs(plan);
    assertThat(all(plan, KernelIpResource.OverlayDevice.class))
        .doesNotContain(KernelIpResource.OverlayDevice.BETWEEN_CLUSTERS);
  }

  @Test
  void joiningRemovesNoResourceOtherThanTheFixedRules() {
    for (int node = CONNECTOR; node <= STANDBY; node++) {
      var before = MEMBER.plan(node, MEMBER.standalone());
      var after = MEMBER.plan(node, MEMBER.joined());

      assertThat(after.ip()).containsAllEntriesOf(before.ip());
      assertThat(after.filter()).containsAllEntriesOf(before.filter().headMap("static rules "));
    }
  }

  @Test
  void onlyTheConnectorsOfTheNewcomerTranslate() {
    var member = OverlayCluster.EQUAL_IPV6_FABRIC;
    var members = List.of(member, OverlayCluster.EQUAL_FLANNEL);
    for (int node = CONNECTOR; node <= STANDBY; node++) {
      var plan = member.plan(node, member.joined());
      var translation = all(plan, PacketFilterResource.FixedRules.class).getFirst().translation();

      assertThat(translation)
          .isEqualTo(
              node == CONNECTOR || node == STANDBY
                  ? new OverlayAddressTranslation(
                      member.translation(), member.admission().podCidrs())
                  : null);
      assertThat(all(plan, Route.class))
          .filteredOn(Route::failsClosed)
          .map(Route::to)
          .containsAll(member.translation().aliases().keySet())
          .containsAll(member.translation().own().values());
      assertThat(all(HOST.plan(node, HOST.joined(members)), PacketFilterResource.FixedRules.class))
          .isEqualTo(all(HOST.plan(node, HOST.joined()), PacketFilterResource.FixedRules.class));
    }
  }

  @Test
  void translatingConnectorChecksExposedSourcesAndLocalPairs() {
    var member = OverlayCluster.EQUAL_IPV6_FABRIC;
    var plan = member.plan(CONNECTOR, member.joined());
    var remote = member.see(HOST, HOST.pods(EDGE, false));

    assertThat(sources(plan, HOST.controlAddress(CONNECTOR)))
        .contains(HOST.range(false))
        .noneMatch(remote::overlaps);
    assertThat(allows(plan, remote, member.pods(EDGE, false))).isTrue();
    assertThat(allows(plan, remote, HOST.see(member, member.pods(EDGE, false)))).isFalse();
  }

  @Test
  void hostCannotBlockAddressesWithAnExposedPrefix() {
    // The prefixes are public, or contain a connector or the Services.
    for (var exposed : List.of("8.8.8.0/24", "192.0.2.0/24", "10.96.0.0/24")) {
      var view = translatedByHost("10.101.0.0/24", exposed);

      assertThat(view.clusterSet().translation().translates()).isTrue();
      assertThat(all(MEMBER.plan(EDGE, view), Route.class))
          .filteredOn(Route::failsClosed)
          .map(Route::to)
          .noneMatch(Cidr.parse(exposed)::overlaps);
    }
  }

  /** The profile still has the addresses that it had before the host changed the admission. */
  @Test
  void hostCannotReachOtherNetworksByTranslatingThemToThePodCidr() {
    var lan = Cidr.parse("192.168.0.0/16");
    var view = translatedByHost(lan.toString(), "10.101.0.0/16");

    assertThat(view.clusterSet().translation().translates()).isTrue();
    assertThat(all(MEMBER.plan(CONNECTOR, view), PacketFilterResource.AllowedCidrPair.class))
        .noneMatch(pair -> pair.destination().overlaps(lan));
    assertThat(all(MEMBER.plan(CONNECTOR, view), PacketFilterResource.CommunityCidr.class))
        .noneMatch(member -> member.cidr().overlaps(lan));
  }

  private static TrustedFabricView translatedByHost(String local, String exposed) {
    var own = new TreeMap<>(Map.of(Cidr.parse(local), Cidr.parse(exposed)));
    var admission =
        MEMBER
            .admission()
            .withAddresses(
                new TreeSet<>(own.values()),
                new TreeSet<>(),
                new ClusterCidrTranslation(own, new TreeMap<>()));
    return MEMBER.joined().with(HOST.keys().admit(admission, 2));
  }

  @Test
  void everyNodeFailsClosedEvenWithoutAGrant() {
    for (var cluster : List.of(MEMBER, FLANNEL)) {
      var view = cluster.joined();
      for (int node : List.of(CONNECTOR, EDGE, OTHER_EDGE, AGENT, 99)) {
        assertThat(all(cluster.plan(node, view), Route.class))
            .filteredOn(Route::failsClosed)
            .map(Route::to)
            .contains(ClusterSetAdmission.CONTROL_RANGE)
            .containsAll(view.clusterSet().remoteCidrs());
      }
    }
  }

  @Test
  void everyNodeStillFailsClosedAfterLeavingAndWhileJoiningAgain() {
    for (var cluster : List.of(MEMBER, FLANNEL)) {
      var remote = cluster.joined().clusterSet().remoteCidrs();
      var subject = new RecordSubjectId(cluster.keys().name(), "membership");
      for (boolean active : List.of(false, true)) {
        var membership =
            new ClusterSetMembership(
                HOST.keys().name(),
                HOST.keys().root().key(),
                active,
                remote,
                new TreeSet<>(),
                new TreeSet<>(),
                0);
        var view =
            cluster
                .standalone()
                .with(
                    cluster
                        .keys()
                        .authority()
                        .sign(
                            subject,
                            new ReplicationScope.Fabric(),
                            new RecordVersion(1, 2),
                            membership));
        for (int node : List.of(CONNECTOR, EDGE, OTHER_EDGE, AGENT, 99)) {
          var plan = cluster.plan(node, view);

          assertThat(all(plan, Route.class))
              .filteredOn(Route::failsClosed)
              .map(Route::to)
              .containsAll(remote);
          assertThat(all(plan, PacketFilterResource.ClusterCidr.class))
              .map(PacketFilterResource.ClusterCidr::cidr)
              .containsAll(remote);
          assertThat(all(plan, PacketFilterResource.RemoteClusterCidr.class))
              .map(PacketFilterResource.RemoteClusterCidr::cidr)
              .containsAll(remote);
          assertThat(KernelIpResource.OverlayDevice.isPlanned(plan)).isFalse();
        }
      }
    }
  }

  @Test
  void onlyEdgesInASharedCommunityGetPairsAndTheOverlay() {
    var inside = MEMBER.plan(EDGE, MEMBER.joined());
    var outside = MEMBER.plan(OTHER_EDGE, MEMBER.joined());

    for (boolean v6 : List.of(false, true)) {
      assertThat(allows(inside, MEMBER.pods(EDGE, v6), HOST.pods(AGENT, v6))).isTrue();
      assertThat(allows(inside, FLANNEL.pods(EDGE, v6), MEMBER.pods(EDGE, v6))).isTrue();
      assertThat(allows(inside, MEMBER.pods(EDGE, v6), HOST.pods(OTHER_EDGE, v6))).isFalse();
      assertThat(allows(inside, MEMBER.pods(AGENT, v6), HOST.pods(EDGE, v6))).isFalse();
      assertThat(allows(outside, MEMBER.pods(OTHER_EDGE, v6), HOST.pods(EDGE, v6))).isFalse();
    }
    assertThat(KernelIpResource.OverlayDevice.isPlanned(inside)).isTrue();
    assertThat(KernelIpResource.OverlayDevice.isPlanned(outside)).isFalse();
    assertThat(all(outside, PacketFilterResource.ClusterCidr.class))
        .map(PacketFilterResource.ClusterCidr::cidr)
        .contains(HOST.range(false), ClusterSetAdmission.CONTROL_RANGE);
    assertThat(Objects.requireNonNull(ServiceProxyNodeConfig.of(inside)).reservedPorts())
        .contains(HostNetworkSettings.OVERLAY_PORT);
  }

  @Test
  void connectorLimitsEachSenderToItsOwnPrefixes() {
    var plan = MEMBER.plan(CONNECTOR, MEMBER.joined());

    assertThat(plan.hasAddress(MEMBER.controlAddress(CONNECTOR))).isTrue();
    assertThat(sources(plan, MEMBER.fabricAddress(EDGE)))
        .containsExactlyInAnyOrder(MEMBER.pods(EDGE, false), MEMBER.pods(EDGE, true));
    assertThat(sources(plan, MEMBER.fabricAddress(OTHER_EDGE))).isEmpty();
    assertThat(sources(plan, FLANNEL.controlAddress(STANDBY)))
        .containsExactlyInAnyOrder(
            FLANNEL.range(false), FLANNEL.range(true), Cidr.parse("244.2.0.0/16"));
    assertThat(sources(plan, HOST.controlAddress(CONNECTOR)))
        .containsExactlyInAnyOrder(
            HOST.range(false),
            HOST.range(true),
            FLANNEL.range(false),
            FLANNEL.range(true),
            Cidr.parse("244.0.0.0/16"),
            Cidr.parse("244.2.0.0/16"));
    assertThat(all(plan, Route.class))
        .filteredOn(route -> route.table() == HostNetworkSettings.INBOUND_OVERLAY_TABLE)
        .map(route -> Objects.requireNonNull(route.encapsulation()).destination())
        .containsOnly(
            MEMBER.fabricAddress(EDGE), MEMBER.fabricAddress(AGENT), MEMBER.fabricAddress(STANDBY));
  }

  @Test
  void onlyTheHostRelaysAndOnlyWithinACommunity() {
    var host = HOST.plan(CONNECTOR, HOST.joined());
    var member = MEMBER.plan(CONNECTOR, MEMBER.joined());

    assertThat(allows(host, MEMBER.pods(EDGE, false), FLANNEL.pods(AGENT, false))).isTrue();
    assertThat(allows(host, MEMBER.pods(OTHER_EDGE, false), FLANNEL.pods(AGENT, false))).isFalse();
    assertThat(allows(member, HOST.pods(EDGE, false), FLANNEL.pods(EDGE, false))).isFalse();
  }

  @Test
  void scatteredPrefixesOfAMemberDoNotMultiplyOnTheHost() {
    var keys = FLANNEL.keys();
    var scattered = new TreeSet<Cidr>();
    for (int i = 0; i < MemberClusterProfile.MAX_CLOUD_PREFIXES; i++) {
      scattered.add(FLANNEL.range(false).address(2L * i).asCidr());
    }
    var old = keys.profile();
    var members = new TreeMap<>(old.members());
    members.put(ClusterSetAdmission.CLOUD_MEMBER, scattered);
    var profile = new MemberClusterProfile("", "", old.trust(), old.connectors(), members, false);

    var plan = HOST.plan(CONNECTOR, HOST.joined().with(keys.sign(keys.authority(), profile, 9)));

    assertThat(allows(plan, MEMBER.pods(EDGE, false), scattered.last())).isTrue();
    assertThat(allows(plan, HOST.pods(EDGE, false), scattered.last())).isTrue();
    assertThat(allows(plan, HOST.pods(EDGE, false), FLANNEL.range(false))).isFalse();
    assertThat(
            all(plan, AllowedCidrPair.class).size()
                + all(plan, PacketFilterResource.CommunityCidr.class).size())
        .isLessThan(10 * scattered.size());
  }

  @Test
  void removedClusterStaysUnreachableAndLosesAllRights() {
    var old = FLANNEL.admission();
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
    var planner = new IncrementalPlanner(MEMBER.keys().subject(CONNECTOR), Fabrics.DEFAULTS);
    var view = MEMBER.joined();
    assertThat(planner.next(view)).isSameAs(planner.next(view));

    view = view.with(HOST.keys().admit(removed, 2));
    var plan = planner.next(view);

    assertThat(plan).isEqualTo(MEMBER.plan(CONNECTOR, view));
    assertThat(plan.ip()).containsKey(Route.unreachable(FLANNEL.range(false)).key());
    assertThat(allows(plan, MEMBER.pods(EDGE, false), FLANNEL.pods(EDGE, false))).isFalse();
    assertThat(sources(plan, FLANNEL.controlAddress(CONNECTOR))).isEmpty();
    assertThat(sources(plan, HOST.controlAddress(CONNECTOR))).doesNotContain(FLANNEL.range(false));
  }

  @Test
  void cloudAgentFollowsTheConnectorsThatReachACluster() {
    var planner = new IncrementalPlanner(FLANNEL.keys().subject(AGENT), Fabrics.DEFAULTS);
    var prefix = HOST.pods(AGENT, false);
    var view = FLANNEL.joined();
    assertThat(planner.next(view).cloud().connectorsByRemotePrefix().get(prefix)).isEmpty();

    var plan =
        planner.next(
            view.with(FLANNEL.route(CONNECTOR, HOST, State.DOWN))
                .with(FLANNEL.route(STANDBY, HOST, State.DIRECT)));

    assertThat(plan.cloud().connectorsByRemotePrefix().get(prefix))
        .containsExactly(
            FLANNEL.pods(STANDBY, false).gateway(), FLANNEL.pods(STANDBY, true).gateway());
    assertThat(plan.cloud().connectorsByRemotePrefix())
        .doesNotContainKey(HOST.pods(OTHER_EDGE, false));
    assertThat(KernelIpResource.OverlayDevice.isPlanned(plan)).isFalse();
  }

  @Test
  void cloudAgentPrefersARelayingConnectorToOneWithoutATunnel() {
    var view =
        FLANNEL
            .joined()
            .with(FLANNEL.route(CONNECTOR, HOST, State.RELAYED))
            .with(FLANNEL.route(STANDBY, HOST, State.DIRECT));
    var plan = FLANNEL.plan(AGENT, view);

    var ranked =
        RemoteClusterRouteRewriter.of(plan, view, Set.of(FLANNEL.keys().subject(CONNECTOR)));

    assertThat(ranked.cloud().connectorsByRemotePrefix().get(HOST.pods(AGENT, false)))
        .startsWith(FLANNEL.pods(CONNECTOR, false).gateway())
        .contains(FLANNEL.pods(STANDBY, false).gateway());
    assertThat(RemoteClusterRouteRewriter.of(plan, view, Set.of())).isEqualTo(plan);
  }

  @Test
  void controlAddressIsOnTheDeviceThatCalicoIgnores() {
    var calico = new OverlayCluster(FLANNEL.keys(), Cni.CALICO, FLANNEL.fabric());

    assertThat(all(calico.plan(CONNECTOR, calico.joined()), KernelIpResource.Address.class))
        .contains(
            new KernelIpResource.Address(
                calico.controlAddress(CONNECTOR), HostNetworkSettings.OWN_DEVICE_WITH_CALICO));
  }

  @Test
  void lanThatOverlapsAnotherClusterStaysReachableAndIsReported() {
    var lan = HOST.pods(EDGE, false);
    var network = new UnderlayPrefixesAndRoutes(new TreeSet<>(List.of(lan)), new TreeMap<>());
    var view = MEMBER.joined();

    var inside = network.withOverlapExceptions(MEMBER.plan(EDGE, view), view);
    var outside = network.withOverlapExceptions(MEMBER.plan(OTHER_EDGE, view), view);

    assertThat(network.overlaps(view)).containsEntry(lan, HOST.range(false));
    assertThat(inside.filter())
        .as("packets for remote pods must not reach the LAN")
        .containsKey(new PacketFilterResource.OverlappingUnderlayPrefix(lan).key())
        .doesNotContainKey(new PacketFilterResource.UnallocatedLanOverlap(lan).key());
    assertThat(outside.filter())
        .containsKey(new PacketFilterResource.UnallocatedLanOverlap(lan).key());
  }
}
