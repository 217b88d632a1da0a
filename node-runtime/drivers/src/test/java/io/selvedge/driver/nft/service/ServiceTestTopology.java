// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.testing.EchoServer;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A test topology for services, built around a node that runs the real nftables filter. The node
 * has two pods on its bridge, a peer's pods on a veth that is named like a tunnel device, and a
 * LAN. The pods, the LAN host and the node itself run echo servers. The node and the LAN host route
 * the prefixes for external addresses to each other.
 */
final class ServiceTestTopology implements AutoCloseable {
  final NetworkNamespace node = NetworkNamespace.create("machine-s");
  final NetworkNamespace pod = NetworkNamespace.create("machine-s");
  final NetworkNamespace secondPod = NetworkNamespace.create("machine-s");
  final NetworkNamespace peer = NetworkNamespace.create("machine-s");
  final NetworkNamespace lan = NetworkNamespace.create("machine-s");

  private final List<EchoServer> servers = new ArrayList<>();

  void build() throws IOException {
    all()
        .forEach(each ->
            each.exec(
                "sysctl -q -w net.ipv6.conf.default.accept_dad=0 net.ipv4.icmp_ratemask=0"
                    + " net.ipv6.icmp.ratelimit=0"));
    NetworkNamespace.wire(node, "veth10", pod, "eth0");
    NetworkNamespace.wire(node, "veth11", secondPod, "eth0");
    NetworkNamespace.wire(node, "ipsec0", peer, "ipsec0");
    NetworkNamespace.wire(node, "eth0", lan, "eth0");
    node.exec(
        "sysctl -q -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1"
            + " net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.default.send_redirects=0");
    node.ip(
        """
        link add selvedge0 up type bridge
        link add cni0 up type bridge
        link set veth10 master cni0
        link set veth11 master cni0
        link set veth10 type bridge_slave hairpin on
        link set veth11 type bridge_slave hairpin on
        address add 100.71.0.11/32 dev selvedge0
        address add fd71::11/128 dev selvedge0
        address add 10.244.1.1/24 dev cni0
        address add fd44:0:0:1::1/64 dev cni0
        address add 192.0.2.1/24 dev eth0
        address add 2001:db8::1/64 dev eth0
        route add 10.96.0.0/16 dev selvedge0
        route add 10.100.0.0/24 dev selvedge0
        route add fd96::/112 dev selvedge0
        route add 10.244.2.0/23 via 10.244.2.1 dev ipsec0 onlink
        route add fd44:0:0:2::/64 via fe80::2 dev ipsec0
        address add fe80::1/64 dev ipsec0
        route add 203.0.113.0/24 via 192.0.2.2
        route add 2001:db8:7::/64 via 2001:db8::2
        """);
    for (int host = 10; host <= 11; host++) {
      var namespace = host == 10 ? pod : secondPod;
      namespace.ip(
          """
          address add 10.244.1.%d/24 dev eth0
          address add fd44:0:0:1::%1$d/64 dev eth0
          route add default via 10.244.1.1
          route add ::/0 via fd44:0:0:1::1
          """
              .formatted(host));
    }
    peer.ip(
        """
        address add 10.244.2.1/32 dev lo
        address add 10.244.2.10/32 dev lo
        address add 10.244.2.11/32 dev lo
        address add 10.244.3.10/32 dev lo
        address add fd44:0:0:2::10/128 dev lo
        address add fe80::2/64 dev ipsec0
        route add 10.244.1.0/24 via 10.244.1.1 dev ipsec0 onlink src 10.244.2.10
        route add fd44:0:0:1::/64 via fe80::1 dev ipsec0
        """);
    lan.ip(
        """
        address add 192.0.2.2/24 dev eth0
        address add 2001:db8::2/64 dev eth0
        route add 203.0.113.0/24 via 192.0.2.1
        route add 2001:db8:7::/64 via 2001:db8::1
        """);
    startEchoServers(pod, "10.244.1.10", "fd44:0:0:1::10");
    startEchoServers(secondPod, "10.244.1.11", "fd44:0:0:1::11");
    startEchoServers(peer, "10.244.2.10", "10.244.2.11", "10.244.3.10", "fd44:0:0:2::10");
    startEchoServers(lan, "192.0.2.2");
    startEchoServers(node, "192.0.2.1");
    installFilter();
  }

  private void installFilter() throws IOException {
    var all = new ArrayList<PacketFilterResource>();
    all.add(
        new PacketFilterResource.FixedRules(
            new TreeSet<>(List.of("ipsec0", "ipsec1")),
            new TreeSet<>(List.of("cni0", "selvedge0")),
            7946,
            7948,
            2551,
            List.of(),
            false,
            new TreeSet<>(),
            new TreeSet<>()));
    all.add(new PacketFilterResource.ServiceCidr(Cidr.parse("10.100.0.0/24")));
    for (var family :
        List.of(
            "10.244.0.0/16 100.71.0.0/16 10.96.0.0/16 10.244.1.0/24 10.244.2.0/24",
            "fd44::/48 fd71::/112 fd96::/112 fd44:0:0:1::/64 fd44:0:0:2::/64")) {
      var cidrs = Stream.of(family.split(" ", -1)).map(Cidr::parse).toList();
      var own = cidrs.get(3);
      all.addAll(
          List.of(
              new PacketFilterResource.ClusterCidr(cidrs.get(0)),
              new PacketFilterResource.FabricCidr(cidrs.get(1)),
              new PacketFilterResource.ServiceCidr(cidrs.get(2)),
              new PacketFilterResource.LocalPodCidr(own),
              new PacketFilterResource.AllowedCidrPair(own, own),
              new PacketFilterResource.AllowedCidrPair(own, cidrs.get(4)),
              new PacketFilterResource.AllowedCidrPair(cidrs.get(4), own)));
    }
    new NftDriver(node.commands())
        .apply(
            new HostResourceDiff<>(
                List.of(),
                all.stream()
                    .map(each ->
                        new PlannedHostResource<>(
                            each, new PlanEntryExplanation("required by a test", List.of())))
                    .toList()));
  }

  void startEchoServers(NetworkNamespace namespace, String... addresses) {
    Stream.of(addresses)
        .forEach(address -> servers.add(namespace.inside(() -> new EchoServer(address))));
  }

  private List<NetworkNamespace> all() {
    return List.of(node, pod, secondPod, peer, lan);
  }

  @Override
  public void close() throws IOException {
    for (var server : servers) {
      server.close();
    }
    all().forEach(NetworkNamespace::close);
  }
}
