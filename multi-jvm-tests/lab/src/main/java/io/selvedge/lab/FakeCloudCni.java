// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Emulates Flannel or Calico on the lab's cloud nodes, if the Fabric specifies one of these CNIs.
 * It creates the devices, routes, firewall rules and CNI conflist of an IPv4 VXLAN overlay. Like
 * Calico, it routes a borrowed tunnel address without a gateway. Flannel's masquerade rules are
 * used for both CNIs, because they apply source NAT to more traffic and so are the harder case.
 */
record FakeCloudCni(LabPaths paths, LabTopology topology, Intent intent) {

  private static final int CALICO_BLOCK_LENGTH = 26;

  /** A cloud node's address on the overlay device, and the block of its pods' addresses. */
  private record Member(IpAddress address, Cidr block) {

    String mac() {
      return "02:00:" + HexFormat.ofDelimiter(":").formatHex(address.bytes().toArray());
    }
  }

  void install(Predicate<String> nodes) throws IOException {
    var cloud = intent.fabric().cloud();
    if (cloud == null || cloud.cni() == Cni.SELVEDGE) {
      return;
    }
    var members = members(cloud.cni());
    for (var node : members.entrySet()) {
      if (!nodes.test(node.getKey())) {
        continue;
      }
      configureNode(node.getKey(), node.getValue(), members, cloud.cni());
      Files.writeString(
          paths.conflists(node.getKey()).resolve("10-" + cloud.cni() + ".conflist"),
"""
{"cniVersion": "0.4.0", "name": "%s", "plugins": [{"type": "%s", "isGateway": true, "hairpinMode": true, "mtu": 1450,
 "ipam": {"type": "host-local", "subnet": "%s", "routes": [{"dst": "0.0.0.0/0"}], "dataDir": "%s"}}]}
"""
              .formatted(
                  cloud.cni(),
                  cloud.cni() == Cni.CALICO ? "ptp" : "bridge",
                  node.getValue().block(),
                  paths.addressLeases(node.getKey())));
    }
  }

  /**
   * Assigns the blocks. With Calico, a block belongs to the node whose tunnel address is lowest in
   * it. Any other node in that block has borrowed its address, and gets an unused block for pods.
   */
  private Map<String, Member> members(Cni cni) {
    var addresses = new TreeMap<Cidr, String>();
    for (var node : intent.nodes().values()) {
      if (!node.roles().contains(NodeRole.EDGE)) {
        addresses.put(node.podCidrs().first(), node.name());
      }
    }
    var members = new TreeMap<String, Member>();
    var used = new HashSet<Cidr>();
    var borrowers = new TreeMap<Cidr, String>();
    addresses.forEach((pods, node) -> {
      var block = cni == Cni.CALICO ? Cidr.of(pods.base(), CALICO_BLOCK_LENGTH) : pods;
      if (used.add(block)) {
        members.put(node, new Member(pods.base(), block));
      } else {
        borrowers.put(pods, node);
      }
    });
    borrowers.forEach((address, node) -> {
      var pool =
          intent.fabric().clusterCidrs().stream()
              .filter(cidr -> cidr.contains(address))
              .findFirst()
              .orElseThrow();
      long index = pool.blockIndex(CALICO_BLOCK_LENGTH, address.base());
      while (!used.add(pool.block(CALICO_BLOCK_LENGTH, index))) {
        index = (index + 1) % pool.blocks(CALICO_BLOCK_LENGTH);
      }
      members.put(node, new Member(address.base(), pool.block(CALICO_BLOCK_LENGTH, index)));
    });
    return members;
  }

  private void configureNode(String node, Member local, Map<String, Member> members, Cni cni) {
    var device = cni == Cni.CALICO ? "vxlan.calico" : "flannel.1";
    var netns = paths.netns(node);
    netns.ip(
        List.of(
            "link add %s address %s type vxlan id 1 dev eth0 dstport 8472 nolearning"
                .formatted(device, local.mac()),
            "address add %s/32 dev %s".formatted(local.address(), device),
            "link set %s up".formatted(device)));
    members.forEach((other, member) -> {
      if (!other.equals(node)) {
        netns.runOrThrow(
            "bridge",
            "fdb",
            "add",
            member.mac(),
            "dev",
            device,
            "dst",
            topology.node(other).address().toString());
        netns.ip(
            List.of(
                "neighbour add %s lladdr %s dev %s"
                    .formatted(member.address(), member.mac(), device),
                "route add %s via %s dev %s onlink"
                    .formatted(member.block(), member.address(), device)));
        if (!member.block().contains(member.address())) {
          netns.ip(List.of("route add %s dev %s".formatted(member.address(), device)));
        }
      }
    });
    var pods =
        intent.fabric().clusterCidrs().stream()
            .filter(cidr -> !cidr.isV6())
            .map(Cidr::toString)
            .collect(Collectors.joining(", "));
    netns.nft(
"""
table ip overlay { chain out { type nat hook postrouting priority srcnat
  ip saddr %1$s ip daddr { %2$s } return
  ip daddr %1$s return
  ip saddr { %2$s } masquerade
}; }
"""
            .formatted(local.block(), pods));
    // These rules matter only if the chain's policy is changed to DROP. Flannel accepts its
    // whole network. Calico accepts only the traffic of local pods, and marks the rest.
    var accepted =
        cni == Cni.CALICO
            ? Stream.of("iifname \"veth*\"", "oifname \"veth*\"")
            : intent.fabric().clusterCidrs().stream()
                .filter(cidr -> !cidr.isV6())
                .flatMap(cidr -> Stream.of("ip saddr " + cidr, "ip daddr " + cidr));
    netns.nft(
        "table ip filter { chain FORWARD { type filter hook forward priority filter\n%s%s}; }\n"
            .formatted(
                accepted.map(match -> match + " counter accept\n").collect(Collectors.joining()),
                cni == Cni.CALICO ? "meta mark set meta mark | 0x10000\n" : ""));
  }
}
