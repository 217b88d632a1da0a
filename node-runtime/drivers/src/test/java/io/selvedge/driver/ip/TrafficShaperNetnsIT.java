// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.HostConfigDriverContract;
import io.selvedge.driver.ip.TrafficShaper.Script;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the shaper's filters and queues on a real kernel. Veth devices replace the tunnels. */
@Tag("kernel")
class TrafficShaperNetnsIT extends HostConfigDriverContract<Script> {
  private static final IpAddress OWN = IpAddress.parse("100.71.0.2");
  private static final List<Cidr> LAN =
      List.of(Cidr.parse("10.244.2.0/24"), Cidr.parse("fd00:2::/64"));

  private final NetworkNamespace node = NetworkNamespace.create("shaper");
  private final NetworkNamespace peer = NetworkNamespace.create("shaper-peer");

  @BeforeEach
  void addDevices() {
    NetworkNamespace.wire(node, "ipsec0", peer, "relay");
    NetworkNamespace.wire(node, "ipsec1", peer, "direct");
    node.ip(
        "link set ipsec0 arp off",
        "link set ipsec1 arp off address 02:00:00:00:00:01",
        "address add 100.71.0.2/32 dev ipsec1",
        "address add 10.244.1.2/16 dev ipsec1",
        "address add 10.244.1.18/16 dev ipsec1",
        "address add fd00:1::3/16 dev ipsec1 nodad",
        "address add fd00:9::3/16 dev ipsec1 nodad");
    // Without ARP, a device sends to its own link-layer address.
    peer.ip("link set direct address 02:00:00:00:00:01", "address add 10.244.3.2/16 dev direct");
  }

  @AfterEach
  void removeNamespaces() {
    node.close();
    peer.close();
  }

  @Override
  protected TrafficShaper openDriver() {
    return new TrafficShaper(node.commands());
  }

  @Override
  protected List<Script> firstPlan() {
    return plan(OWN, 10_000_000);
  }

  @Override
  protected List<Script> secondPlan() {
    return List.of(
        TrafficShaper.queues(OWN, 64_000, 16_000),
        TrafficShaper.redirect("ipsec1", OWN, List.of()));
  }

  @Override
  protected void drift(Script script) {
    node.exec(
        script.device().startsWith("ifb")
            ? "ip link del ifb-selvedge"
            : "tc qdisc del dev %s clsact".formatted(script.device()));
  }

  /** The byte at the given offset of the payload is 7, like an encapsulated source address. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          100.71.0.2, 10.244.1.2,  10.244.3.2, 9,    0, 0,  1002
          100.71.0.2, 10.244.1.18, 10.244.3.2, 9,    0, 0,  1012
          100.71.0.2, fd00:1::3,   fd00:3::2,  9,    0, 0,  1003
          100.71.0.2, 100.71.0.2,  10.244.3.2, 9,    0, 0,  1100
          100.71.0.2, 10.244.1.2,  10.244.2.2, 9,    0, 0,
          100.71.0.2, fd00:1::3,   fd00:2::2,  9,    0, 0,
          100.71.0.2, 100.71.0.2,  10.244.3.2, 4520, 0, 0,
          100.71.0.2, 10.244.1.2,  10.244.3.2, 4520, 0, 0,  1002
          100.71.0.2, 100.71.0.2,  10.244.3.2, 4790, 4, 23, 1007
          100.71.0.2, 100.71.0.2,  10.244.3.2, 4790, 6, 31, 1007
          100.71.0.2, 10.244.1.2,  10.244.3.2, 4790, 4, 23, 1002
          fd00:9::3,  fd00:9::3,   fd00:3::2,  9,    0, 0,  1100
          fd00:9::3,  fd00:9::3,   fd00:3::2,  4520, 0, 0,
          fd00:9::3,  fd00:9::3,   fd00:3::2,  4790, 4, 23, 1007
          """)
  void queuesByPodUnlessExempt(
      String own, String from, String to, int port, int version, int offset, @Nullable String queue)
      throws IOException {
    reconcile(plan(IpAddress.parse(own), 10_000_000));
    var payload = new byte[1_200];
    payload[8] = (byte) (version << 4);
    payload[offset] = 7;
    try (var socket = socket(node, from)) {
      socket.send(new DatagramPacket(payload, payload.length, InetAddress.ofLiteral(to), port));
    }
    assertThat(usedClasses()).isEqualTo(queue == null ? List.of() : List.of(queue));
  }

  @Test
  void packetOfAnotherPodOvertakesBacklogAndNoneIsLostWhenTheRateChanges() throws IOException {
    reconcile(plan(OWN, 64_000));
    try (var camera = socket(node, "10.244.1.2");
        var till = socket(node, "10.244.1.18");
        var receiver = socket(peer, "10.244.3.2")) {
      receiver.setSoTimeout(30_000);
      var packet = new DatagramPacket(new byte[1_200], 1_200, receiver.getLocalSocketAddress());
      for (int i = 0; i < 60; i++) { // This backlog lasts ten seconds.
        camera.send(packet);
      }
      till.send(packet);
      int received = 0;
      do {
        receiver.receive(packet);
        received++;
      } while (packet.getPort() != till.getLocalPort());
      assertThat(received).isLessThan(30);
      assertThat(node.exec("tc -s qdisc show dev ifb-selvedge root")).doesNotContain("backlog 0b");

      openDriver().setRate(100_000_000);
      for (; received < 61; received++) {
        receiver.receive(packet);
      }
    }
  }

  @Test
  void repairsDeviceThatIsDownAndKeepsForeignFilters() throws IOException {
    node.exec("tc qdisc add dev ipsec1 clsact");
    node.exec(
        "tc filter add dev ipsec1 egress prio 1 protocol ip u32 match ip dst 192.0.2.1 flowid :7");
    reconcile(firstPlan());
    node.exec("ip link set ifb-selvedge down");
    reconcile(firstPlan());
    assertThat(node.exec("ip link show ifb-selvedge")).contains(",UP");
    reconcile(List.of());
    assertThat(node.exec("tc filter show dev ipsec1 egress"))
        .contains("flowid :7")
        .doesNotContain("mirred");
  }

  @Test
  void waitsForTunnelDeviceThatStartsOnDemand() throws IOException {
    var plan = desired(List.of(TrafficShaper.redirect("ipsec2", OWN, List.of())));
    assertThat(openDriver().diff(plan).add()).isEmpty();
    NetworkNamespace.wire(node, "ipsec2", peer, "relayed");
    assertThat(openDriver().diff(plan).add()).hasSize(1);
  }

  private static List<Script> plan(IpAddress own, long rate) {
    return List.of(
        TrafficShaper.queues(own, rate, 128_000),
        TrafficShaper.redirect("ipsec0", own, List.of()),
        TrafficShaper.redirect("ipsec1", own, LAN));
  }

  private static DatagramSocket socket(NetworkNamespace where, String address) throws IOException {
    return where
        .commands()
        .call(() -> new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(address), 0)));
  }

  /**
   * Returns the classes that have sent a large packet. The kernel's own ICMPv6 packets are small.
   */
  private List<String> usedClasses() {
    return Pattern.compile("class htb 5e1e:(\\w+).*\\n Sent \\d{4,} bytes")
        .matcher(node.exec("tc -s class show dev ifb-selvedge"))
        .results()
        .map(each -> each.group(1))
        .toList();
  }
}
