// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import static io.selvedge.driver.testing.EchoServer.REFUSED;
import static io.selvedge.driver.testing.EchoServer.TIMED_OUT;
import static io.selvedge.plan.service.ServiceFrontend.Kind.CLUSTER_IP;
import static io.selvedge.plan.service.ServiceFrontend.Kind.EXTERNAL;
import static io.selvedge.plan.service.ServiceFrontend.Kind.EXTERNAL_FROM_NODE;
import static io.selvedge.plan.service.ServiceFrontend.Kind.HOST_PORT;
import static io.selvedge.plan.service.ServiceFrontend.Kind.NODE_PORT;
import static io.selvedge.plan.service.ServiceFrontend.Kind.NODE_PORT_EXTERNAL;
import static io.selvedge.plan.service.ServiceFrontend.Kind.NODE_PORT_FROM_TUNNEL;
import static io.selvedge.plan.service.ServiceFrontend.Kind.OTHER_PROXY;
import static io.selvedge.plan.service.ServiceFrontend.Protocol.SCTP;
import static io.selvedge.plan.service.ServiceFrontend.Protocol.TCP;
import static io.selvedge.plan.service.ServiceFrontend.Protocol.UDP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.ServiceLoadBalancerTable;
import io.selvedge.driver.ServiceLoadBalancerTableContract;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NodeAddressNatRules;
import io.selvedge.driver.nft.policy.NftPolicyTable;
import io.selvedge.driver.testing.EchoServer;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.CloudEdgeAccessPlan;
import io.selvedge.plan.NodeAddressNatPlan;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.ChainRule;
import io.selvedge.plan.policy.CompiledPolicyPart.ConnectionSide;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.Match;
import io.selvedge.plan.policy.CompiledPolicyPart.PodChainBinding;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.plan.service.ServiceFrontend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the effect of the nftables service table on real connections, with the real filter
 * installed.
 */
@Tag("kernel")
class ServiceLoadBalancerTableNetnsIT extends ServiceLoadBalancerTableContract {
  private static final String VIP = "10.96.0.5";
  private static final String BALANCER = "203.0.113.7";
  private static final String GATEWAY = "10.244.1.1";

  private final ServiceTestTopology host = new ServiceTestTopology();
  @TempDir private Path state;
  private NftServiceTable table;

  @BeforeEach
  void setUp() throws IOException {
    host.build();
    table = open();
  }

  private NftServiceTable open() {
    return host.node.inside(() -> {
      try {
        return new NftServiceTable(host.node.commands());
      } catch (IOException refused) {
        throw new UncheckedIOException(refused);
      }
    });
  }

  @AfterEach
  void delete() throws IOException {
    table.close();
    host.close();
  }

  @Override
  protected ServiceLoadBalancerTable table() {
    return table;
  }

  @Override
  protected void tamper() {
    host.node.exec("nft flush map " + NftTableName.SERVICES.fullName() + " to_tcp4");
  }

  @Test
  void podsAndHostReachAllEndpointKindsInBothFamilies() throws IOException {
    syncAll(
        tcp(VIP, "10.244.1.10", "10.244.1.11", "10.244.2.10", "192.0.2.1", "192.0.2.2"),
        tcp("fd96::5", "fd44:0:0:1::10", "fd44:0:0:1::11", "fd44:0:0:2::10"),
        tcp("10.100.0.5", "10.244.2.11"));

    assertThat(calls(host.pod, VIP, 80, 500))
        .containsOnlyKeys(
            "10.244.1.10 sees 10.244.1.1",
            "10.244.1.11 sees 10.244.1.10",
            "10.244.2.10 sees 10.244.1.10",
            "192.0.2.1 sees 10.244.1.10",
            "192.0.2.2 sees 192.0.2.1")
        .allSatisfy((_, calls) -> assertThat(calls).isBetween(55L, 145L));
    assertThat(calls(host.pod, "fd96::5", 80, 60))
        .containsOnlyKeys(
            "fd44:0:0:1::10 sees fd44:0:0:1::1",
            "fd44:0:0:1::11 sees fd44:0:0:1::10",
            "fd44:0:0:2::10 sees fd44:0:0:1::10");
    assertThat(calls(host.pod, "10.100.0.5", 80, 1))
        .containsOnlyKeys("10.244.2.11 sees 10.244.1.10");
    assertThat(calls(host.node, VIP, 80, 100))
        .as("without a default route")
        .containsOnlyKeys(
            "10.244.1.10 sees 10.244.1.1",
            "10.244.1.11 sees 10.244.1.1",
            "10.244.2.10 sees 10.244.1.1",
            "192.0.2.1 sees 100.71.0.11",
            "192.0.2.2 sees 192.0.2.1");
    assertThat(calls(host.node, "fd96::5", 80, 60))
        .hasSize(3)
        .allSatisfy((response, _) -> assertThat(response).endsWith("sees fd44:0:0:1::1"));
    assertThat(host.node.inside(() -> EchoServer.connect("192.0.2.1", "10.100.0.5", 80)))
        .isEqualTo("10.244.2.11 sees 10.244.1.1");
  }

  @Test
  void repliesArriveWhenBridgeNetfilterIsDisabled() throws IOException {
    host.node.exec("sysctl -q -w net.bridge.bridge-nf-call-iptables=0");
    syncAll(tcp(VIP, "10.244.1.10", "10.244.1.11"));
    assertThat(calls(host.pod, VIP, 80, 40))
        .containsOnlyKeys("10.244.1.10 sees 10.244.1.1", "10.244.1.11 sees 10.244.1.1");
  }

  @ParameterizedTest
  @CsvSource({
    "10.96.0.5, 10.244.1.1, 10.244.1.10, 10.244.1.11, 10.244.2.10, 192.0.2.1",
    "fd96::5, fd44:0:0:1::1, fd44:0:0:1::10, fd44:0:0:1::11, fd44:0:0:2::10, 2001:db8::1"
  })
  void networkPoliciesSeeTheRealClientAndBackend(
      String vip, String gateway, String client, String server, String peer, String uplink)
      throws IOException {
    host.node.exec(
        "sysctl -q -w net.bridge.bridge-nf-call-iptables=0"
            + " net.bridge.bridge-nf-call-ip6tables=0");
    syncAll(tcp(vip, server), frontend(NODE_PORT, gateway, TCP, 30080, 0, server));
    var allow =
        List.<Match>of(
            new Match.AddressSetMatch(ConnectionSide.CLIENT, "clients", false),
            new Match.PortRangeMatch(TransportProtocol.TCP, 8080, 8080));
    var drop = new ChainRule(List.of(), new Verdict.Drop(Direction.INGRESS));
    var dropEgress = new ChainRule(List.of(), new Verdict.Drop(Direction.EGRESS));
    var backend = IpAddress.parse(server);
    List<CompiledPolicyPart> clients =
        List.of(
            new AddressElement("clients", IpAddress.parse(client)),
            new AddressElement("clients", IpAddress.parse(peer)));
    var all = new ArrayList<>(clients);
    all.addAll(
        List.of(
            new AllowedBridgePort("veth10", IpAddress.parse(client), Bytes.EMPTY),
            new AllowedBridgePort("veth11", backend, Bytes.EMPTY),
            new Chain("in", List.of(new ChainRule(allow, new Verdict.Accept()), drop)),
            new Chain("out", List.of(dropEgress)),
            new PodChainBinding(backend, Hook.INGRESS, "in"),
            new PodChainBinding(backend, Hook.EGRESS, "out")));
    try (var policies = host.node.inside(this::openPolicyTable)) {
      policies.sync("cni0", BASE_CONFIG.pods(), all);

      assertThat(calls(host.pod, vip, 80, 3)).containsOnlyKeys(server + " sees " + client);
      assertThat(calls(host.pod, server, 8080, 1)).containsOnlyKeys(server + " sees " + client);
      assertThat(calls(host.peer, server, 8080, 1)).containsOnlyKeys(server + " sees " + peer);
      for (var exempt : List.of(host.secondPod, host.node)) {
        assertThat(calls(exempt, vip, 80, 1)).containsOnlyKeys(server + " sees " + gateway);
      }
      assertThat(calls(host.pod, uplink, 30080, 1))
          .as("a masqueraded client")
          .containsOnlyKeys(server + " sees " + gateway);
      assertThat(policies.droppedPackets()).allSatisfy((_, count) -> assertThat(count).isZero());

      policies.change(new CompiledPolicyDelta(clients, List.of()));
      var denied = CompletableFuture.supplyAsync(() -> calls(host.lan, uplink, 30080, 1));
      assertThat(calls(host.pod, vip, 80, 1)).containsOnlyKeys(TIMED_OUT);
      assertThat(denied.join()).containsOnlyKeys(TIMED_OUT);
    }
  }

  private NftPolicyTable openPolicyTable() {
    try {
      return new NftPolicyTable(host.node.commands(), state);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Test
  void nodePortFollowsTrafficPolicyAndNeverForwardsTunnelToTunnel() throws IOException {
    var any = frontend(NODE_PORT, GATEWAY, TCP, 30080, 0, "10.244.1.11", "10.244.2.10");
    var own = frontend(NODE_PORT_FROM_TUNNEL, GATEWAY, TCP, 30080, 0, "10.244.1.11");
    var ipv6 = frontend(NODE_PORT, "fd44:0:0:1::1", TCP, 30080, 0, "fd44:0:0:2::10");
    syncAll(any, own, ipv6, frontend(HOST_PORT, GATEWAY, TCP, 8080, 0, "192.0.2.1"));
    assertThat(calls(host.lan, "192.0.2.1", 30080, 40))
        .containsOnlyKeys("10.244.1.11 sees 192.0.2.2", "10.244.2.10 sees 10.244.1.1");
    assertThat(calls(host.lan, "2001:db8::1", 30080, 1))
        .containsOnlyKeys("fd44:0:0:2::10 sees fd44:0:0:1::1");
    assertThat(calls(host.peer, GATEWAY, 30080, 20))
        .containsOnlyKeys("10.244.1.11 sees 10.244.2.10");
    assertThat(calls(host.peer, GATEWAY, 8080, 1))
        .as("a host-network endpoint")
        .containsOnlyKeys("192.0.2.1 sees 10.244.2.10");

    table.change(
        List.of(), List.of(frontend(NODE_PORT_EXTERNAL, GATEWAY, TCP, 30080, 0, "10.244.1.11")));
    assertThat(calls(host.lan, "192.0.2.1", 30080, 20))
        .containsOnlyKeys("10.244.1.11 sees 192.0.2.2");
    for (var inside : List.of(host.pod, host.secondPod, host.node)) {
      assertThat(calls(inside, "192.0.2.1", 30080, 40).keySet())
          .map(response -> response.split(" ", -1)[0])
          .containsExactlyInAnyOrder("10.244.1.11", "10.244.2.10");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "203.0.113.7, 10.244.1.10, 10.244.2.10, 10.244.1.1, 192.0.2.2",
    "192.0.2.1, 10.244.1.10, 10.244.2.10, 10.244.1.1, 192.0.2.2",
    "2001:db8:7::7, fd44:0:0:1::10, fd44:0:0:2::10, fd44:0:0:1::1, 2001:db8::2"
  })
  void externalAddressServesPodsHostAndLanByTrafficPolicy(
      String address, String local, String remote, String gateway, String client)
      throws IOException {
    var fromNode = frontend(EXTERNAL_FROM_NODE, address, TCP, 80, 0, local, remote);
    var cluster = frontend(EXTERNAL, address, TCP, 80, 0, local, remote);
    syncAll(fromNode, cluster);
    assertThat(calls(host.lan, address, 80, 30))
        .containsOnlyKeys(local + " sees " + client, remote + " sees " + gateway);

    var localOnly = frontend(EXTERNAL, address, TCP, 80, 0, local);
    table.change(List.of(cluster), List.of(localOnly));
    assertThat(calls(host.lan, address, 80, 20)).containsOnlyKeys(local + " sees " + client);

    var none = frontend(EXTERNAL, address, TCP, 80, 0);
    table.change(List.of(localOnly), List.of(none));
    assertThat(calls(host.lan, address, 80, 1)).containsOnlyKeys(REFUSED);
    assertThat(calls(host.pod, address, 80, 30))
        .containsOnlyKeys(local + " sees " + gateway, remote + " sees " + local);
    assertThat(calls(host.node, address, 80, 30))
        .containsOnlyKeys(local + " sees " + gateway, remote + " sees " + gateway);

    table.change(List.of(fromNode), List.of(frontend(EXTERNAL_FROM_NODE, address, TCP, 80, 0)));
    for (var inside : List.of(host.pod, host.node)) {
      assertThat(calls(inside, address, 80, 1)).containsOnlyKeys(REFUSED);
    }
  }

  @Test
  void sourceRangesDropOtherClientsIncludingPods() throws IOException {
    var lanOnly = restricted(BALANCER, "10.244.1.11", "192.0.2.2/31");
    syncAll(
        lanOnly,
        frontend(EXTERNAL_FROM_NODE, BALANCER, TCP, 80, 0, "10.244.1.11"),
        restricted("2001:db8:7::7", "fd44:0:0:1::11"));
    assertThat(calls(host.lan, BALANCER, 80, 1)).containsOnlyKeys("10.244.1.11 sees 192.0.2.2");
    assertThat(calls(host.pod, BALANCER, 80, 1)).containsOnlyKeys(TIMED_OUT);
    assertThat(calls(host.lan, "2001:db8:7::7", 80, 1)).containsOnlyKeys(TIMED_OUT);

    table.change(
        List.of(lanOnly),
        List.of(restricted(BALANCER, "10.244.1.11", "10.244.1.0/24", "192.0.2.0/31")));
    assertThat(calls(host.lan, BALANCER, 80, 1)).containsOnlyKeys(TIMED_OUT);
    assertThat(calls(host.pod, BALANCER, 80, 1)).containsOnlyKeys("10.244.1.11 sees 10.244.1.10");
    assertThat(calls(host.node, BALANCER, 80, 1)).containsOnlyKeys("10.244.1.11 sees 10.244.1.1");
  }

  @Test
  void nodeAddressServesHostNetworkEndpointAtSamePort() throws IOException {
    syncAll(
        frontend(EXTERNAL, "192.0.2.1", TCP, 8080, 0, "192.0.2.1"),
        frontend(EXTERNAL_FROM_NODE, "192.0.2.1", TCP, 8080, 0, "192.0.2.1"));
    for (var client : List.of(host.lan, host.pod, host.node)) {
      assertThat(calls(client, "192.0.2.1", 8080, 1).keySet())
          .allMatch(response -> response.startsWith("192.0.2.1 sees"));
    }
  }

  @Test
  void leavesExternalAddressToNetworkWithoutFrontendForNode() throws IOException {
    syncAll(frontend(EXTERNAL, "192.0.2.2", TCP, 8080, 0));
    for (var inside : List.of(host.pod, host.node)) {
      assertThat(calls(inside, "192.0.2.2", 8080, 1)).containsOnlyKeys("192.0.2.2 sees 192.0.2.1");
    }
  }

  @Test
  void externalAddressCapturesNeitherIkeNorTunnelTraffic() throws IOException {
    host.peer.exec("ip route add 203.0.113.0/24 via 10.244.1.1 dev ipsec0 onlink");
    syncAll(
        frontend(EXTERNAL, "192.0.2.2", UDP, 8080, 0, "10.244.1.11"),
        frontend(EXTERNAL_FROM_NODE, "192.0.2.2", UDP, 8080, 0, "10.244.1.11"),
        frontend(EXTERNAL, "192.0.2.1", TCP, 4500, 0, "10.244.1.11"),
        frontend(EXTERNAL, BALANCER, TCP, 80, 0, "10.244.1.11"));
    try (var other = host.node.inside(() -> EchoServer.udpFlow("192.0.2.2", 8080))) {
      assertThat(EchoServer.query(other)).startsWith("10.244.1.11 sees");
    }
    var request = Files.writeString(state.resolve("request"), "x");
    assertThat(
            host.node.exec(
                "socat -T1 OPEN:%s,rdonly!!STDOUT UDP:192.0.2.2:8080,sourceport=4500"
                    .formatted(request)))
        .startsWith("192.0.2.2 sees");
    assertThat(calls(host.lan, "192.0.2.1", 4500, 1)).containsOnlyKeys(REFUSED);
    assertThat(calls(host.peer, BALANCER, 80, 1)).containsOnlyKeys(TIMED_OUT);
  }

  @Test
  void externalAddressKeepsAffinityAndMovesUdpFlows() throws IOException {
    var first = frontend(EXTERNAL, BALANCER, UDP, 53, 0, "10.244.2.10");
    var sticky = frontend(EXTERNAL, BALANCER, TCP, 80, 600, "10.244.1.10", "10.244.2.10");
    syncAll(first, sticky);
    var chosen = calls(host.lan, BALANCER, 80, 20);
    assertThat(chosen).hasSize(1).doesNotContainKeys(REFUSED, TIMED_OUT);
    assertThat(syncAll(first, sticky)).isZero();
    try (var flow = host.lan.inside(() -> EchoServer.udpFlow(BALANCER, 53))) {
      assertThat(EchoServer.query(flow)).startsWith("10.244.2.10");
      table.change(
          List.of(first, sticky),
          List.of(
              frontend(EXTERNAL, BALANCER, UDP, 53, 0, "10.244.2.11"),
              frontend(EXTERNAL, BALANCER, TCP, 80, 600, "10.244.2.11")));
      assertThat(EchoServer.query(flow)).startsWith("10.244.2.11");
      assertThat(calls(host.lan, BALANCER, 80, 1)).containsOnlyKeys("10.244.2.11 sees 10.244.1.1");
      syncAll();
      assertThat(EchoServer.query(flow)).doesNotContain(" sees ");
    }
  }

  @Test
  void anotherProxyCanListenAtItsClusterIp() throws IOException {
    host.node.exec("ip address add 10.96.0.7/32 dev lo");
    host.startEchoServers(host.node, "10.96.0.7");
    var other = frontend(OTHER_PROXY, "10.96.0.7", TCP, 8080, 0);
    syncAll(other);
    assertThat(calls(host.pod, "10.96.0.7", 8080, 1))
        .containsOnlyKeys("10.96.0.7 sees 10.244.1.10");
    assertThat(calls(host.node, "10.96.0.7", 8080, 1)).containsOnlyKeys("10.96.0.7 sees 10.96.0.7");

    table.change(List.of(other), List.of());
    assertThat(calls(host.pod, "10.96.0.7", 8080, 1)).containsOnlyKeys(REFUSED);
  }

  @Test
  void connectorForwardsOnlyRelayPortToApiServers() throws IOException {
    // A Service with a host-network endpoint at the relay port must not capture the relay.
    int port = CloudPodNetworkSettings.API_RELAY_PORT;
    syncAll(tcp(VIP), frontend(HOST_PORT, GATEWAY, TCP, port, 0, "192.0.2.1"));
    var servers = new TreeMap<IpAddress, Integer>();
    Stream.of("192.0.2.1", "192.0.2.2", "2001:db8::2")
        .forEach(server -> servers.put(IpAddress.parse(server), 8080));
    host.startEchoServers(host.lan, "2001:db8::2");
    var hosts =
        new NodeAddressNatPlan(
            BASE_CONFIG.pods(),
            new TreeSet<>(List.of(Cidr.parse("10.244.2.0/23"), Cidr.parse("fd44:0:0:2::/64"))),
            new TreeMap<>(),
            new TreeMap<>(),
            List.of(),
            new NodeAddressNatPlan.ApiServerRelay(BASE_CONFIG.gateways(), servers),
            new TreeSet<>());
    var plan =
        new NodeNetworkPlan(
            new RecordSubjectId("beijing", "cloud1"),
            null,
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            new CloudEdgeAccessPlan(List.of(), List.of(), new TreeMap<>(), new TreeMap<>(), hosts));
    host.node.exec(
        "nft -f -",
        NodeAddressNatRules.of(plan).firstEntry().getValue().resource().table().script());
    host.peer.exec("ip route add 192.0.2.0/24 via 10.244.1.1 dev ipsec0 onlink");

    assertThat(calls(host.peer, GATEWAY, port, 30))
        .containsOnlyKeys("192.0.2.1 sees 10.244.2.10", "192.0.2.2 sees 192.0.2.1");
    assertThat(calls(host.peer, "fd44:0:0:1::1", port, 1))
        .containsOnlyKeys("2001:db8::2 sees 2001:db8::1");
    assertThat(calls(host.peer, "192.0.2.2", 8080, 1)).containsOnlyKeys(TIMED_OUT);
    assertThat(host.peer.inside(() -> EchoServer.connect("10.244.3.10", GATEWAY, port)))
        .as("from a node without an allowed pair")
        .isEqualTo(TIMED_OUT);
  }

  @Test
  void servesThousandPortsWithNodePortsAndFiftyEndpoints() throws IOException {
    var all = new ArrayList<ServiceFrontend>();
    var backends = IntStream.range(10, 60).mapToObj(i -> "10.244.2." + i).toArray(String[]::new);
    for (int port = 30_000; port < 31_000; port++) {
      var some = port == 30_999 ? new String[] {"10.244.2.10"} : backends;
      all.add(frontend(CLUSTER_IP, VIP, TCP, port, 0, some));
      all.add(frontend(NODE_PORT, GATEWAY, TCP, port, 0, some));
    }
    assertThat(table.sync(BASE_CONFIG, all::forEach)).isGreaterThan(100_000);
    assertThat(calls(host.pod, VIP, 30_999, 1)).containsOnlyKeys("10.244.2.10 sees 10.244.1.10");
    assertThat(calls(host.lan, "192.0.2.1", 30_999, 1))
        .containsOnlyKeys("10.244.2.10 sees 10.244.1.1");
  }

  @Test
  void filterBlocksEndpointOfUnauthorizedPeer() throws IOException {
    syncAll(tcp(VIP, "10.244.3.10"), frontend(NODE_PORT, GATEWAY, TCP, 30080, 0, "10.244.3.10"));
    assertThat(calls(host.pod, VIP, 80, 1)).containsOnlyKeys(TIMED_OUT);
    assertThat(calls(host.lan, "192.0.2.1", 30080, 1)).containsOnlyKeys(TIMED_OUT);
  }

  @Test
  void rejectsConnectionsToServiceWithoutEndpoints() throws IOException {
    syncAll(tcp(VIP), frontend(NODE_PORT, GATEWAY, TCP, 8080, 0));
    for (var address : List.of(VIP, "10.96.9.9", "fd96::5")) {
      assertThat(calls(host.pod, address, 80, 20)).as(address).containsOnlyKeys(REFUSED);
      assertThat(calls(host.node, address, 80, 20)).as(address).containsOnlyKeys(REFUSED);
      try (var flow = host.pod.inside(() -> EchoServer.udpFlow(address, 53))) {
        assertThat(EchoServer.query(flow)).as(address).isEqualTo(REFUSED);
      }
    }
    assertThat(calls(host.lan, "192.0.2.1", 8080, 1))
        .as("even though a host process listens on the port")
        .containsOnlyKeys(REFUSED);
  }

  @Test
  void invalidSegmentOfPodDoesNotLeaveThroughUplink() throws IOException {
    syncAll(tcp(VIP, "10.244.2.10"));
    var receivers =
        Map.of("192.0.2.2", host.lan, "10.244.1.11", host.secondPod, "10.244.2.10", host.peer);
    // A segment with both SYN and FIN is invalid.
    var segment =
        ByteBuffer.allocate(20)
            .putShort((short) 5000)
            .putShort((short) 80)
            .putLong(1)
            .putInt(0x5003ffff);
    var file = Files.write(state.resolve("segment"), segment.array());
    host.lan.exec("ip route add 10.244.1.0/24 via 192.0.2.1");
    receivers.forEach((address, receiver) -> {
      receiver.exec(
          "nft -f -",
          "table ip seen { chain in { type filter hook prerouting priority raw; tcp sport 5000"
              + " counter; }; }\n");
      host.pod.exec("socat -u OPEN:%s IP4-SENDTO:%s:6".formatted(file, address));
      assertThat(calls(host.pod, address, 8080, 1)).doesNotContainKeys(REFUSED, TIMED_OUT);
      assertThat(receiver.exec("nft list table ip seen"))
          .as(address)
          .contains(receiver.equals(host.lan) ? "packets 0 " : "packets 1 ");
    });
  }

  @Test
  void doesNotResetUntrackedTcpSegment() throws IOException {
    syncAll(tcp(VIP, "10.244.2.10"));
    host.pod.exec(
        "nft -f -",
        "table ip seen { chain in { type filter hook prerouting priority raw; tcp flags & rst =="
            + " rst counter; }; }\n");
    host.node.exec("sysctl -q -w net.netfilter.nf_conntrack_tcp_loose=0");
    var ack =
        ByteBuffer.allocate(20)
            .putShort((short) 5000)
            .putShort((short) 80)
            .putLong(1)
            .putInt(0x5010ffff);
    long sum =
        0x0af4 + 0x010a + 0x0a60 + 0x0005 + 6 + 20 + 5000 + 80 + 1 + 0x5010
            + 0xffff; // RFC 9293, 3.1
    ack.putShort((short) ~(sum % 0xffff));
    host.pod.exec(
        "socat -u OPEN:%s IP4-SENDTO:%s:6"
            .formatted(Files.write(state.resolve("ack"), ack.array()), VIP));

    assertThat(calls(host.pod, "10.96.9.9", 80, 1)).containsOnlyKeys(REFUSED);
    assertThat(host.pod.exec("nft list table ip seen"))
        .as("only the reset for the rejected connection")
        .contains("packets 1 ");
  }

  @Test
  void keepsUdpFlowUntilItsEndpointIsRemoved() throws IOException {
    var first = udp("10.244.2.10");
    var draining =
        udp("10.244.2.11").stream()
            .map(each ->
                new ServiceFrontend(
                    each.service(),
                    each.entry(),
                    each.backends(),
                    first.getFirst().backends(),
                    0,
                    List.of(),
                    null))
            .toList();
    table.sync(BASE_CONFIG, first::forEach);
    try (var podFlow = host.pod.inside(() -> EchoServer.udpFlow(VIP, 53));
        var lanFlow = host.lan.inside(() -> EchoServer.udpFlow("192.0.2.1", 30053))) {
      Supplier<List<String>> responders =
          () ->
              Stream.of(podFlow, lanFlow)
                  .map(flow -> EchoServer.query(flow).split(" ", -1)[0])
                  .distinct()
                  .toList();
      assertThat(responders.get()).containsExactly("10.244.2.10");
      table.change(first, draining);
      assertThat(responders.get()).containsExactly("10.244.2.10");
      table.change(draining, udp("10.244.2.11"));
      assertThat(responders.get()).containsExactly("10.244.2.11");
      table.change(udp("10.244.2.11"), udp());
      assertThat(responders.get()).containsExactly(REFUSED);
      table.change(udp(), first);
      assertThat(responders.get()).containsExactly("10.244.2.10");
      syncAll();
      assertThat(responders.get())
          .as("after a full sync removed the service, as after a restart")
          .containsExactly(REFUSED);
    }
  }

  @ParameterizedTest
  @CsvSource({"169.254.25.10, 8080", "10.244.2.11, " + DnsFallbackPlan.PORT})
  void fullSyncKeepsQueriesThatDnsRulesTranslated(String server, int port) throws IOException {
    host.node.exec("ip address add 169.254.25.10/32 dev selvedge0");
    host.startEchoServers(host.node, "169.254.25.10");
    host.peer.exec(
        "nft -f -",
        "table ip dns { chain nat { type nat hook prerouting priority dstnat; udp dport %d dnat to 10.244.2.11:8080; }; }\n"
            .formatted(DnsFallbackPlan.PORT));
    host.node.exec(
        "nft -f -",
        "table ip dns { chain nat { type nat hook prerouting priority -150; ip daddr %s udp dport 53 dnat to %s:%d; }; }\n"
            .formatted(VIP, server, port));
    table.sync(BASE_CONFIG, udp("10.244.2.10")::forEach);
    try (var flow = host.pod.inside(() -> EchoServer.udpFlow(VIP, 53))) {
      assertThat(EchoServer.query(flow)).startsWith(server);
      // Without the rule, only the conntrack entry can lead the flow to the same server.
      host.node.exec("nft delete table ip dns");
      table.sync(BASE_CONFIG, udp("10.244.2.10")::forEach);
      assertThat(EchoServer.query(flow)).startsWith(server);
    }
  }

  private static List<ServiceFrontend> udp(String... backends) {
    return List.of(
        frontend(CLUSTER_IP, VIP, UDP, 53, 0, backends),
        frontend(NODE_PORT, GATEWAY, UDP, 30053, 0, backends));
  }

  @ParameterizedTest
  @CsvSource({
    "10.96.0.5, 10.244.2.10 10.244.1.11 192.0.2.1",
    "fd96::5, fd44:0:0:2::10 fd44:0:0:1::11 fd44:0:0:1::10"
  })
  void keepsSessionAffinityUntilEndpointRemovalOrTimeout(String address, String endpoints)
      throws IOException {
    var remaining = new ArrayList<>(List.of(endpoints.split(" ", -1)));
    Function<Integer, ServiceFrontend> sticky =
        seconds ->
            frontend(CLUSTER_IP, address, TCP, 80, seconds, remaining.toArray(String[]::new));
    var all = sticky.apply(600);
    syncAll(all);
    var first = calls(host.pod, address, 80, 30).keySet();
    assertThat(first).hasSize(1);
    assertThat(syncAll(all)).isZero();

    var chosen = first.iterator().next().split(" ", -1)[0];
    remaining.remove(remaining.get(remaining.getFirst().equals(chosen) ? 1 : 0));
    var fewer = sticky.apply(600);
    table.change(List.of(all), List.of(fewer));
    assertThat(calls(host.pod, address, 80, 30).keySet())
        .as("after a different endpoint was removed")
        .isEqualTo(first);
    remaining.remove(chosen);
    var last = sticky.apply(1);
    table.change(List.of(fewer), List.of(last));
    assertThat(calls(host.pod, address, 80, 1).keySet())
        .singleElement()
        .asString()
        .startsWith(remaining.getFirst());
    var listAffinityMap =
        "nft list map "
            + NftTableName.SERVICES.fullName()
            + " "
            + NftServiceSet.CLIENTS.nftName(address.contains(":"));
    assertThat(host.node.exec(listAffinityMap)).contains("expires");
    await()
        .untilAsserted(() -> assertThat(host.node.exec(listAffinityMap)).doesNotContain("expires"));
  }

  @Test
  void removesEndpointWhileItsSessionAffinityEntriesExpire() throws IOException {
    var both = frontend(CLUSTER_IP, VIP, TCP, 80, 600, "10.244.1.10", "10.244.2.10");
    var one = frontend(CLUSTER_IP, VIP, TCP, 80, 600, "10.244.1.10");
    syncAll(both);
    // One client's entries expire every 4 ms, which is less than reading the maps takes.
    var clients = new ArrayList<String>();
    for (int i = 1; i <= 5_000; i++) {
      clients.add(
          "10.7.%d.%d . %s . tcp . 80 timeout %dms : VALUE"
              .formatted(i / 256, i % 256, VIP, 4 * i));
    }
    clients.add("10.8.0.1 . %s . tcp . 80 timeout 600s : VALUE".formatted(VIP));
    var add =
        "add element %s MAP { %s }\n"
            .formatted(NftTableName.SERVICES.fullName(), String.join(", ", clients));
    host.node.exec(
        "nft -f -",
        add.replace("MAP", "clients4").replace("VALUE", "10.244.2.10")
            + add.replace("MAP", "client_ports4").replace("VALUE", "8080")
            + add.replace("MAP", "client_frontends4").replace("VALUE", VIP));

    table.change(List.of(both), List.of(one));

    assertThat(host.node.exec("nft list map " + NftTableName.SERVICES.fullName() + " clients4"))
        .doesNotContain("10.244.2.10");
  }

  @Test
  void keepsSessionAffinityForNodePort() throws IOException {
    syncAll(
        frontend(
            NODE_PORT,
            GATEWAY,
            TCP,
            30080,
            600,
            "10.244.1.10",
            "10.244.1.11",
            "10.244.2.10",
            "10.244.2.11"));
    assertThat(calls(host.lan, "192.0.2.1", 30080, 30))
        .hasSize(1)
        .doesNotContainKeys(REFUSED, TIMED_OUT);
  }

  /** Sends raw packets, because the kernel may have no SCTP support. */
  @Test
  void translatesSctpInitOrRejectsWithProtocolUnreachable() throws IOException {
    syncAll(frontend(CLUSTER_IP, VIP, SCTP, 80, 0, "10.244.2.10"));
    host.peer.exec(
        "nft -f -",
        "table ip seen { chain in { type filter hook prerouting priority raw; ip daddr 10.244.2.10"
            + " sctp dport 8080 counter drop; }; }\n");
    host.pod.exec(
        "nft -f -",
        "table ip seen { chain in { type filter hook prerouting priority raw; icmp code"
            + " prot-unreachable counter; }; }\n");
    var init =
        ByteBuffer.allocate(32)
            .putShort((short) 5000)
            .putShort((short) 80)
            .putLong(0)
            .putInt(1 << 24 | 20)
            .putInt(7)
            .putInt(65_535)
            .putInt(0x10001)
            .putInt(1);
    var sum = new CRC32C();
    sum.update(init.array());
    var packet =
        Files.write(
            state.resolve("init"),
            init.order(ByteOrder.LITTLE_ENDIAN).putInt(8, (int) sum.getValue()).array());

    for (var address : List.of(VIP, "10.96.9.9")) {
      host.pod.exec("socat -u OPEN:%s IP4-SENDTO:%s:132".formatted(packet, address));
    }
    await()
        .untilAsserted(() ->
            assertThat(List.of(host.peer, host.pod))
                .allSatisfy(each ->
                    assertThat(each.exec("nft list table ip seen")).contains("packets 1 ")));
  }

  @Test
  void noConnectionFailsDuringEndpointChangesOrRuleRewrite() throws Exception {
    var all = List.of("10.244.1.11", "10.244.2.10", "10.244.2.11", "192.0.2.1", "192.0.2.2");
    var current = tcp(VIP, all.getFirst());
    syncAll(current);
    var calls =
        CompletableFuture.supplyAsync(
            () -> calls(host.pod, VIP, 80, 10_000), Thread.ofPlatform()::start);
    int changes = 0;
    for (var random = new SplittableRandom(1); !calls.isDone(); changes++) {
      var next =
          tcp(
              VIP,
              random
                  .ints(1 + random.nextInt(4), 0, all.size())
                  .distinct()
                  .mapToObj(all::get)
                  .toArray(String[]::new));
      table.change(List.of(current), List.of(next));
      current = next;
      if (changes % 500 == 0) {
        host.node.exec("nft add rule inet selvedge-services reject_output counter");
        table.close();
        table = open();
        assertThat(syncAll(current)).as("rules are rewritten, as after an upgrade").isEqualTo(1);
      }
    }
    assertThat(calls.get().keySet())
        .as("responses during %d changes", changes)
        .allMatch(response -> response.contains(" sees "));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "flush table %s",
        "delete table %s",
        "add table %s { flags dormant; }",
        "insert rule %s services drop",
        "add chain %s wall { type filter hook forward priority 0; policy drop; }",
        "add chain %s reject_forward { policy drop; }",
        "add element %s to_tcp4 { 10.96.0.5 . 80 . 10000 : 10.244.3.10 . 1 }",
        "flush table %s; delete set %1$s hairpins6"
      })
  void revertsExternalChangesToTable(String command) throws IOException {
    var service = tcp(VIP, "10.244.2.10", "10.244.2.11");
    syncAll(service);
    host.node.exec("nft -f -", command.formatted(NftTableName.SERVICES.fullName()) + "\n");
    assertThat(syncAll(service)).isPositive();
    assertThat(calls(host.pod, VIP, 80, 30))
        .containsOnlyKeys("10.244.2.10 sees 10.244.1.10", "10.244.2.11 sees 10.244.1.10");
    table.close();
    table = open();
    assertThat(syncAll(service)).as("changes that a restarted process makes").isZero();
  }

  @Test
  void restartKeepsRulesThatAreNoLongerNeeded() throws IOException {
    var sticky = frontend(CLUSTER_IP, VIP, TCP, 80, 600, "10.244.2.10");
    var plain = tcp(VIP, "10.244.2.10");
    syncAll(sticky);
    table.change(List.of(sticky), List.of(plain));
    table.close();
    table = open();
    assertThat(syncAll(plain)).isZero();
  }

  @Test
  void worksAfterTableIsSavedAndRestored() throws IOException {
    var sticky = frontend(CLUSTER_IP, VIP, TCP, 80, 600, "10.244.1.10", "10.244.2.10");
    syncAll(
        sticky,
        udp("10.244.2.10").getLast(),
        tcp("fd96::5", "fd44:0:0:1::10"),
        restricted(BALANCER, "10.244.1.10", "192.0.2.0/24"));
    calls(host.pod, VIP, 80, 1);
    var saved = host.node.exec("nft list table " + NftTableName.SERVICES.fullName());
    host.node.exec("nft -f -", "delete table " + NftTableName.SERVICES.fullName() + "\n" + saved);
    assertThat(calls(host.pod, VIP, 80, 20)).hasSize(1).doesNotContainKeys(REFUSED, TIMED_OUT);
  }

  @Test
  void detectsKubeProxyAndTakesPrecedenceWithoutChangingIt() throws IOException {
    host.node.exec("iptables-nft -t nat -N KUBE-SERVICES");
    assertThat(table.conflictingProxy()).asString().contains("iptables, chain KUBE-SERVICES");
    host.node.exec(
        "nft -f -",
        "table ip kube-proxy { chain nat { type nat hook prerouting priority dstnat; ip daddr"
            + " 10.96.0.0/16 tcp dport 80 dnat to 10.244.2.11:8080; }; }\n");
    var kubeProxyTable = host.node.exec("nft list table ip kube-proxy");
    syncAll(tcp(VIP, "10.244.2.10"), tcp("10.96.0.6"));

    assertThat(table.conflictingProxy())
        .asString()
        .contains("table kube-proxy", "kube-proxy --cleanup");
    assertThat(calls(host.pod, VIP, 80, 5)).containsOnlyKeys("10.244.2.10 sees 10.244.1.10");
    assertThat(calls(host.pod, "10.96.0.6", 80, 1))
        .containsOnlyKeys("10.244.2.11 sees 10.244.1.10");
    assertThat(host.node.exec("nft list table ip kube-proxy")).isEqualTo(kubeProxyTable);
  }

  /**
   * Connects the given number of times and returns how often each distinct response was received.
   */
  private static Map<String, Long> calls(NetworkNamespace from, String to, int port, int times) {
    return from.inside(() ->
        Stream.generate(() -> EchoServer.connect(null, to, port))
            .limit(times)
            .collect(
                Collectors.groupingBy(response -> response, TreeMap::new, Collectors.counting())));
  }
}
