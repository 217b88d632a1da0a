// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.selvedge.driver.testing.EchoServer;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.CommunityCidr.Side;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.ratelimit.FloodLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the effect of the nftables filter on real packets. The node reaches a pod through cni0, a
 * peer (its fabric address and two pods) through ipsec0, and the underlay through eth0. All three
 * devices are veths in this test.
 */
@Tag("kernel")
class FilterNetnsIT {
  private static final PacketFilterResource.AllowedCidrPair OUTBOUND_PAIR =
      NftContract.pair("10.244.1.0/24", "10.244.2.0/24");
  private static final PacketFilterResource.AllowedCidrPair INBOUND_PAIR =
      NftContract.pair("10.244.2.0/24", "10.244.1.0/24");

  private final NetworkNamespace node = NetworkNamespace.create("machine-f");
  private final NetworkNamespace pod = NetworkNamespace.create("machine-f");
  private final NetworkNamespace peer = NetworkNamespace.create("machine-f");
  private final NetworkNamespace underlay = NetworkNamespace.create("machine-f");

  @BeforeEach
  void setUp() throws IOException {
    for (var each : List.of(node, pod, peer, underlay)) {
      each.exec("sysctl -q -w net.ipv6.conf.default.accept_dad=0");
    }
    NetworkNamespace.wire(node, "cni0", pod, "eth0");
    NetworkNamespace.wire(node, "ipsec0", peer, "ipsec0");
    NetworkNamespace.wire(node, "eth0", underlay, "eth0");
    node.exec("sysctl -q -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1");
    node.ip(
        "link add selvedge0 type bridge",
        "link set selvedge0 up",
        "address add 100.71.0.11/32 dev selvedge0",
        "address add 10.244.1.1/24 dev cni0",
        "address add fd44:0:0:1::1/64 dev cni0",
        "address add 192.0.2.1/24 dev eth0",
        "route add default via 192.0.2.2",
        "route add 10.96.0.0/16 dev selvedge0",
        "route add 100.71.0.12 dev ipsec0 src 100.71.0.11",
        "route add 10.244.0.0/16 via 100.71.0.12 dev ipsec0 onlink src 10.244.1.1",
        "address add fd44:ffff::1/64 dev ipsec0",
        "route add fd44::/48 via fd44:ffff::2");
    pod.ip(
        "address add 10.244.1.10/24 dev eth0",
        "address add fd44:0:0:1::10/64 dev eth0",
        "route add default via 10.244.1.1",
        "route add ::/0 via fd44:0:0:1::1");
    peer.ip(
        "address add 100.71.0.12/32 dev lo",
        "address add 10.244.2.10/32 dev lo",
        "address add 10.244.3.10/32 dev lo",
        "address add fd44:0:0:2::10/128 dev lo",
        "address add fd44:0:0:3::10/128 dev lo",
        "address add fd44:ffff::2/64 dev ipsec0",
        "route add 100.71.0.11 dev ipsec0 src 100.71.0.12",
        "route add 10.244.1.0/24 via 100.71.0.11 dev ipsec0 onlink src 10.244.2.10",
        "route add fd44:0:0:1::/64 via fd44:ffff::1");
    underlay.ip(
        "address add 192.0.2.2/24 dev eth0",
        "address add 10.244.2.77/32 dev lo",
        "route add 10.244.1.0/24 via 192.0.2.1");
    applyPlan(defaultResources());
  }

  @AfterEach
  void delete() {
    List.of(node, pod, peer, underlay).forEach(NetworkNamespace::close);
  }

  @Test
  void passesAllowedPairAndDropsOthersInBothDirections() throws IOException {
    assertThat(pings(pod, "10.244.2.10")).isTrue();
    assertThat(pings(peer, "-I 10.244.2.10 10.244.1.10")).isTrue();
    assertThat(pings(pod, "fd44:0:0:2::10")).isTrue();
    assertThat(dropped("pair_dropped")).isZero();

    var observedBefore = driver().observe();
    assertNoReply(pod, "10.244.3.10");
    assertNoReply(peer, "-I 10.244.3.10 10.244.1.10");
    assertNoReply(pod, "fd44:0:0:3::10");
    assertThat(driver().observe()).as("observed state is unchanged").isEqualTo(observedBefore);
    assertThat(dropped("pair_dropped")).isEqualTo(3);
    assertThat(driver().deniedPairs())
        .as("dropped packets by source and destination")
        .containsOnly(
            entry(deniedPair("10.244.1.0/24", "10.244.3.0/24"), new NftCounter(1, 84)),
            entry(deniedPair("10.244.3.0/24", "10.244.1.0/24"), new NftCounter(1, 84)),
            entry(deniedPair("fd44:0:0:1::/64", "fd44:0:0:3::/64"), new NftCounter(1, 104)));
  }

  @Test
  void keepsCountersWhenFilterIsRebuilt() throws IOException {
    assertNoReply(pod, "10.244.3.10");
    assertNoReply(pod, "fd44:0:0:3::10");
    var counted = driver().deniedPairs();
    node.exec("nft flush chain inet selvedge authorize");
    applyPlan(defaultResources());
    assertThat(driver().deniedPairs()).hasSize(2).isEqualTo(counted);
    assertNoReply(pod, "10.244.3.10");
    assertThat(driver().deniedPairs())
        .containsEntry(deniedPair("10.244.1.0/24", "10.244.3.0/24"), new NftCounter(2, 168));
    assertThat(dropped("pair_dropped")).isEqualTo(3);
  }

  /** A scan of all pod addresses quickly fills the set of denied pairs. */
  @Test
  void dropsDeniedPacketsWhenDeniedPairSetIsFull() throws IOException {
    var tried =
        IntStream.range(0, DroppedTrafficPrefixes.MAX_COUNTED)
            .mapToObj(i -> "10.%d.0.0 . 10.244.%d.0".formatted(i / 256, i % 256))
            .collect(Collectors.joining(", "));
    node.exec("nft -f -", "add element inet selvedge denied4 { %s }\n".formatted(tried));
    assertNoReply(pod, "10.244.3.10");
    assertThat(dropped("pair_dropped")).isEqualTo(1);
    assertThat(driver().deniedPairs()).isEmpty();
  }

  private static DroppedTrafficPrefixes deniedPair(String from, String to) {
    return new DroppedTrafficPrefixes(Cidr.parse(from), Cidr.parse(to));
  }

  @Test
  void removingPairBlocksExistingConnections() throws IOException {
    assertThat(pings(pod, "-e 77 10.244.2.10")).isTrue();
    assertThat(node.exec("conntrack -L -p icmp")).contains("dst=10.244.2.10");
    var withoutPair = defaultResources();
    withoutPair.removeAll(List.of(OUTBOUND_PAIR, INBOUND_PAIR));
    applyPlan(withoutPair);
    assertNoReply(pod, "-e 77 10.244.2.10");
    applyPlan(defaultResources());
    assertThat(pings(pod, "-e 77 10.244.2.10")).isTrue();
  }

  /** The peer's packets enter through ipsec0, and leave through ipsec1 to a third node. */
  @Test
  void relaysOnlyBetweenPartnersInOneCommunity() throws IOException {
    try (var third = NetworkNamespace.create("machine-f")) {
      NetworkNamespace.wire(node, "ipsec1", third, "ipsec0");
      node.ip("address add 198.51.100.1/24 dev ipsec1", "route add 10.244.4.0/24 via 198.51.100.2");
      third.ip(
          "address add 198.51.100.2/24 dev ipsec0",
          "address add 10.244.4.10/32 dev lo",
          "route add default via 198.51.100.1");
      peer.ip("route add 10.244.4.0/24 via 100.71.0.11 dev ipsec0 onlink");
      var plan = defaultResources();
      plan.replaceAll(each ->
          each instanceof PacketFilterResource.FixedRules
              ? NftContract.skeleton("ipsec0", "ipsec1")
              : each);
      plan.addAll(
          List.of(
              NftContract.member("a", Side.EDGES, "10.244.2.0/24"),
              NftContract.member("a", Side.EDGES, "10.244.3.0/24"),
              NftContract.member("b", Side.EDGES, "10.244.2.0/24"),
              NftContract.member("b", Side.EDGES, "10.244.4.0/24"),
              NftContract.member("c", Side.LOCAL, "10.244.3.0/24"),
              NftContract.member("c", Side.LOCAL, "10.244.4.0/24")));
      applyPlan(plan);
      assertThat(pings(peer, "-e 77 -I 10.244.2.10 10.244.4.10")).isTrue();
      assertNoReply(peer, "-I 10.244.3.10 10.244.4.10");

      plan.removeLast();
      plan.add(NftContract.member("c", Side.REMOTE, "10.244.4.0/24"));
      plan.remove(NftContract.member("b", Side.EDGES, "10.244.2.0/24"));
      applyPlan(plan);
      assertThat(pings(peer, "-I 10.244.3.10 10.244.4.10")).isTrue();
      assertNoReply(peer, "-e 77 -I 10.244.2.10 10.244.4.10");
    }
  }

  @Test
  void passesNoPacketOfAnEdgePodThroughTheConnector() throws IOException {
    var plan = defaultResources();
    plan.add(new PacketFilterResource.EndToEndCidr(Cidr.parse("10.244.2.0/24")));
    applyPlan(plan);

    assertNoReply(pod, "10.244.2.10");
    assertThat(dropped("spoof_dropped")).as("replies to a request that has leaked").isZero();
    assertNoReply(peer, "-I 10.244.2.10 10.244.1.10");
    assertThat(dropped("spoof_dropped")).isEqualTo(1);
    assertThat(connects(node, "udp", "100.71.0.12", 4520)).isTrue();
  }

  @Test
  void localPodsReachNodeOnlyWithinPodCidr() throws IOException {
    assertThat(pings(pod, "10.244.1.1")).isTrue();
    assertThat(pings(node, "10.244.1.10")).isTrue();
    assertThat(pings(pod, "fd44:0:0:1::1")).isTrue();
    assertNoReply(pod, "100.71.0.11");
    assertThat(dropped("pair_dropped")).isEqualTo(1);
  }

  @Test
  void allowsOnlyControlPortsAndPingBetweenFabricAddresses() throws IOException {
    assertThat(pings(node, "-I 100.71.0.11 100.71.0.12")).isTrue();
    assertThat(pings(peer, "-I 100.71.0.12 100.71.0.11")).isTrue();
    assertThat(connects(peer, "tcp", "100.71.0.11", 2551)).isTrue();
    assertThat(connects(node, "tcp", "100.71.0.12", 2551)).isTrue();
    assertThat(connects(node, "udp", "100.71.0.12", 7946)).isTrue();
    assertThat(connects(node, "udp", "100.71.0.12", 7948)).isTrue();
    assertThat(dropped("pair_dropped")).isZero();

    assertThat(connects(peer, "tcp", "100.71.0.11", 22)).isFalse();
    assertThat(connects(node, "tcp", "100.71.0.12", 22)).isFalse();
    assertThat(connects(node, "udp", "100.71.0.12", 53)).isFalse();
    assertThat(dropped("pair_dropped")).isPositive();
  }

  @Test
  void prioritizesOnlyControlTrafficBetweenNodes() throws IOException {
    var plan = defaultResources();
    plan.add(NftContract.member("a", Side.EDGES, "100.71.0.12/32"));
    plan.add(NftContract.member("a", Side.EDGES, "100.71.0.13/32"));
    applyPlan(plan);
    node.ip("route add 100.71.0.13 via 100.71.0.12 dev ipsec0 onlink");
    peer.ip("route add 100.71.0.13 via 100.71.0.11 dev ipsec0 onlink src 100.71.0.12");
    var ike = "printf '\\0\\0\\0\\0IKE' >/dev/udp/%s/4520";
    var esp = "printf '\\0\\0\\0\\1ESP' >/dev/udp/%s/4520";
    var ping = "ping -c 1 -W 0.1 %s";
    var gossip = "echo >/dev/udp/%s/7946";
    var cluster = "timeout 0.2 bash -c ': </dev/tcp/%s/2551'";

    for (var control : List.of(ike, ping, gossip, "echo >/dev/udp/%s/7948", cluster)) {
      assertPriority(node, control.formatted("100.71.0.12"), true);
      assertPriority(peer, control.formatted("100.71.0.13"), true);
      assertPriority(pod, control.formatted("10.244.2.10"), false);
    }
    assertPriority(peer, ping.formatted("100.71.0.11"), true);
    assertPriority(peer, cluster.formatted("100.71.0.11"), true);
    assertPriority(node, esp.formatted("100.71.0.12"), false);
    assertPriority(peer, esp.formatted("100.71.0.13"), false);
    assertPriority(node, "timeout 0.2 bash -c ': </dev/tcp/100.71.0.12/2552'", false);
  }

  /** Asserts that a command makes the node send packets into the tunnel, with one priority. */
  private void assertPriority(NetworkNamespace from, String command, boolean control) {
    node.exec(
        "nft -f -",
        """
        table ip sent
        delete table ip sent
        table ip sent {
          chain out {
            type filter hook postrouting priority 500
            oifname != "ipsec0" accept
            icmp type { redirect, destination-unreachable } accept
            meta priority 5e1e:0 counter accept comment "control"
            counter comment "other"
          }
        }
        """);
    from.exec("bash", command + " || true");
    assertThat(node.exec("nft list table ip sent").lines())
        .as(command)
        .filteredOn(line -> line.matches(".*counter packets [1-9].*"))
        .singleElement()
        .asString()
        .contains(control ? "control" : "other");
  }

  /** Covers both address families, and the gossip and report ports, which only nodes can reach. */
  @ParameterizedTest
  @CsvSource({
    "7946, 100.71.0.12, 100.71.0.13, 100.71.0.11",
    "7946, fd71::12, fd71::13, fd71::11",
    "7948, 100.71.0.12, 100.71.0.13, 100.71.0.11"
  })
  void rateLimitsOnlyFloodingSender(int port, String flooder, String other, String to)
      throws IOException {
    var limit = port == 7946 ? FloodLimits.NFT_GOSSIP : FloodLimits.NFT_REPORTS;
    var planned = defaultResources();
    planned.add(new PacketFilterResource.FabricCidr(Cidr.parse("fd71::/64")));
    applyPlan(planned);
    node.ip("address add fd71::11/128 dev selvedge0");
    peer.ip(
        "address add 100.71.0.13/32 dev lo",
        "address add fd71::12/128 dev lo",
        "address add fd71::13/128 dev lo");
    var observedBefore = driver().observe();

    int sent = 2 * limit.burst() + 1_000;
    send(flooder, to, port, sent);
    long dropped = dropped("flood_dropped");
    assertThat(dropped).isBetween(1L, (long) sent - limit.burst());
    assertThat(node.exec("nft list set inet selvedge flooders" + (to.contains(":") ? 6 : 4)))
        .contains(flooder + " counter packets " + dropped);
    send(other, to, port, limit.burst() / 2);
    assertThat(dropped("flood_dropped"))
        .as("packets from the other sender are not dropped")
        .isEqualTo(dropped);
    assertThat(dropped("pair_dropped")).isZero();
    assertThat(driver().observe()).as("observed state is unchanged").isEqualTo(observedBefore);
  }

  @Test
  void policesTunnelOfPersistentFlooderUntilFloodStops() {
    var policer = new TunnelFloodLimiter(node.commands());
    for (int round = 0; round < 2; round++) {
      assertThat(node.exec("nft list tables")).doesNotContain(NftTableName.TUNNEL_LIMIT.fullName());
      send("100.71.0.12", "100.71.0.11", 7946, 3_000);
      policer.check(busyTunnels(round), round * TunnelFloodLimiter.CHECK_INTERVAL_MILLIS);
    }
    assertThat(floodTunnelAndCountDrops("BBBB"))
        .as("a busy but well-behaved tunnel from the same NAT address")
        .isZero();
    assertThat(policer.throttledNodes()).containsExactly(IpAddress.parse("100.71.0.12"));
    assertThat(floodTunnelAndCountDrops("AAAA"))
        .isBetween(1L, 3_000L - FloodLimits.POLICED_PACKETS.tokens());

    policer.check(busyTunnels(3), TunnelFloodLimiter.COOLDOWN_MILLIS);
    assertThat(node.exec("nft list tables")).contains(NftTableName.TUNNEL_LIMIT.fullName());
    node.exec("nft flush set inet selvedge gossip4"); // as after some time at the policed rate
    send("100.71.0.12", "100.71.0.11", 7946, 8 * FloodLimits.POLICED_PACKETS.tokens());
    policer.check(busyTunnels(3), 2 * TunnelFloodLimiter.COOLDOWN_MILLIS);
    assertThat(node.exec("nft list tables"))
        .as("the flood continues at the policed rate")
        .contains(NftTableName.TUNNEL_LIMIT.fullName());
    policer.check(busyTunnels(4), 4 * TunnelFloodLimiter.COOLDOWN_MILLIS);
    assertThat(node.exec("nft list tables")).doesNotContain(NftTableName.TUNNEL_LIMIT.fullName());

    policer.throttle(IpAddress.parse("100.71.0.13"));
    policer.check(busyTunnels(4), 5 * TunnelFloodLimiter.COOLDOWN_MILLIS);
    assertThat(floodTunnelAndCountDrops("BBBB"))
        .as("a tunnel that the node agent asked to police")
        .isPositive();
  }

  @Test
  void policesTunnelOfPingFlooder() throws IOException {
    var policer = new TunnelFloodLimiter(node.commands());
    var echoes = "fping -q -i0 -p0.1 -t10 -S100.71.0.12 -c%d 100.71.0.11 >/dev/null || true";
    policer.check(busyTunnels(0), 0);
    node.exec("ping -q -f -c 3000 -I 100.71.0.11 100.71.0.12");
    assertThat(dropped("flood_dropped")).as("echo replies are not a flood").isZero();
    peer.exec("bash", echoes.formatted(5_000));
    policer.check(busyTunnels(1), TunnelFloodLimiter.CHECK_INTERVAL_MILLIS);
    assertThat(policer.throttledNodes()).containsExactly(IpAddress.parse("100.71.0.12"));

    node.exec("nft flush set inet selvedge other_packets4");
    peer.exec("bash", echoes.formatted(10 * FloodLimits.POLICED_PACKETS.tokens()));
    policer.check(busyTunnels(1), 2 * TunnelFloodLimiter.COOLDOWN_MILLIS);
    assertThat(policer.throttledNodes()).as("the flood continues").isNotEmpty();
    policer.check(busyTunnels(1), 4 * TunnelFloodLimiter.COOLDOWN_MILLIS);
    assertThat(policer.throttledNodes()).isEmpty();
  }

  private static Supplier<Map<IpAddress, List<IkeSa.ChildSa>>> busyTunnels(int round) {
    Function<String, List<IkeSa.ChildSa>> child =
        spi ->
            List.of(
                new IkeSa.ChildSa(1, new TreeSet<>(), new TreeSet<>(), spi, "", 3_000L * round, 0));
    return () ->
        Map.of(
            IpAddress.parse("100.71.0.12"),
            child.apply("41414141"),
            IpAddress.parse("100.71.0.13"),
            child.apply("42424242"));
  }

  private long floodTunnelAndCountDrops(String spi) {
    underlay.exec(
        "bash",
        "for ((i = 0; i < 3000; i++)); do printf " + spi + " >/dev/udp/192.0.2.1/4500; done");
    return Long.parseLong(
        node.exec("nft list table " + NftTableName.TUNNEL_LIMIT.fullName())
            .replaceFirst("(?s).*?counter packets (\\d+).*", "$1"));
  }

  /** Sends UDP datagrams from the peer as fast as possible, ignoring ICMP errors. */
  private void send(String from, String to, int port, int datagrams) {
    var via = to.contains(":") ? "via fd44:ffff::1" : "";
    peer.exec(
        "bash",
        """
        set -e
        nft -f - <<END
        table inet deaf { chain in { type filter hook input priority 0
          icmp type destination-unreachable drop
          icmpv6 type destination-unreachable drop
        }; }
        END
        ip route replace %2$s %5$s dev ipsec0 src %1$s
        exec 3>/dev/udp/%2$s/%3$d
        for ((i = 0; i < %4$d; i++)); do printf x >&3; done
        nft delete table inet deaf
        """
            .formatted(from, to, port, datagrams, via));
  }

  @Test
  void hostReachesOwnFabricAddress() {
    assertThat(pings(node, "100.71.0.11")).isTrue();
    assertThat(connects(node, "tcp", "100.71.0.11", 22)).isTrue();
  }

  @Test
  void dropsCleartextPodTrafficFromUnderlay() throws IOException {
    assertNoReply(underlay, "-I 10.244.2.77 10.244.1.10");
    assertNoReply(underlay, "-I 192.0.2.2 10.244.1.10");
    assertThat(dropped("spoof_dropped")).isEqualTo(2);
    assertThat(pings(underlay, "-I 192.0.2.2 192.0.2.1")).isTrue();
  }

  @Test
  void dropsSpoofedSourceAddresses() throws IOException {
    pod.exec("ip address add 100.71.0.99/32 dev eth0");
    assertNoReply(pod, "-I 100.71.0.99 100.71.0.12");
    peer.exec("ip address add 10.244.1.66/32 dev lo");
    assertNoReply(peer, "-I 10.244.1.66 10.244.1.10");
    assertThat(dropped("spoof_dropped")).isEqualTo(2);
  }

  @Test
  void doesNotLeakToUnderlayWithoutTunnel() throws IOException {
    countIncoming(underlay, "10.244.0.0/16, 100.71.0.0/16");
    node.exec("ip route del 10.244.0.0/16 dev ipsec0");
    node.exec("ip route del 100.71.0.12 dev ipsec0");
    assertNoReply(pod, "10.244.2.10");
    assertNoReply(node, "-I 10.244.1.1 10.244.2.10");
    assertNoReply(node, "-I 100.71.0.11 100.71.0.12");
    assertThat(dropped("clear_dropped")).isEqualTo(3);
    assertThat(underlay.exec("nft list table ip seen")).contains("packets 0 bytes 0");
  }

  @Test
  void masqueradesPodTrafficToExternalHosts() throws IOException {
    underlay.exec("ip route del 10.244.1.0/24");
    assertThat(pings(pod, "192.0.2.2")).isTrue();
    assertThat(connects(pod, "tcp", "192.0.2.2", 22)).isTrue();
    assertThat(pings(pod, "192.0.2.1")).isTrue();
    assertThat(dropped("pair_dropped")).isZero();
  }

  @Test
  void dropsUntranslatedServiceAddress() throws IOException {
    assertNoReply(pod, "10.96.0.1");
    assertNoReply(node, "10.96.0.1");
    assertThat(dropped("service_dropped")).isEqualTo(2);
    node.exec(
        "nft -f -",
        """
        table ip services {
          chain pre { type nat hook prerouting priority dstnat
            ip daddr 10.96.0.1 dnat to 10.244.2.10
          }
          chain out { type nat hook output priority -100
            ip daddr 10.96.0.1 dnat to 10.244.2.10
          }
        }
        """);
    assertThat(pings(pod, "10.96.0.1")).isTrue();
    assertThat(pings(node, "-I 10.244.1.1 10.96.0.1")).isTrue();
    assertThat(dropped("service_dropped")).isEqualTo(2);
  }

  @Test
  void relayForwardsOnlyAllowedPairsBetweenTunnels() throws IOException {
    var relayed = defaultResources();
    relayed.add(NftContract.pair("10.244.2.0/24", "10.244.5.0/24"));
    relayed.add(NftContract.pair("10.244.5.0/24", "10.244.2.0/24"));
    applyPlan(relayed);
    node.exec("sysctl -q -w net.ipv4.conf.all.send_redirects=0");
    node.exec("sysctl -q -w net.ipv4.conf.ipsec0.send_redirects=0");
    peer.exec("ip route add 10.244.5.0/24 via 100.71.0.11 dev ipsec0 onlink");
    countIncoming(peer, "10.244.5.5");
    assertNoReply(peer, "-I 10.244.2.10 10.244.5.5");
    assertThat(peer.exec("nft list table ip seen")).contains("packets 1 bytes 84");
    assertNoReply(peer, "-I 10.244.3.10 10.244.5.5");
    assertThat(peer.exec("nft list table ip seen")).contains("packets 1 bytes 84");
    assertThat(dropped("pair_dropped")).isEqualTo(1);
  }

  private static List<PacketFilterResource> defaultResources() {
    return new ArrayList<>(
        List.of(
            NftContract.SKELETON,
            new PacketFilterResource.ClusterCidr(Cidr.parse("10.244.0.0/16")),
            new PacketFilterResource.ClusterCidr(Cidr.parse("fd44::/48")),
            new PacketFilterResource.FabricCidr(Cidr.parse("100.71.0.0/16")),
            new PacketFilterResource.ServiceCidr(Cidr.parse("10.96.0.0/16")),
            new PacketFilterResource.LocalPodCidr(Cidr.parse("10.244.1.0/24")),
            new PacketFilterResource.LocalPodCidr(Cidr.parse("fd44:0:0:1::/64")),
            NftContract.pair("10.244.1.0/24", "10.244.1.0/24"),
            NftContract.pair("fd44:0:0:1::/64", "fd44:0:0:1::/64"),
            NftContract.pair("fd44:0:0:1::/64", "fd44:0:0:2::/64"),
            NftContract.pair("fd44:0:0:2::/64", "fd44:0:0:1::/64"),
            OUTBOUND_PAIR,
            INBOUND_PAIR));
  }

  private void applyPlan(List<PacketFilterResource> resources) throws IOException {
    var desired = new TreeMap<String, PlannedHostResource<PacketFilterResource>>();
    var reason = new PlanEntryExplanation("required by a test", List.of());
    resources.forEach(each -> desired.put(each.key(), new PlannedHostResource<>(each, reason)));
    var driver = driver();
    driver.apply(HostResourceDiff.between(driver.observe(desired), desired));
    assertThat(HostResourceDiff.between(driver.observe(desired), desired).isEmpty()).isTrue();
  }

  private NftDriver driver() {
    return new NftDriver(node.commands());
  }

  private long dropped(String counter) throws IOException {
    return driver().read().getOrDefault(counter, new NftCounter(-1, -1)).packets();
  }

  /** Installs a counter for incoming packets that are destined for the given addresses. */
  private static void countIncoming(NetworkNamespace namespace, String addresses) {
    namespace.exec(
        "nft -f -",
        """
        table ip seen {
          chain in {
            type filter hook prerouting priority raw
            ip daddr { %s } counter
          }
        }
        """
            .formatted(addresses));
  }

  private static boolean pings(NetworkNamespace from, String arguments) {
    return from.succeeds("ping -c 1 -W 1 " + arguments);
  }

  /** A short wait suffices, because the kernel delivers a reply while ping sends the request. */
  private static void assertNoReply(NetworkNamespace from, String arguments) {
    assertThat(from.succeeds("ping -c 1 -W 0.2 " + arguments)).as(arguments).isFalse();
  }

  /**
   * Returns whether packets pass in both directions. No process listens on the port, so "connection
   * refused" is the sign of success.
   */
  private static boolean connects(
      NetworkNamespace from, String protocol, String address, int port) {
    return from.inside(
            () -> {
              if (protocol.equals("tcp")) {
                return EchoServer.connect(null, address, port);
              }
              try (var flow = EchoServer.udpFlow(address, port)) {
                return EchoServer.query(flow);
              }
            })
        .equals(EchoServer.REFUSED);
  }
}
