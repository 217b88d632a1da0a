// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.HostConfigDriverContract;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.plan.PacketFilterResource.CommunityCidr.Side;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The driver contract for nftables drivers. The plans describe the filter of a dual-stack edge
 * node, with address pairs that overlap in every possible way.
 */
abstract class NftContract extends HostConfigDriverContract<PacketFilterResource> {
  static final PacketFilterResource.FixedRules SKELETON = skeleton("ipsec0");

  static PacketFilterResource.FixedRules skeleton(String... tunnels) {
    var local = new TreeSet<>(List.of("cni0", "selvedge0"));
    return new PacketFilterResource.FixedRules(
        new TreeSet<>(List.of(tunnels)),
        local,
        7946,
        7948,
        2551,
        List.of(2552),
        true,
        Stream.of("10.0.0.0/8", "100.71.0.0/16", "fd00::/8")
            .map(Cidr::parse)
            .collect(Collectors.toCollection(TreeSet::new)),
        Stream.of("100.71.0.11", "100.71.0.14", "fd71::11", "fd71::14")
            .map(IpAddress::parse)
            .collect(Collectors.toCollection(TreeSet::new)));
  }

  static PacketFilterResource.AllowedCidrPair pair(String source, String destination) {
    return new PacketFilterResource.AllowedCidrPair(Cidr.parse(source), Cidr.parse(destination));
  }

  static CommunityCidr member(String community, Side side, String cidr) {
    return CommunityCidr.of(community, side, Cidr.parse(cidr));
  }

  @Override
  protected List<PacketFilterResource> firstPlan() {
    return List.of(
        SKELETON,
        member("line-1", Side.EDGES, "10.244.20.0/24"),
        member("line-1", Side.EDGES, "10.244.21.0/24"),
        member("line-1", Side.EDGES, "fd44:0:0:20::/64"),
        member("line.2", Side.EDGES, "10.244.21.0/24"),
        member("line.2", Side.LOCAL, "10.244.20.0/23"),
        member("line.2", Side.REMOTE, "10.250.0.0/16"),
        member("x".repeat(253), Side.RELAYED, "10.250.0.1/32"),
        new PacketFilterResource.ClusterCidr(Cidr.parse("10.244.0.0/16")),
        new PacketFilterResource.ClusterCidr(Cidr.parse("10.244.128.0/17")),
        new PacketFilterResource.ClusterCidr(Cidr.parse("10.245.0.0/16")),
        new PacketFilterResource.ClusterCidr(Cidr.parse("fd44::/48")),
        new PacketFilterResource.FabricCidr(Cidr.parse("100.71.0.0/16")),
        new PacketFilterResource.FabricCidr(Cidr.parse("fd71::/64")),
        new PacketFilterResource.ServiceCidr(Cidr.parse("10.96.0.0/16")),
        new PacketFilterResource.ServiceCidr(Cidr.parse("fd96::/112")),
        new PacketFilterResource.LocalPodCidr(Cidr.parse("10.244.1.0/24")),
        new PacketFilterResource.LocalPodCidr(Cidr.parse("fd44:0:0:1::/64")),
        pair("10.244.1.0/24", "10.244.1.0/24"),
        pair("10.244.1.0/24", "10.244.2.0/24"),
        pair("10.244.2.0/24", "10.244.1.0/24"),
        pair("10.244.1.0/24", "10.244.2.7/32"),
        pair("10.244.0.0/16", "10.244.2.0/25"),
        pair("10.244.3.3/32", "10.244.4.4/32"),
        pair("0.0.0.0/0", "10.244.9.0/24"),
        pair("fd44:0:0:1::/64", "fd44:0:0:1::/64"),
        pair("fd44:0:0:1::/64", "fd44:0:0:2::5/128"));
  }

  @Override
  protected List<PacketFilterResource> secondPlan() {
    return List.of(
        skeleton("tun7"),
        member("line-1", Side.EDGES, "10.244.21.0/24"),
        member("line-3", Side.EDGES, "10.244.20.0/24"),
        member("line.2", Side.LOCAL, "10.244.20.0/24"),
        new PacketFilterResource.ClusterCidr(Cidr.parse("10.244.128.0/17")),
        new PacketFilterResource.ClusterCidr(Cidr.parse("10.245.0.0/17")),
        new PacketFilterResource.ClusterCidr(Cidr.parse("10.245.128.0/17")),
        new PacketFilterResource.LocalPodCidr(Cidr.parse("10.244.1.0/24")),
        pair("10.244.1.0/24", "10.244.1.0/24"),
        pair("10.244.1.0/24", "10.244.2.7/32"),
        pair("10.244.0.0/17", "10.244.2.0/25"),
        pair("fd44:0:0:1::/64", "::/0"));
  }
}
