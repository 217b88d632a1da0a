// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.acceptance.OverlayNetwork.PORT;
import static io.selvedge.acceptance.OverlayNetwork.assertTransfer;
import static io.selvedge.acceptance.OverlayNetwork.injects;
import static io.selvedge.acceptance.OverlayNetwork.inside;
import static io.selvedge.acceptance.OverlayNetwork.transfer;
import static io.selvedge.plan.OverlayCluster.AGENT;
import static io.selvedge.plan.OverlayCluster.CONNECTOR;
import static io.selvedge.plan.OverlayCluster.EDGE;
import static io.selvedge.plan.OverlayCluster.HOST;
import static io.selvedge.plan.OverlayCluster.OTHER_EDGE;
import static io.selvedge.plan.OverlayCluster.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.acceptance.OverlayNetwork.Node;
import io.selvedge.driver.nft.BootPacketFilter;
import io.selvedge.driver.nft.DropCounters;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.OverlayCluster;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Sends real packets between three clusters whose pods have equal addresses, using the real planner
 * and drivers. Both members translate, and the host relays between them. Each member sends through
 * one connector and receives through the other, and its first connector hands packets to the
 * second.
 */
@Tag("kernel")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TranslationNetnsIT {
  private static final OverlayCluster MEMBER = OverlayCluster.EQUAL_IPV6_FABRIC;
  private static final OverlayCluster FLANNEL = OverlayCluster.EQUAL_FLANNEL;
  private static final List<Boolean> FAMILIES = List.of(false, true);

  private OverlayNetwork network;
  private Node hostConnector;
  private Node hostEdge;
  private Node connector;
  private Node sibling;
  private Node edge;
  private Node receiving;
  private Node sending;
  private Node agent;

  /** Checks the packets between two pods. */
  private interface PairCheck {
    void run(Node from, Node to, boolean v6) throws Exception;
  }

  @BeforeAll
  void setUp() throws IOException {
    network = new OverlayNetwork(List.of(MEMBER, FLANNEL));
    hostConnector = network.add(HOST, CONNECTOR);
    hostEdge = network.add(HOST, EDGE);
    connector = network.add(MEMBER, CONNECTOR);
    sibling = network.add(MEMBER, STANDBY);
    edge = network.add(MEMBER, EDGE);
    receiving = network.add(FLANNEL, CONNECTOR);
    sending = network.add(FLANNEL, STANDBY);
    agent = network.add(FLANNEL, AGENT);
    hostEdge.route(Map.of(MEMBER, hostConnector, FLANNEL, hostConnector));
    edge.route(Map.of(HOST, connector, FLANNEL, connector));
    sibling.route(Map.of(HOST, hostConnector, FLANNEL, hostConnector));
    sending.route(Map.of(HOST, hostConnector, MEMBER, hostConnector));
    receiving.route(Map.of(HOST, sending, MEMBER, sending));
    restoreRoutes();
  }

  @AfterEach
  void restoreRoutes() throws IOException {
    hostConnector.route(Map.of(MEMBER, connector, FLANNEL, receiving));
    connector.route(Map.of(HOST, sibling, FLANNEL, sibling));
  }

  @AfterAll
  void delete() {
    network.close();
  }

  /** Runs a check in both directions for each kind of path. */
  private void forEachPair(PairCheck check) throws Exception {
    for (var member : List.of(edge, connector, sibling)) {
      for (boolean v6 : FAMILIES) {
        check.run(member, hostEdge, v6);
        check.run(hostEdge, member, v6);
      }
    }
    for (var cloud : List.of(agent, sending, receiving)) {
      for (var other : List.of(edge, hostEdge)) {
        check.run(cloud, other, false);
        check.run(other, cloud, false);
      }
    }
  }

  @Test
  void podsWithEqualAddressesExchangeLargeTransfers() throws Exception {
    for (boolean v6 : FAMILIES) {
      assertThat(edge.podAddress(v6)).isEqualTo(hostEdge.podAddress(v6));
    }
    assertThat(edge.see(hostEdge, false)).hasToString("172.20.1.10");
    assertThat(hostEdge.see(edge, false)).hasToString("10.101.129.10");
    assertThat(hostEdge.see(edge, true)).isEqualTo(IpAddress.parse("fd41:0:0:8001::a"));

    forEachPair(OverlayNetwork::assertTransfer);
  }

  @Test
  void datagramsArriveIntactWithAndWithoutFragments() throws Exception {
    forEachPair((from, to, v6) -> {
      // The ping teaches the pod the overlay's MTU, which would cost the first datagram.
      from.pod.succeeds("ping -c 1 -W 1 -M do -s 1340 " + from.see(to, v6));
      try (var in = inside(to.pod, () -> new DatagramSocket(PORT));
          var out = inside(from.pod, DatagramSocket::new)) {
        in.setSoTimeout(5_000);
        for (int size : List.of(1, 9_001)) {
          byte[] data = new byte[size];
          new Random(size).nextBytes(data);
          out.send(new DatagramPacket(data, size, from.see(to, v6).toInetAddress(), PORT));
          var received = new DatagramPacket(new byte[size], size);
          in.receive(received);
          assertThat(received.getData()).isEqualTo(data);
          assertThat(received.getAddress()).isEqualTo(to.see(from, v6).toInetAddress());
        }
      }
    });
  }

  @Test
  void portUnreachableReachesTheSocket() throws Exception {
    forEachPair((from, to, v6) -> assertPortUnreachable(from, from.see(to, v6)));
  }

  private static void assertPortUnreachable(Node from, IpAddress to) throws IOException {
    try (var socket = inside(from.pod, DatagramSocket::new)) {
      socket.connect(to.toInetAddress(), 9);
      socket.setSoTimeout(5_000);
      socket.send(new DatagramPacket(new byte[3], 3));
      assertThatThrownBy(() -> socket.receive(new DatagramPacket(new byte[1], 1)))
          .as("from %s to %s", from.fabric(), to)
          .isInstanceOf(PortUnreachableException.class);
    }
  }

  /** Linux ignores the checksum of a quoted header, but a NAT must verify it (RFC 5508, 4.1). */
  @Test
  void quotedIpv4HeaderHasAValidChecksum() throws Exception {
    for (var pair :
        List.of(List.of(edge, hostEdge), List.of(hostEdge, edge), List.of(agent, edge))) {
      var from = pair.getFirst();
      // Each set stores one word of the quoted header.
      var script = new StringBuilder("table ip quoted\ndelete table ip quoted\n");
      for (int offset = 64; offset < 224; offset += 32) {
        script.append(
            """
            table ip quoted {
              set word%1$d { typeof @th,%1$d,32; flags dynamic; size 8; }
              chain input%1$d { type filter hook input priority 0; icmp type 3 add @word%1$d { @th,%1$d,32 }; }
            }
            """
                .formatted(offset));
      }
      from.pod.exec("nft -f -", script.toString());
      assertPortUnreachable(from, from.see(pair.getLast(), false));
      var words =
          Pattern.compile("0x(\\p{XDigit}+)")
              .matcher(from.pod.exec("nft list sets"))
              .results()
              .map(word -> Long.parseLong(word.group(1), 16))
              .toList();
      assertThat(words).hasSize(5);
      assertThat(words.stream().mapToLong(word -> word).sum() % 0xffff).isZero();
    }
  }

  /** The errors come from a translating connector and from nodes on both of its sides. */
  @Test
  void nodesOfTheOtherClusterReportAnExpiredTtl() {
    for (boolean v6 : FAMILIES) {
      assertReports(hostConnector, edge, hostEdge, v6, 4);
      assertReports(hostEdge, edge, hostEdge, v6, 5);
      assertReports(connector, hostEdge, edge, v6, 3);
      assertReports(edge, hostEdge, edge, v6, 4);
    }
  }

  private static void assertReports(Node hop, Node from, Node to, boolean v6, int ttl) {
    // A node that forwards IPv6 packets through their incoming device, as the first connector
    // does, spends the destination's allowance of ICMPv6 errors on redirects.
    hop.host.exec("sysctl -w net.ipv4.icmp_ratelimit=0 net.ipv6.icmp.ratelimit=0");
    var reporter = from.cluster.see(hop.cluster, hop.gateway(v6));
    var ping = "ping -n -c 1 -W 2 -t %d %s || true".formatted(ttl, from.see(to, v6));
    var output = from.pod.exec("sh", ping);
    var error = Pattern.compile("From (\\S+) .*exceeded").matcher(output);
    assertThat(error.results().map(each -> IpAddress.parse(each.group(1))))
        .as(() -> ping + "\n" + output + hop.host.exec("nstat -as Icmp*"))
        .containsExactly(reporter);
  }

  /**
   * The last node has the small MTU, so its error passes the translation. The MTU shrinks after the
   * handshake, because the node would otherwise clamp the segment size.
   */
  @Test
  void transfersDiscoverASmallerPathMtu() throws Exception {
    for (var pair :
        List.of(List.of(edge, hostEdge), List.of(hostEdge, edge), List.of(agent, edge))) {
      var from = pair.getFirst();
      var to = pair.getLast();
      for (boolean v6 : from.equals(agent) ? List.of(false) : FAMILIES) {
        var route = "ip route %s " + to.podAddress(v6) + " dev cni0 mtu lock 1290";
        try {
          transfer(from.pod, from.see(to, v6), to.pod, () -> to.host.exec(route.formatted("add")));
          assertThat(from.pod.exec("ip route get " + from.see(to, v6))).contains("mtu 1290");
        } finally {
          to.host.exec(route.formatted("del"));
          from.pod.exec("sh", "ip route flush cache; ip -6 route flush cache");
        }
      }
    }
  }

  /** Fragmentation also completes the offloaded TCP checksums, so the receiver verifies them. */
  @Test
  void tunnelWithASmallerMtuFragmentsTheOuterPackets() throws Exception {
    var route = "ip route %s " + hostConnector.control() + " dev ipsec1 mtu 1280 table 219";
    sibling.host.exec(route.formatted("add"));
    try {
      for (boolean v6 : FAMILIES) {
        assertTransfer(edge, hostEdge, v6);
      }
    } finally {
      sibling.host.exec(route.formatted("del"));
    }
  }

  @Test
  void serviceNatPrecedesTheTranslation() throws Exception {
    var service = IpAddress.parse("10.96.0.10");
    for (var cloud : List.of(agent, sending)) {
      assertThat(transfer(cloud.pod, service, hostEdge.pod)).isEqualTo(hostEdge.see(cloud, false));
      assertThat(transfer(cloud.host, service, hostEdge.pod))
          .isEqualTo(HOST.see(FLANNEL, cloud.gateway(false)));
      assertPortUnreachable(cloud, service);
    }
  }

  @Test
  void connectionSurvivesAChangeOfConnectorsAndOfTheRules() throws Exception {
    try (var listener = inside(hostEdge.pod, () -> new ServerSocket(PORT));
        var client =
            inside(edge.pod, () -> new Socket(edge.see(hostEdge, false).toInetAddress(), PORT));
        var server = listener.accept()) {
      hostConnector.route(Map.of(MEMBER, sibling, FLANNEL, receiving));
      connector.route(Map.of(HOST, hostConnector, FLANNEL, hostConnector));
      sibling.host.exec("nft delete table inet selvedge");
      sibling.apply(sibling.plan);

      for (var ends : List.of(List.of(client, server), List.of(server, client))) {
        ends.getFirst().getOutputStream().write(7);
        ends.getLast().setSoTimeout(5_000);
        assertThat(ends.getLast().getInputStream().read()).isEqualTo(7);
      }
    }
  }

  @Test
  void edgeCannotPoseAsTheRemotePodWithItsAddress() throws IOException {
    var own = edge.podAddress(false);
    try {
      edge.host.exec("nft delete table inet selvedge");
      var to = connector.fabric();
      assertThat(injects(edge.host, edge.fabric(), to, own, edge.see(hostEdge, false), hostEdge))
          .isTrue();

      assertThat(
              injects(edge.host, edge.fabric(), to, own, hostEdge.see(connector, false), connector))
          .as("to an exposed address")
          .isFalse();
      for (var source : List.of(hostEdge.see(edge, false), edge.see(hostEdge, false))) {
        assertThat(injects(edge.host, edge.fabric(), to, source, own, hostEdge))
            .as("%s", source)
            .isFalse();
        assertThat(injects(edge.host, edge.fabric(), to, source, connector))
            .as("%s", source)
            .isFalse();
      }
    } finally {
      edge.apply(edge.plan);
    }
  }

  @Test
  void remoteClusterCannotPoseAsTheLocalPodWithItsAddress() throws IOException {
    var from = hostConnector.control();
    var to = connector.control();
    var own = hostEdge.podAddress(false);
    var target = hostEdge.see(connector, false);
    try {
      hostConnector.host.exec("nft delete table inet selvedge");
      assertThat(injects(hostConnector.host, from, to, own, target, connector)).isTrue();

      assertThat(injects(hostConnector.host, from, to, own, edge.see(agent, false), agent))
          .as("to a third cluster")
          .isFalse();
      assertThat(injects(hostConnector.host, from, to, own, connector))
          .as("to a real address")
          .isFalse();
      for (var source :
          List.of(
              edge.see(hostEdge, false),
              hostEdge.see(edge, false),
              HOST.pods(OTHER_EDGE, false).address(10))) {
        assertThat(injects(hostConnector.host, from, to, source, target, connector))
            .as("%s", source)
            .isFalse();
      }
    } finally {
      hostConnector.apply(hostConnector.plan);
    }
  }

  @Test
  void onlyConnectorsOfMembersTranslateAndCountNoDrops() throws Exception {
    var before = sibling.filter().translatedPackets();
    assertTransfer(edge, hostEdge, false);

    assertThat(sibling.filter().translatedPackets())
        .containsOnlyKeys("in", "out")
        .allSatisfy((direction, count) -> assertThat(count).isGreaterThan(before.get(direction)));
    assertThat(sibling.host.inside(DropCounters::total))
        .isEqualTo(sibling.filter().read().values().stream().mapToLong(NftCounter::packets).sum());
    assertThat(sibling.host.exec("nft list ruleset")).contains("to_exposed");
    for (var node : List.of(hostConnector, hostEdge, edge, agent)) {
      assertThat(node.host.exec("nft list ruleset")).doesNotContain("to_exposed", "to_local");
      assertThat(node.filter().translatedPackets()).isEmpty();
    }
  }

  @Test
  void bootFilterBlocksAliasesAndExposedPrefixes() throws IOException {
    var node = network.add(MEMBER, AGENT);
    node.host.exec("ip link del " + HostNetworkSettings.OVERLAY_DEVICE);
    node.host.exec("ip route flush type unreachable");
    node.host.exec("ip route add default via 192.0.2.254 dev ipsec1 onlink");
    node.host.exec(
        "nft -f -",
        BootPacketFilter.of(connector.plan).firstEntry().getValue().resource().script());

    assertThat(node.host.exec("nft list ruleset")).doesNotContain("to_exposed");
    for (var address : List.of(edge.see(hostEdge, false), hostEdge.see(edge, false))) {
      long dropped = node.dropped("pair_dropped");
      assertThat(node.host.succeeds("ping -c 1 -W 0.1 " + address)).isFalse();
      assertThat(node.dropped("pair_dropped")).as("%s", address).isEqualTo(dropped + 1);
    }
  }
}
