// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.acceptance.OverlayNetwork.PORT;
import static io.selvedge.acceptance.OverlayNetwork.assertTransfer;
import static io.selvedge.acceptance.OverlayNetwork.delivers;
import static io.selvedge.acceptance.OverlayNetwork.injects;
import static io.selvedge.acceptance.OverlayNetwork.inside;
import static io.selvedge.acceptance.OverlayNetwork.transfer;
import static io.selvedge.plan.OverlayCluster.AGENT;
import static io.selvedge.plan.OverlayCluster.CONNECTOR;
import static io.selvedge.plan.OverlayCluster.EDGE;
import static io.selvedge.plan.OverlayCluster.FLANNEL;
import static io.selvedge.plan.OverlayCluster.HOST;
import static io.selvedge.plan.OverlayCluster.IPV6_FABRIC;
import static io.selvedge.plan.OverlayCluster.OTHER_EDGE;
import static io.selvedge.plan.OverlayCluster.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.acceptance.OverlayNetwork.Node;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.IpCommandDriver;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.ip.TunnelRouteDriver;
import io.selvedge.driver.nft.BootPacketFilter;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.service.NftServiceTable;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.OverlayCluster;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceFrontend.Kind;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Sends real packets between three clusters, using the real planner and drivers. The host relays
 * between the two members, and the Flannel cluster sends through one connector and receives through
 * the other.
 */
@Tag("kernel")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // The nodes are created in setUp.
class OverlayNetnsIT {
  private static final OverlayCluster MEMBER = IPV6_FABRIC;

  private OverlayNetwork network;

  private Node hostConnector;
  private Node hostEdge;
  private Node connector;
  private Node edge;
  private Node otherEdge;
  private Node receiving;
  private Node sending;
  private Node agent;

  @BeforeAll
  void setUp() throws IOException {

    network = new OverlayNetwork(List.of(MEMBER, FLANNEL));
    hostConnector = network.add(HOST, CONNECTOR);
    hostEdge = network.add(HOST, EDGE);
    connector = network.add(MEMBER, CONNECTOR);
    edge = network.add(MEMBER, EDGE);
    otherEdge = network.add(MEMBER, OTHER_EDGE);
    receiving = network.add(FLANNEL, CONNECTOR);
    sending = network.add(FLANNEL, STANDBY);
    agent = network.add(FLANNEL, AGENT);
    hostEdge.route(Map.of(MEMBER, hostConnector, FLANNEL, hostConnector));
    edge.route(Map.of(HOST, connector, FLANNEL, connector));
    hostConnector.route(Map.of(MEMBER, connector, FLANNEL, receiving));
    connector.route(Map.of(HOST, hostConnector, FLANNEL, hostConnector));
    sending.route(Map.of(HOST, hostConnector, MEMBER, hostConnector));
    receiving.route(Map.of(HOST, sending, MEMBER, sending));
  }

  @AfterAll
  void delete() {
    network.close();
  }

  @Test
  void edgesExchangeLargeTransfersWithTheirOwnAddresses() throws Exception {
    for (boolean v6 : List.of(false, true)) {
      assertTransfer(edge, hostEdge, v6);
      assertTransfer(hostEdge, edge, v6);
      assertTransfer(edge, hostConnector, v6);
    }
  }

  /** The first DSCP is that of the probes. */
  @Test
  void overlayKeepsTheDscpInsideAndForwardsEcn() {
    var table = "table inet tos { chain c { type filter hook %s priority 300; %s; }; }\n";
    var mark =
        "udp dport %d ip6 dscp 0 ip6 ecn ect0 @nh,0,16 set 0x6030"
            .formatted(HostNetworkSettings.OVERLAY_PORT);
    for (int dscp : List.of(5, 46)) {
      var count = "ip dscp %d ip ecn ce counter; ip6 dscp %1$d ip6 ecn ce counter".formatted(dscp);
      edge.host.exec("nft -f -", table.formatted("postrouting", mark));
      hostEdge.pod.exec("nft -f -", table.formatted("input", count));
      try {
        for (boolean v6 : List.of(false, true)) {
          edge.pod.exec(
              "ping -c 1 -w 10 -Q %d %s".formatted(dscp << 2 | 2, hostEdge.podAddress(v6)));
        }
        assertThat(hostEdge.pod.exec("nft list table inet tos")).doesNotContain("packets 0");
      } finally {
        edge.host.exec("nft delete table inet tos");
        hostEdge.pod.exec("nft delete table inet tos");
      }
    }
  }

  @Test
  void flannelPodsKeepTheirAddressesOnAsymmetricAndRelayedPaths() throws Exception {
    for (var cloud : List.of(agent, sending, receiving)) {
      assertTransfer(cloud, edge, false);
      assertTransfer(hostEdge, cloud, false);
      assertThat(cloud.pod.succeeds("ping -c 1 -W 2 " + edge.podAddress(false))).isTrue();
    }
  }

  @Test
  void serviceReachesARemotePodFromPodsAndHosts() throws Exception {
    var service = IpAddress.parse("10.96.0.10");
    for (var cloud : List.of(agent, sending)) {
      assertThat(transfer(cloud.pod, service, hostEdge.pod)).isEqualTo(cloud.podAddress(false));
      assertThat(transfer(cloud.host, service, hostEdge.pod)).isEqualTo(cloud.gateway(false));
    }
    edge.host.exec(
        "nft -f -",
        "table ip proxy { chain pre { type nat hook prerouting priority dstnat;"
            + " ip daddr 10.96.0.10 dnat to 10.100.1.10; }; }\n");
    assertThat(transfer(edge.pod, service, hostEdge.pod)).isEqualTo(edge.podAddress(false));
  }

  @Test
  void remotePodsReachNoPortOfANodeButPingItAndReplyToIt() throws Exception {
    for (var node : List.of(edge, connector, receiving, sending, agent)) {
      for (boolean v6 : node.cluster.equals(FLANNEL) ? List.of(false) : List.of(false, true)) {
        var gateway = node.gateway(v6);
        assertThat(reachesHost(hostEdge, node, v6, PORT)).as("%s", gateway).isFalse();
        assertThat(hostEdge.pod.succeeds("ping -c 1 -W 2 " + gateway)).isTrue();
        assertThat(transfer(node.host, hostEdge.podAddress(v6), hostEdge.pod)).isEqualTo(gateway);
      }
    }
    assertThat(reachesHost(edge, edge, false, PORT)).as("a local pod").isTrue();
  }

  @Test
  void remotePodsReachOnlyExportedHostNetworkEndpoints() throws Exception {
    assertReachesOnlyExportedHostNetworkEndpoints();
  }

  private void assertReachesOnlyExportedHostNetworkEndpoints() throws Exception {
    var backends = List.of(new ServiceFrontend.Backend(IpAddress.parse("192.0.2.9"), PORT));
    var frontends = new ArrayList<ServiceFrontend>();
    var kinds = Map.of(81, Kind.HOST_PORT, 82, Kind.HOST_PORT, 30_083, Kind.NODE_PORT);
    kinds.forEach((port, kind) -> frontends.add(frontend(kind, port, backends, port == 82)));
    frontends.add(frontend(Kind.NODE_PORT_FROM_TUNNEL, 30_083, backends, false));
    edge.host.exec("ip address add 192.0.2.9/32 dev lo");
    try (var table = inside(edge.host, () -> new NftServiceTable(edge.host.commands()))) {
      table.sync(Objects.requireNonNull(ServiceProxyNodeConfig.of(edge.plan)), frontends::forEach);

      assertThat(reachesHost(hostEdge, edge, false, 81)).as("exported").isTrue();
      assertThat(reachesHost(hostEdge, edge, false, 82)).as("not exported").isFalse();
      assertThat(reachesHost(hostEdge, edge, false, 30_083)).as("a NodePort").isFalse();
      assertThat(reachesHost(edge, edge, false, 30_083)).as("a local pod").isTrue();
    } finally {
      edge.host.exec("nft delete table " + NftTableName.SERVICES.fullName());
      edge.host.exec("ip address del 192.0.2.9/32 dev lo");
    }
  }

  private ServiceFrontend frontend(
      Kind kind, int port, List<ServiceFrontend.Backend> backends, boolean restricted) {
    return new ServiceFrontend(
        "default/host",
        new ServiceFrontend.MatchKey(kind, edge.gateway(false), ServiceFrontend.Protocol.UDP, port),
        backends,
        List.of(),
        0,
        List.of(),
        restricted ? List.of() : null);
  }

  /** Returns whether a pod's datagram to a node's gateway address arrives at the host itself. */
  private static boolean reachesHost(Node from, Node to, boolean v6, int port) throws IOException {
    return delivers(
        from.pod, from.podAddress(v6), to.gateway(v6), port, new byte[1], to.host, PORT);
  }

  /** The connectors do not forward here, so the packets can only take the direct device. */
  @Test
  void directTunnelBetweenEdgesPassesTheSameTrafficAsTheOverlay() throws Exception {
    var ends = Map.of(edge, hostEdge, hostEdge, edge, otherEdge, hostEdge);
    ends.forEach((from, to) ->
        from.host.exec(
            "ip route add %s via %s dev ipsec1 onlink table 219"
                .formatted(to.cluster.pods(EDGE, false), to.gateway(false))));
    connector.host.exec("sysctl -q -w net.ipv4.conf.tunl-selvedge.forwarding=0");
    try {
      assertTransfer(edge, hostEdge, false);
      assertTransfer(hostEdge, edge, false);
      assertThat(reachesHost(hostEdge, edge, false, PORT)).as("a port").isFalse();
      assertReachesOnlyExportedHostNetworkEndpoints();

      otherEdge.host.exec("nft delete table inet selvedge");
      long dropped = hostEdge.dropped("spoof_dropped");
      assertThat(otherEdge.pod.succeeds("ping -c 1 -W 1 " + hostEdge.podAddress(false))).isFalse();
      assertThat(hostEdge.dropped("spoof_dropped"))
          .as("an edge outside the Community")
          .isEqualTo(dropped + 1);
    } finally {
      connector.host.exec("sysctl -q -w net.ipv4.conf.tunl-selvedge.forwarding=1");
      otherEdge.apply(otherEdge.plan);
      ends.forEach((from, to) ->
          from.host.exec("ip route del %s table 219".formatted(to.cluster.pods(EDGE, false))));
    }
  }

  @Test
  void podsLearnTheMtuAndSmallerTunnelsFragment() {
    hostConnector.host.exec(
        "ip route add %s dev ipsec1 mtu 1280 table 219".formatted(connector.control()));
    for (boolean v6 : List.of(false, true)) {
      var to = edge.podAddress(v6);
      int fitting = HostNetworkSettings.OVERLAY_MTU - (v6 ? 48 : 28);
      var ping = "ping -c 1 -W 1 -M do -s %d " + to;

      assertThat(hostEdge.pod.succeeds(ping.formatted(fitting + 1))).isFalse();
      assertThat(hostEdge.pod.exec("ip route get " + to))
          .contains("mtu " + HostNetworkSettings.OVERLAY_MTU);
      assertThat(hostEdge.pod.succeeds(ping.formatted(fitting))).isTrue();
      assertThat(hostEdge.pod.succeeds(ping.formatted(fitting))).isTrue();
    }
    hostConnector.host.exec("ip route del %s table 219".formatted(connector.control()));
  }

  @Test
  void edgeOutsideTheCommunityIsDeniedInBothDirections() throws IOException {
    long dropped = hostEdge.dropped("pair_dropped");

    assertThat(hostEdge.pod.succeeds("ping -c 1 -W 0.3 " + otherEdge.podAddress(false))).isFalse();
    assertThat(hostEdge.dropped("pair_dropped")).isEqualTo(dropped + 1);
    assertThat(otherEdge.pod.succeeds("ping -c 1 -W 0.3 " + hostEdge.podAddress(false))).isFalse();
    assertThat(otherEdge.host.succeeds("ip link show " + HostNetworkSettings.OVERLAY_DEVICE))
        .isFalse();
  }

  /** The senders have no filter here, as on a stolen edge or in a hostile cluster. */
  @Test
  void receiversRejectForgedSources() throws Exception {
    var unfiltered = List.of(edge, otherEdge, connector);
    var own = edge.podAddress(false);
    var target = hostEdge.podAddress(false);
    try {
      edge.host.exec("nft delete table inet selvedge");
      otherEdge.host.exec("nft delete table inet selvedge");
      var to = connector.fabric();
      assertThat(injects(edge.host, edge.fabric(), to, own, hostEdge)).isTrue();
      assertThat(injects(edge.host, edge.fabric(), to, connector.podAddress(false), hostEdge))
          .isFalse();
      assertThat(
              injects(edge.host, edge.fabric(), to, MEMBER.pods(AGENT, false).address(9), hostEdge))
          .isFalse();
      assertThat(injects(edge.host, edge.fabric(), to, own, connector))
          .as("local traffic")
          .isFalse();
      assertThat(injects(otherEdge.host, otherEdge.fabric(), to, own, hostEdge)).isFalse();
      assertThat(injects(hostEdge.pod, target, hostEdge.gateway(false), own, hostEdge))
          .as("from a pod")
          .isFalse();
      var loopback = IpAddress.parse("127.0.0.1");
      assertThat(injects(hostEdge.host, loopback, loopback, own, hostEdge))
          .as("from the host")
          .isFalse();

      connector.host.exec("nft delete table inet selvedge");
      var from = connector.control();
      assertThat(injects(connector.host, from, hostConnector.control(), own, hostEdge)).isTrue();
      for (var forged :
          List.of(
              agent.podAddress(false),
              hostConnector.podAddress(false),
              otherEdge.podAddress(false))) {
        assertThat(injects(connector.host, from, hostConnector.control(), forged, hostEdge))
            .as("%s", forged)
            .isFalse();
      }
      assertThat(
              injects(
                  connector.host,
                  from,
                  hostConnector.control(),
                  otherEdge.podAddress(false),
                  agent))
          .as("relayed")
          .isFalse();
    } finally {
      for (var node : unfiltered) {
        node.apply(node.plan);
      }
    }
  }

  @Test
  void controlAddressesExchangeOnlyGossipAndEchoes() throws Exception {
    assertThat(connector.host.succeeds("ping -c 1 -W 2 " + hostConnector.control())).isTrue();
    assertThat(
            delivers(
                connector.host,
                connector.control(),
                hostConnector.control(),
                7946,
                new byte[1],
                hostConnector.host,
                7946))
        .isTrue();
    try {
      sending.host.exec("nft delete table inet selvedge");
      sending.host.exec(
          "ip route replace %s via %s dev ipsec1 onlink table 219"
              .formatted(hostEdge.fabric(), hostConnector.control()));
      assertThat(
              delivers(
                  sending.host,
                  sending.control(),
                  hostConnector.control(),
                  7948,
                  new byte[1],
                  hostConnector.host,
                  7948))
          .isFalse();
      assertThat(
              delivers(
                  sending.host,
                  sending.fabric(),
                  hostConnector.control(),
                  7946,
                  new byte[1],
                  hostConnector.host,
                  7946))
          .isFalse();
      assertThat(
              delivers(
                  sending.host,
                  sending.control(),
                  hostEdge.fabric(),
                  7946,
                  new byte[1],
                  hostEdge.host,
                  7946))
          .isFalse();
    } finally {
      sending.apply(sending.plan);
    }
  }

  @Test
  void hostRelaysProbesBetweenMembers() {
    var from = connector.control();
    var to = receiving.control();
    var route = "ip route replace %s tos 0x14 table 219 encap ip id 1 src %s dst %s dev %s";
    var device = HostNetworkSettings.OVERLAY_DEVICE;
    var relay = hostConnector.control();
    connector.host.exec(route.formatted(to, from, relay, device));
    receiving.host.exec(route.formatted(from, to, relay, device));
    hostConnector.host.exec(route.formatted(to, relay, to, device));
    hostConnector.host.exec(route.formatted(from, relay, from, device));
    var ping = "ping -c 1 -W 1 -Q 0x14 -I %s %s".formatted(from, to);

    assertThat(connector.host.succeeds(ping)).isTrue();
    hostConnector.host.exec("ip route replace unreachable %s tos 0x14 table 219".formatted(to));
    assertThat(connector.host.succeeds(ping)).as("without the host's route").isFalse();
  }

  @Test
  void driversRepairTheOverlayAndRemoveItAfterLeaving() throws IOException {
    var node = network.add(HOST, STANDBY);
    node.route(Map.of(MEMBER, connector));
    node.host.exec("ip link del " + HostNetworkSettings.OVERLAY_DEVICE);
    node.apply(node.plan);
    node.route(Map.of(MEMBER, hostConnector));
    node.route(Map.of(MEMBER, connector));
    node.route(Map.of());
    node.host.exec(
        "nft -f -", BootPacketFilter.of(node.plan).firstEntry().getValue().resource().script());
    assertThat(node.host.exec("nft list set inet selvedge remote4")).contains("10.101.0.0/16");

    node.apply(HOST.plan(STANDBY, HOST.standalone()));

    assertThat(
            node.host.exec("ip -o link")
                + node.host.exec("ip rule")
                + node.host.exec("nft list ruleset"))
        .doesNotContain(HostNetworkSettings.OVERLAY_DEVICE, "244.0.0.0/6");
  }

  @Test
  void kernelWithoutVxlanGetsAFaultAndAllOtherResources() throws IOException {
    var host = network.namespace();
    var script =
        "if [ \"$*\" = 'ip -batch -' ]; then sed 's/type vxlan.*/type missing/' | \"$@\"; else exec"
            + " \"$@\"; fi";
    var commands =
        new CommandRunner(List.of("nsenter", "--net=" + host.path(), "sh", "-c", script, "sh"));
    var driver =
        new IpCommandDriver(
            commands, new TreeSet<>(), new TreeSet<>(), new ProbePodNamespace(commands, "none"));

    driver.apply(
        HostResourceDiff.between(driver.observe(), FLANNEL.plan(CONNECTOR, FLANNEL.joined()).ip()));

    assertThat(driver.findConflict()).asString().contains("modprobe vxlan");
    assertThat(host.exec("ip route")).contains("unreachable 244.0.0.0/6");

    var route = Route.overlay(HOST.range(false), sending.control(), hostConnector.control(), null);
    var planned =
        new PlannedHostResource<KernelIpResource>(
            route, new PlanEntryExplanation("test", List.of()));
    var paths = new TunnelRouteDriver(commands);
    paths.apply(new HostResourceDiff<>(List.of(), List.of(planned)));
    assertThat(paths.observe()).isEmpty();
  }
}
