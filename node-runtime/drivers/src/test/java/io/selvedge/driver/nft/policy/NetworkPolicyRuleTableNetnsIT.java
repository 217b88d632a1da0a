// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import static io.selvedge.driver.nft.policy.CraftedPackets.announcement;
import static io.selvedge.driver.nft.policy.CraftedPackets.concat;
import static io.selvedge.driver.nft.policy.CraftedPackets.error;
import static io.selvedge.driver.nft.policy.CraftedPackets.fragment;
import static io.selvedge.driver.nft.policy.CraftedPackets.hex;
import static io.selvedge.driver.nft.policy.CraftedPackets.request;
import static io.selvedge.model.TransportProtocol.TCP;
import static io.selvedge.model.TransportProtocol.UDP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.NetworkPolicyRuleTable.DropReason;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.memory.MemoryPolicyTable;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.service.DnsFallbackTable;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.ChainRule;
import io.selvedge.plan.policy.CompiledPolicyPart.CidrElement;
import io.selvedge.plan.policy.CompiledPolicyPart.ConnectionSide;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.Match;
import io.selvedge.plan.policy.CompiledPolicyPart.NamedPortSetElement;
import io.selvedge.plan.policy.CompiledPolicyPart.PodChainBinding;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import io.selvedge.plan.policy.PolicyCompiler;
import io.selvedge.plan.policy.RandomPolicyWorld;
import io.selvedge.plan.service.DnsFallbackPlan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the policy tables with crafted frames. The pod with host number N is on port vethN, and all
 * other hosts are on the uplink. The kernel delivers a frame before the call that sends it returns.
 */
@Tag("kernel")
class NetworkPolicyRuleTableNetnsIT {
  private static final int UPLINK = 0;
  private static final int GATEWAY = 1;
  private static final int PROBE = 6;
  private static final String BROADCAST = "ffffffffffff";
  private static final List<Cidr> CIDRS =
      List.of(Cidr.parse("10.244.1.0/24"), Cidr.parse("fd00:1::/64"));

  private final NetworkNamespace node = NetworkNamespace.create("machine-p");
  private final NetworkNamespace wires = NetworkNamespace.create("machine-p");
  private final Map<Integer, PacketSocket> sockets = new HashMap<>();
  @TempDir private Path state;
  private NftPolicyTable table;
  private int sourcePort = 1_024;

  @BeforeEach
  void setUp() {
    wires.exec("sysctl -q -w net.ipv6.conf.default.disable_ipv6=1");
    node.exec(
        "sysctl -q -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1"
            + " net.ipv6.conf.default.accept_dad=0 net.bridge.bridge-nf-call-iptables=0"
            + " net.bridge.bridge-nf-call-ip6tables=0");
    var links = new StringBuilder("link add cni0 address 02:00:00:00:00:01 up type bridge\n");
    var peers = new StringBuilder();
    var ports = List.of(UPLINK, 2, 3, 4, 5, PROBE);
    for (int port : ports) {
      links.append(
          "link add %s %s up type veth peer name wire%d netns %s\n"
              .formatted(
                  port == PROBE ? "selvedge-probe" : "veth" + port,
                  port == UPLINK ? "address 02:00:00:00:00:01" : "master cni0",
                  port,
                  wires.name()));
      peers.append("link set wire%d address 02:00:00:00:00:0%1$d up\n".formatted(port));
    }
    node.exec("ip -batch -", links.toString());
    wires.exec("ip -batch -", peers.toString());
    node.ip(
        """
        address add 10.244.1.1/24 dev cni0
        address add fd00:1::1/64 dev cni0
        neighbor add 169.254.0.1 lladdr 02:00:00:00:00:00 dev veth0
        neighbor add fe80::9 lladdr 02:00:00:00:00:00 dev veth0
        route add default via 169.254.0.1 dev veth0 onlink
        route add ::/0 via fe80::9 dev veth0
        """);
    ports.forEach(port -> sockets.put(port, wires.inside(() -> new PacketSocket("wire" + port))));
    table = open(node.commands(), state);
    await().pollDelay(Duration.ZERO).until(() -> !node.exec("bridge link").contains("disabled"));
  }

  @AfterEach
  void tearDown() {
    sockets.values().forEach(PacketSocket::close);
    table.close();
    node.close();
    wires.close();
  }

  @Test
  void packetsGetTheVerdictsOfTheMemoryTableInRandomWorlds() throws IOException {
    var verdicts = new HashMap<Boolean, Integer>();
    for (int seed = 0; seed < 25; seed++) {
      var world = new RandomPolicyWorld(seed);
      var compiler = new PolicyCompiler();
      var expected = new MemoryPolicyTable();
      var initial = withoutPorts(compiler.update(world.inputs()).added());
      initial.addAll(openPorts(2, 3, 4, 5));
      expected.sync("cni0", CIDRS, initial);
      sync(initial);
      for (int step = 0; step < 8; step++) {
        world.mutate();
        var compiled = compiler.update(world.inputs());
        var change =
            new CompiledPolicyDelta(
                withoutPorts(compiled.removed()), withoutPorts(compiled.added()));
        expected.change(change);
        table.change(change);
      }
      assertThat(table.sync("cni0", CIDRS, expected.resources())).isZero();
      var random = new SplittableRandom(seed);
      for (int i = 0; i < 300; i++) {
        boolean v6 = random.nextBoolean();
        var pod = pod(2 + random.nextInt(4), v6);
        var others = RandomPolicyWorld.addresses(v6);
        var other = others.get(random.nextInt(others.size()));
        var client = random.nextBoolean() ? pod : other;
        var server = client.equals(pod) ? other : pod;
        var protocol =
            i % 10 == 0 ? null : List.of(TransportProtocol.values()).get(random.nextInt(3));
        int port = RandomPolicyWorld.PORTS.get(random.nextInt(5));
        if (!client.equals(server)) {
          boolean allowed = expected.allows(client, server, protocol, port);
          verdicts.merge(allowed, 1, Integer::sum);
          assertThat(passes(client, server, request(protocol, client, sourcePort++, server, port)))
              .as("seed %d: %s to %s, %s %d", seed, client, server, protocol, port)
              .isEqualTo(allowed);
        }
      }
    }
    assertThat(verdicts).hasSize(2).allSatisfy((_, count) -> assertThat(count).isGreaterThan(300));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void forbiddenConnectionEndsInBothDirectionsWhileOthersContinue(boolean v6) throws IOException {
    var server = pod(2, v6);
    var clients = List.of(pod(3, v6), remote(v6), pod(4, v6));
    var all = openPorts(2, 3, 4);
    all.addAll(
        isolate(
            server,
            Hook.INGRESS,
            allow(new Match.AddressSetMatch(ConnectionSide.CLIENT, "a", false))));
    all.addAll(isolate(server, Hook.EGRESS));
    clients.forEach(client -> all.add(new AddressElement("a", client)));
    sync(all);
    for (var client : clients) {
      assertThat(passes(client, server, udp(client, 999, server, 80))).isTrue();
      assertThat(passes(server, client, udp(server, 80, client, 999))).isTrue();
      assertThat(passes(server, client, error(server, client, udp(client, 999, server, 80))))
          .isTrue();
      assertThat(passes(client, server, error(client, server, udp(server, 80, client, 999))))
          .isTrue();
    }

    table.change(
        new CompiledPolicyDelta(
            List.of(new AddressElement("a", pod(3, v6)), new AddressElement("a", remote(v6))),
            List.of()));

    for (var client : clients) {
      boolean allowed = client.equals(pod(4, v6));
      assertThat(passes(server, client, udp(server, 80, client, 999))).isEqualTo(allowed);
      assertThat(passes(client, server, udp(client, 999, server, 80))).isEqualTo(allowed);
    }
    assertThat(connects(server, remote(v6))).isFalse();
    sync(all);
    assertThat(table.droppedPackets())
        .containsEntry(DropReason.INGRESS, 4L)
        .containsEntry(DropReason.EGRESS, 1L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void translatedMatchesOnlyConnectionsWhoseDestinationWasReplaced(boolean v6) throws IOException {
    var client = pod(2, v6);
    var service = IpAddress.parse(v6 ? "fd96::1" : "10.96.0.1");
    node.exec(
        "nft -f -",
        "table %s proxy { chain pre { type nat hook prerouting priority dstnat; %1$s daddr %s dnat to %s; }; }\n"
            .formatted(v6 ? "ip6" : "ip", service, remote(v6)));
    var all = openPorts(2);
    all.addAll(isolate(client, Hook.EGRESS, allow(new Match.DnatMatch())));
    sync(all);

    assertThat(connects(client, remote(v6))).isFalse();
    // The payload is long enough for the end of the packet to stay the same.
    assertThat(passes(client, service, CraftedPackets.udp(client, 999, service, 80, 64))).isTrue();
    assertThat(passes(remote(v6), client, CraftedPackets.udp(remote(v6), 80, client, 999, 64)))
        .isTrue();
    assertThat(table.sync("cni0", CIDRS, all)).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void isolatedPodCannotBeReachedOrSendWithUnusualPackets(boolean v6) throws IOException {
    var isolated = pod(2, v6);
    var other = pod(3, v6);
    var all = openPorts(2, 3, 4);
    all.addAll(isolate(isolated, Hook.INGRESS, allow(new Match.PortRangeMatch(UDP, 53, 53))));
    all.addAll(isolate(isolated, Hook.EGRESS));
    sync(all);

    var group = IpAddress.parse(v6 ? "ff02::fb" : "224.0.0.251");
    assertThat(receivers(3, BROADCAST, udp(other, 9, group, 80))).containsExactly(4, PROBE);
    assertThat(receivers(2, BROADCAST, udp(isolated, 9, group, 80))).isEmpty();
    assertThat(receivers(3, mac(2), udp(other, 9, pod(4, v6), 80))).doesNotContain(2);
    assertThat(receivers(3, BROADCAST, announcement(mac(3), other, other))).contains(2);
    assertThat(receivers(2, BROADCAST, announcement(mac(2), isolated, isolated))).contains(3);
    assertThat(receivers(3, BROADCAST, hex("88b5 0102030405060708"))).isEmpty();
    assertThat(receivers(3, mac(2), concat(hex("8100 0000"), udp(other, 9, isolated, 80))))
        .isEmpty();
    var linkLocal = udp(IpAddress.parse("fe80::3"), 9, IpAddress.parse("fe80::2"), 80);
    assertThat(receivers(3, mac(2), linkLocal)).isEmpty();

    // A segment with both SYN and FIN is invalid.
    assertThat(passes(other, pod(4, v6), CraftedPackets.tcp(other, 9, pod(4, v6), 80, 3))).isTrue();
    assertThat(passes(other, isolated, CraftedPackets.tcp(other, 9, isolated, 80, 3))).isFalse();
    assertThat(passes(isolated, other, CraftedPackets.tcp(isolated, 9, other, 80, 3))).isFalse();
    var foreign = udp(other, 9, remote(v6), 80);
    assertThat(passes(other, remote(v6), foreign)).isTrue();
    assertThat(passes(isolated, other, error(isolated, other, foreign))).isFalse();
    for (int port : v6 ? List.<Integer>of() : List.of(53, 80)) {
      var packet = CraftedPackets.udp(other, 9, isolated, port, 32);
      receivers(3, mac(2), fragment(other, isolated, packet, false));
      socket(3).send(concat(hex(mac(2) + mac(3)), fragment(other, isolated, packet, true)));
      assertThat(socket(2).receive().isEmpty()).isEqualTo(port == 80);
    }
    var probe = Objects.requireNonNull(CIDRS.get(v6 ? 1 : 0).probeAddress());
    assertThat(receivers(PROBE, mac(2), udp(probe, 9, isolated, 80))).contains(2);
    assertThat(receivers(2, mac(PROBE), udp(isolated, 80, probe, 9))).contains(PROBE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void podCannotUseTheAddressesOfOthers(boolean v6) throws IOException {
    sync(openPorts(2, 3, 4));
    assertThat(connects(pod(2, v6), pod(3, v6))).isTrue();
    assertThat(connects(pod(3, v6), pod(2, v6))).isTrue();

    for (int port : List.of(2, 5)) {
      for (var victim : List.of(pod(3, v6), pod(GATEWAY, v6))) {
        assertThat(receivers(port, mac(4), udp(victim, 9, pod(4, v6), 80))).isEmpty();
        assertThat(receivers(port, mac(GATEWAY), udp(victim, 9, remote(v6), 80))).isEmpty();
        for (var source : List.of(victim, pod(port, v6), IpAddress.parse("fe80::2"))) {
          assertThat(receivers(port, BROADCAST, announcement(mac(port), source, victim))).isEmpty();
        }
      }
      var outside = IpAddress.parse(v6 ? "2001:db8::7" : "192.0.2.7");
      assertThat(receivers(port, mac(GATEWAY), udp(outside, 9, remote(v6), 80))).isEmpty();
      assertThat(receivers(port, mac(4), udp(outside, 9, pod(4, v6), 80))).isEmpty();
    }
    // Neither a later nor the first frame of a port may move a neighbor's MAC address.
    for (int port : List.of(2, 4)) {
      for (var to : List.of(BROADCAST, "0180c200000e")) {
        socket(port).send(concat(hex(to + mac(3)), udp(pod(port, v6), 9, remote(v6), 80)));
      }
    }
    assertThat(connects(pod(2, v6), pod(3, v6))).isTrue();
    assertThat(connects(pod(4, v6), pod(3, v6))).isTrue();
    assertThat(table.droppedPackets().get(DropReason.SPOOFED)).isPositive();
  }

  @Test
  void portWithKnownMacAddressCannotSendTaggedOrSpoofedFrames() throws IOException {
    sync(List.of(openPortWithMac(2), openPortWithMac(3)));
    var packet = udp(pod(2, false), 9, pod(3, false), 80);
    assertThat(receivers(2, mac(3), packet)).contains(3);

    for (var tags : List.of("8100 0000", "8100 0005", "88a8 0005", "88a8 0005 8100 0005")) {
      assertThat(receivers(2, mac(3), concat(hex(tags), packet))).as(tags).isEmpty();
    }
    assertThat(receivers(2, mac(3), udp(pod(4, false), 9, pod(3, false), 80))).isEmpty();
  }

  /** The MAC addresses of pods 2 and 3 are known, that of pod 4 is not, and port 5 is closed. */
  @Test
  void firstFrameCannotClaimMacAddressOfIdleNeighborProbeOrBridge() throws IOException {
    var all = openPorts(4);
    all.addAll(List.of(openPortWithMac(2), openPortWithMac(3)));
    sync(all);

    for (int port : List.of(2, 4, 5)) {
      for (int victim : List.of(3, PROBE, GATEWAY)) {
        assertThat(sendsFrom(port, mac(victim))).as("%d as %d", port, victim).isFalse();
      }
    }
    assertThat(sendsFrom(2, mac(4))).isFalse();
    assertThat(node.exec("bridge fdb show br cni0 dynamic")).doesNotContain("02:00:00:00:00");
    for (int port : List.of(2, 3, 4, 5)) {
      assertThat(sendsFrom(port, mac(port))).as("port %d", port).isTrue();
    }
    assertThat(table.sync("cni0", CIDRS, all)).isZero();
    node.exec("nft -f -", "flush ruleset\n" + node.exec("nft list ruleset"));
    assertThat(sendsFrom(2, mac(2))).isTrue();
    assertThat(sendsFrom(5, mac(PROBE))).isFalse();
  }

  @Test
  void claimedMacAddressIsLostToNewPodOrNewProbePod() throws IOException {
    sync(openPorts(2, 3, 4));
    assertThat(sendsFrom(2, mac(5))).isTrue();
    assertThat(sendsFrom(4, mac(7))).isTrue();

    table.change(new CompiledPolicyDelta(List.of(), List.of(openPortWithMac(5))));
    wires.exec("ip link set wire%d address 02:00:00:00:00:07".formatted(PROBE));
    assertThat(table.isUntouched()).isTrue();

    assertThat(sendsFrom(2, mac(5))).isFalse();
    assertThat(sendsFrom(5, mac(5))).isTrue();
    assertThat(sendsFrom(4, mac(7))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newPodIsClosedFromItsFirstPacketEvenWithAReusedAddress(boolean v6) throws IOException {
    var reused = pod(2, v6);
    sync(openPorts(2, 3));
    assertThat(passes(reused, remote(v6), udp(reused, 9, remote(v6), 80))).isTrue();
    node.exec("ip link del veth2");
    Objects.requireNonNull(sockets.remove(2)).close();

    assertThat(connects(pod(5, v6), remote(v6))).isFalse();
    assertThat(connects(pod(5, v6), pod(3, v6))).isFalse();
    assertThat(connects(pod(5, v6), pod(4, v6))).isFalse();
    assertThat(connects(pod(3, v6), pod(5, v6))).isFalse();
    assertThat(connects(remote(v6), pod(5, v6))).isFalse();
    assertThat(receivers(5, mac(GATEWAY), udp(reused, 9, remote(v6), 80))).isEmpty();
    assertThat(receivers(UPLINK, mac(GATEWAY), udp(remote(v6), 80, reused, 9))).isEmpty();
    assertThat(table.droppedPackets().get(DropReason.CLOSED_PORT)).isPositive();

    table.change(new CompiledPolicyDelta(openPorts(2), List.of()));
    assertThat(node.exec("nft list table bridge selvedge-policy")).doesNotContain("veth2");
    assertThat(receivers(5, BROADCAST, announcement(mac(5), reused, reused))).contains(3);
    table.forgetConnections(List.of(reused));
    var added = isolate(reused, Hook.INGRESS);
    added.add(new AllowedBridgePort("veth5", reused, Bytes.EMPTY));
    table.change(new CompiledPolicyDelta(List.of(), added));

    assertThat(node.exec("ip neighbor show " + reused)).doesNotContain("02:00:00:00:00:02");
    node.exec("ip neighbor replace " + reused + " lladdr 02:00:00:00:00:05 dev cni0");
    assertThat(receivers(UPLINK, mac(GATEWAY), udp(remote(v6), 80, reused, 9))).isEmpty();
    assertThat(receivers(5, mac(GATEWAY), udp(reused, 9, remote(v6), 80))).contains(UPLINK);
    assertThat(receivers(UPLINK, mac(GATEWAY), udp(remote(v6), 80, reused, 9))).contains(5);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void connectionsToTheNodeUseOnlyTheirOwnChain(boolean v6) throws IOException {
    var all = openPorts(2);
    all.addAll(isolate(pod(2, v6), Hook.INGRESS));
    all.addAll(isolate(pod(2, v6), Hook.EGRESS));
    all.addAll(
        isolate(pod(2, v6), Hook.EGRESS_TO_NODE, allow(new Match.PortRangeMatch(TCP, 53, 53))));
    sync(all);

    for (int port : List.of(53, 80)) {
      var packet = request(TCP, pod(2, v6), 9, pod(GATEWAY, v6), port);
      socket(2).receive();
      socket(2).send(concat(hex(mac(GATEWAY) + mac(2)), packet));
      boolean reset = socket(2).receive().stream().anyMatch(frame -> frame[v6 ? 20 : 23] == 6);
      assertThat(reset).isEqualTo(port == 53);
    }
    long closed = table.droppedPackets().getOrDefault(DropReason.CLOSED_PORT, 0L);
    for (int port : List.of(2, 5)) {
      receivers(port, "0180c200000e", udp(remote(v6), 9, pod(GATEWAY, v6), 80));
    }
    assertThat(table.droppedPackets()).containsEntry(DropReason.CLOSED_PORT, closed + 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void isolatedPodUsesTheDnsFallbackUnlessItsNodeIsDenied(boolean v6) throws IOException {
    var all = openPorts(2, 3);
    all.addAll(isolate(pod(2, v6), Hook.EGRESS));
    all.addAll(isolate(pod(3, v6), Hook.EGRESS));
    all.addAll(isolate(pod(3, v6), Hook.EGRESS_TO_NODE));
    sync(all);
    var dns = IpAddress.parse(v6 ? "fd00:53::10" : "10.96.0.10");
    var redirect =
        new DnsFallbackPlan.Redirect(dns, remote(v6), DnsFallbackPlan.PORT, pod(GATEWAY, v6));
    new DnsFallbackTable(node.commands())
        .apply(new DnsFallbackPlan("cni0", List.of(dns), List.of(redirect), List.of()));

    var query = CraftedPackets.udp(pod(2, v6), 9, dns, 53, 32);
    var response = CraftedPackets.udp(remote(v6), DnsFallbackPlan.PORT, pod(2, v6), 9, 32);
    assertThat(passes(pod(2, v6), dns, query)).isTrue();
    assertThat(passes(remote(v6), pod(2, v6), response)).isTrue();
    assertThat(passes(pod(3, v6), dns, CraftedPackets.udp(pod(3, v6), 9, dns, 53, 32))).isFalse();
    var direct = udp(pod(2, v6), 10, remote(v6), DnsFallbackPlan.PORT);
    assertThat(passes(pod(2, v6), remote(v6), direct)).isFalse();
  }

  @Test
  void packetsSkipThePolicyChainsWhileNoPodIsIsolated() throws IOException {
    var server = pod(2, false);
    var isolation = isolate(server, Hook.INGRESS);
    sync(openPorts(2, 3));
    var withoutIsolation = node.exec("nft -s list table inet selvedge-policy");
    assertThat(withoutIsolation)
        .containsOnlyOnce("hook forward")
        .doesNotContainPattern("jump \\w+_rules");

    table.change(new CompiledPolicyDelta(List.of(), isolation));
    assertThat(connects(remote(false), server)).isFalse();

    table.change(new CompiledPolicyDelta(isolation, List.of()));
    assertThat(connects(remote(false), server)).isTrue();
    assertThat(connects(pod(4, false), remote(false))).as("a closed port").isFalse();
    assertThat(node.exec("nft -s list table inet selvedge-policy")).isEqualTo(withoutIsolation);
    assertThat(table.sync("cni0", CIDRS, openPorts(2, 3))).isZero();
  }

  @Test
  void otherBridgesAreNotFiltered() throws IOException {
    node.exec(
        "ip -batch -",
        """
        link add other up type bridge
        link set veth4 master other
        link set veth5 master other
        """);
    sync(openPorts(2));
    var packet = udp(IpAddress.parse("172.17.0.2"), 9, IpAddress.parse("172.17.0.3"), 80);

    assertThat(receivers(4, mac(5), packet)).containsExactly(5);
    assertThat(receivers(4, BROADCAST, hex("88b5 0102030405060708"))).containsExactly(5);
  }

  @Test
  void syncRepairsForeignChangesAndTheListingCanBeRestored() throws IOException {
    var server = pod(2, false);
    var all = openPorts(2, 3);
    all.addAll(
        isolate(
            server,
            Hook.INGRESS,
            allow(
                new Match.CidrSetMatch(ConnectionSide.CLIENT, "c"),
                new Match.NamedPortSetMatch("p")),
            allow(
                new Match.CidrListMatch(
                    ConnectionSide.CLIENT, List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"))),
                new Match.PortRangeMatch(TCP, 70, 90))));
    all.add(new NamedPortSetElement("p", server, UDP, 80));
    Stream.of("10.244.2.0/24", "10.244.3.0/24", "224.0.0.0/3")
        .forEach(cidr -> all.add(new CidrElement("c", Cidr.parse(cidr))));
    sync(all);
    assertThat(connects(pod(3, false), server)).isFalse();
    assertThat(table.isUntouched()).isTrue();

    for (var script :
        List.of(
            "flush ruleset\n" + node.exec("nft list ruleset"),
            "flush ruleset",
            "flush table inet selvedge-policy",
            "flush set bridge selvedge-policy senders",
            "flush set inet selvedge-policy cidrs4_c",
            "insert rule inet selvedge-policy ingress_rules accept",
            "add table inet selvedge-policy { flags dormant; }",
            "add chain inet selvedge-policy ingress { policy drop; }",
            "flush chain inet selvedge-policy ingress; delete chain inet selvedge-policy ingress",
            "add chain inet selvedge-policy x { type filter hook forward priority 0; policy"
                + " drop; }")) {
      node.exec("nft -f -", script + "\n");
      assertThat(table.isUntouched()).isFalse();
      sync(all);
      assertThat(connects(remote(false), server)).as(script).isTrue();
      assertThat(connects(pod(3, false), server)).as(script).isFalse();
      assertThat(connects(pod(3, false), remote(false))).as(script).isTrue();
      assertThat(table.sync("cni0", CIDRS, all)).as(script).isZero();
    }
  }

  @Test
  void closesThePortsBeforeItReplacesTheTableWithThePolicies() throws IOException {
    var server = pod(2, false);
    var all = openPorts(2, 3);
    all.addAll(isolate(server, Hook.INGRESS));
    sync(all);
    // The empty chain requires a repair, which the other priority makes impossible in place.
    var incompatible =
        """
        flush chain inet selvedge-policy input_stateless
        flush chain inet selvedge-policy input
        delete chain inet selvedge-policy input
        add chain inet selvedge-policy input { type filter hook input priority 77; }
        """;
    node.exec("nft -f -", incompatible);
    assertThat(connects(remote(false), server)).isFalse();

    var failsAfterReplacement =
        "in=$(cat); echo \"$in\" | \"$@\" && case $in in *'delete table inet'*) exit 9; esac";
    var commands = new CommandRunner(List.of("sh", "-c", failsAfterReplacement, "sh"));
    try (var interrupted = open(commands.inNamespace(node.path()), state)) {
      assertThatThrownBy(() -> interrupted.sync("cni0", CIDRS, all)).hasMessageContaining("code 9");
    }
    assertThat(connects(remote(false), server)).isFalse();

    node.exec("nft -f -", incompatible);
    sync(all);
    assertThat(connects(remote(false), server)).isFalse();
    assertThat(connects(remote(false), pod(3, false))).isTrue();
    assertThat(table.sync("cni0", CIDRS, all)).isZero();
  }

  @Test
  void changesToOtherTablesRequireNoSync() throws Exception {
    var touched = new Semaphore(0);
    try (var monitor = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var otherTable = new Semaphore(0);
      monitor.onTableChange("other", sender -> otherTable.release(sender == 0 ? 0 : 1));
      monitor.onTableChange(NftTableName.POLICY.shortName(), table.monitor(touched::release));
      sync(openPorts(2));
      for (int i = 0; !otherTable.tryAcquire(200, TimeUnit.MILLISECONDS); i++) {
        assertThat(i).as("attempts until the monitor has caught up").isLessThan(100);
        node.exec("nft -f -", "add table ip other\ndelete table ip other\n");
      }
      sync(openPorts(2));

      node.exec("nft add table ip other");
      table.change(new CompiledPolicyDelta(List.of(), openPorts(3)));
      assertThat(table.isUntouched()).isTrue();

      touched.drainPermits();
      node.exec("nft insert rule inet selvedge-policy ingress_rules accept");
      assertThat(touched.tryAcquire(20, TimeUnit.SECONDS)).isTrue();
      assertThat(table.isUntouched()).isFalse();
    }
  }

  @Test
  void changeIsDetectedIfItsEventIsLateOrLost() throws IOException {
    var events = table.monitor(() -> {});
    sync(openPorts(2));
    events.accept(0);
    assertThat(table.isUntouched()).isTrue();

    node.exec("nft insert rule inet selvedge-policy ingress_rules accept");
    assertThat(table.isUntouched()).isTrue();
    events.accept(0);
    assertThat(table.isUntouched()).isFalse();

    sync(openPorts(2));
    node.exec("nft flush ruleset");
    assertThat(table.isUntouched()).isFalse();
  }

  @Test
  void portsAreClosedFromBootUntilTheTablesAreRemoved() throws IOException {
    var pod = pod(2, false);
    table.closePorts("cni0", CIDRS);
    assertThat(connects(pod, remote(false))).isFalse();
    sync(openPorts(2));
    table.closePorts("cni0", CIDRS);
    var boot = "nft -f " + state.resolve(NftPolicyTable.BOOT_FILE);
    assertThat(node.succeeds(boot)).isFalse();
    assertThat(connects(pod, remote(false))).isTrue();

    node.exec("nft flush ruleset");
    node.exec("ip link set cni0 type bridge nf_call_iptables 0");
    node.exec(boot);
    assertThat(table.isEnforcing()).isTrue();
    assertThat(connects(pod, remote(false))).isFalse();
    assertThat(connects(pod, pod(3, false))).isFalse();

    table.remove();
    assertThat(connects(pod, pod(3, false))).isTrue();
    assertThat(node.exec("nft list tables")).isEmpty();
    assertThat(table.isEnforcing()).isFalse();
    assertThatThrownBy(() -> table.change(new CompiledPolicyDelta(List.of(), openPorts(2))))
        .hasMessageContaining("not been synchronized");
  }

  @Test
  void withoutBridgeNetfilterOnlyIsolatedPodsLoseTheirLocalTraffic() throws IOException {
    table.close();
    table = open(node.commands(), state.resolve("missing"));
    var all = openPorts(2, 3, 4);
    all.addAll(isolate(pod(2, false), Hook.INGRESS, allow()));
    sync(all);

    assertThat(table.problem())
        .asString()
        .contains("modprobe br_netfilter", "/etc/modules-load.d/br_netfilter.conf");
    assertThat(connects(pod(3, false), pod(2, false))).isFalse();
    assertThat(connects(pod(3, false), pod(4, false))).isTrue();
    assertThat(connects(remote(false), pod(2, false))).isTrue();

    Files.createFile(state.resolve("missing"));
    assertThat(table.isUntouched()).isFalse();
    sync(all);
    assertThat(table.problem()).isNull();
    assertThat(connects(pod(3, false), pod(2, false))).isTrue();
  }

  @Test
  void withoutBridgeTablesPoliciesAndClosedPortsStillApplyByAddress() throws IOException {
    var nft =
        "s=$(cat); case $s in *'table bridge'*) echo 'Could not process rule: Operation"
            + " not supported' >&2; exit 1; esac; echo \"$s\" | \"$@\"";
    var prefix = new ArrayList<>(node.commands().prefix());
    prefix.addAll(List.of("sh", "-c", nft, "sh"));
    table.close();
    table = open(new CommandRunner(prefix), state);
    var all = openPorts(2, 3);
    all.addAll(isolate(pod(2, false), Hook.INGRESS));
    sync(all);

    assertThat(table.problem()).asString().contains("CONFIG_NF_TABLES_BRIDGE");
    assertThat(connects(pod(2, false), pod(3, false))).isTrue();
    assertThat(connects(pod(3, false), pod(2, false))).isFalse();
    assertThat(connects(pod(4, false), remote(false))).isFalse();
    assertThat(connects(remote(false), pod(4, false))).isFalse();
  }

  @Test
  void addressFamilyGetsRulesOnlyOnceItHasPods() throws IOException {
    var onlyV4 = CIDRS.subList(0, 1);
    var fromClients = allow(new Match.AddressSetMatch(ConnectionSide.CLIENT, "clients", false));
    var all = isolate(pod(2, false), Hook.INGRESS, fromClients);
    all.add(new AddressElement("clients", remote(true)));
    table.sync("cni0", onlyV4, all);
    assertThat(node.exec("nft list ruleset"))
        .contains("addresses4_clients")
        .doesNotContain("addresses6_clients");

    var added = isolate(pod(2, true), Hook.INGRESS, fromClients);
    assertThatThrownBy(() -> table.change(new CompiledPolicyDelta(List.of(), added)))
        .hasMessageContaining("new address family");
    all.addAll(added);
    table.sync("cni0", onlyV4, all);
    assertThat(node.exec("nft list ruleset")).contains("@addresses6_clients");
  }

  @Test
  void changeOfALargeTableIsSmallAndFast() throws IOException {
    var all = openPorts(2);
    for (int chain = 0; chain < 1_000; chain++) {
      var address = CIDRS.getFirst().address(2 + chain % 250);
      var rule =
          allow(
              new Match.AddressSetMatch(ConnectionSide.CLIENT, "s" + chain % 200, false),
              new Match.PortRangeMatch(TCP, 80, 80));
      all.add(new Chain("c" + chain, List.of(rule, drop(Hook.INGRESS))));
      if (chain < 500) {
        all.add(
            new PodChainBinding(address, chain < 250 ? Hook.INGRESS : Hook.EGRESS, "c" + chain));
      }
    }
    for (int i = 0; i < 5_000; i++) {
      all.add(new AddressElement("s" + i % 200, Cidr.parse("10.9.0.0/16").address(i + 1)));
    }
    sync(all);

    // CPU time includes the kernel's work, and does not depend on the load of the host.
    var threads = ManagementFactory.getThreadMXBean();
    var nanos = new long[21];
    for (int i = 0; i < nanos.length; i++) {
      var address = Cidr.parse("10.8.0.0/16").address(i + 1);
      var added = isolate(address, Hook.INGRESS);
      added.addAll(
          List.of(
              new AllowedBridgePort("new" + i, address, Bytes.EMPTY),
              new AddressElement("s1", address)));
      long start = threads.getCurrentThreadCpuTime();
      assertThat(table.change(new CompiledPolicyDelta(List.of(), added))).isLessThan(20);
      nanos[i] = threads.getCurrentThreadCpuTime() - start;
    }
    Arrays.sort(nanos);
    assertThat(Duration.ofNanos(nanos[nanos.length / 2])).isLessThan(Duration.ofMillis(50));
  }

  private NftPolicyTable open(CommandRunner commands, Path bridgeNetfilter) {
    return node.inside(() -> {
      try {
        return new NftPolicyTable(commands, state, bridgeNetfilter);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    });
  }

  /** Synchronizes the table, and adds neighbor entries because the ports answer no requests. */
  private void sync(Collection<CompiledPolicyPart> all) throws IOException {
    table.sync("cni0", CIDRS, all);
    var lines = new StringBuilder();
    for (int host = 2; host < PROBE; host++) {
      for (boolean v6 : List.of(false, true)) {
        lines.append(
            "neighbor replace %s lladdr 02:00:00:00:00:0%d dev cni0\n"
                .formatted(pod(host, v6), host));
      }
    }
    node.exec("ip -batch -", lines.toString());
  }

  private static List<CompiledPolicyPart> withoutPorts(List<CompiledPolicyPart> compiled) {
    return new ArrayList<>(
        compiled.stream().filter(each -> !(each instanceof AllowedBridgePort)).toList());
  }

  private static List<CompiledPolicyPart> openPorts(int... hosts) {
    var ports = new ArrayList<CompiledPolicyPart>();
    for (int host : hosts) {
      ports.add(new AllowedBridgePort("veth" + host, pod(host, false), Bytes.EMPTY));
      ports.add(new AllowedBridgePort("veth" + host, pod(host, true), Bytes.EMPTY));
    }
    return ports;
  }

  private static AllowedBridgePort openPortWithMac(int host) {
    return new AllowedBridgePort("veth" + host, pod(host, false), Bytes.ofHex(mac(host)));
  }

  private static List<CompiledPolicyPart> isolate(IpAddress pod, Hook hook, ChainRule... allowed) {
    var name = hook.name().toLowerCase(Locale.ROOT) + "_" + pod.bytes().hex();
    var rules = Stream.concat(Stream.of(allowed), Stream.of(drop(hook))).toList();
    return new ArrayList<>(List.of(new Chain(name, rules), new PodChainBinding(pod, hook, name)));
  }

  private static ChainRule drop(Hook hook) {
    var direction = hook == Hook.INGRESS ? Direction.INGRESS : Direction.EGRESS;
    return new ChainRule(List.of(), new Verdict.Drop(direction));
  }

  private static ChainRule allow(Match... matches) {
    return new ChainRule(List.of(matches), new Verdict.Accept());
  }

  private static IpAddress pod(int host, boolean v6) {
    return RandomPolicyWorld.address(1, host, v6);
  }

  private static IpAddress remote(boolean v6) {
    return RandomPolicyWorld.address(2, 2, v6);
  }

  private static String mac(int port) {
    return "02000000000" + port;
  }

  private static int portOf(IpAddress address) {
    return CIDRS.stream()
        .filter(cidr -> cidr.contains(address))
        .mapToInt(cidr -> (int) cidr.index(address))
        .findAny()
        .orElse(UPLINK);
  }

  private static byte[] udp(IpAddress from, int source, IpAddress to, int port) {
    return request(UDP, from, source, to, port);
  }

  /** Returns whether a port can announce its own IP address from a source MAC address. */
  private boolean sendsFrom(int port, String sourceMac) {
    var own = pod(port, false);
    var frame = concat(hex(BROADCAST + sourceMac), announcement(sourceMac, own, own));
    socket(PROBE).receive();
    socket(port).send(frame);
    return socket(PROBE).receive().stream().anyMatch(each -> Arrays.equals(each, frame));
  }

  private boolean connects(IpAddress from, IpAddress to) {
    return passes(from, to, udp(from, sourcePort++, to, 80));
  }

  private boolean passes(IpAddress from, IpAddress to, byte[] packet) {
    boolean bridged = portOf(from) != UPLINK && portOf(to) != UPLINK;
    return receivers(portOf(from), mac(bridged ? portOf(to) : GATEWAY), packet)
        .contains(portOf(to));
  }

  /** Sends a packet from a port, and returns the ports at which it arrives. */
  private List<Integer> receivers(int from, String toMac, byte[] packet) {
    sockets.values().forEach(PacketSocket::receive);
    socket(from).send(concat(hex(toMac + mac(from)), packet));
    int tail = Math.min(16, packet.length - 2);
    return sockets.keySet().stream()
        .filter(port -> port != from)
        .filter(port ->
            socket(port).receive().stream()
                .anyMatch(frame ->
                    Arrays.equals(
                        frame,
                        frame.length - tail,
                        frame.length,
                        packet,
                        packet.length - tail,
                        packet.length)))
        .sorted()
        .toList();
  }

  private PacketSocket socket(int port) {
    return Objects.requireNonNull(sockets.get(port));
  }
}
