// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.plan.PacketFilterResource;
import java.util.List;
import java.util.Locale;

/**
 * The prefix sets in the packet filter's nftables table. Each set exists once for IPv4 and once for
 * IPv6.
 */
enum PacketFilterPrefixSet {
  ALLOWED_PAIRS,
  OWN_PODS,
  END_TO_END,
  CLUSTER,
  FABRIC,
  SERVICES,
  UNDERLAY,
  LAN,
  CLOUD_PODS,
  OPEN_EDGES,
  REMOTE,
  /** The senders of IPv4 packets through the overlay. The set's family is the outer family. */
  IP_SENDERS,
  /** The senders of IPv6 packets through the overlay. */
  IP6_SENDERS;

  /** Returns whether an element has two prefixes. */
  boolean hasPairs() {
    return this == ALLOWED_PAIRS || listsSenders();
  }

  PacketFilterResource resource(List<Cidr> cidrs) {
    return switch (this) {
      case ALLOWED_PAIRS ->
          new PacketFilterResource.AllowedCidrPair(cidrs.getFirst(), cidrs.getLast());
      case OWN_PODS -> new PacketFilterResource.LocalPodCidr(cidrs.getFirst());
      case END_TO_END -> new PacketFilterResource.EndToEndCidr(cidrs.getFirst());
      case CLUSTER -> new PacketFilterResource.ClusterCidr(cidrs.getFirst());
      case FABRIC -> new PacketFilterResource.FabricCidr(cidrs.getFirst());
      case SERVICES -> new PacketFilterResource.ServiceCidr(cidrs.getFirst());
      case UNDERLAY -> new PacketFilterResource.OverlappingUnderlayPrefix(cidrs.getFirst());
      case LAN -> new PacketFilterResource.UnallocatedLanOverlap(cidrs.getFirst());
      case CLOUD_PODS -> new PacketFilterResource.CloudPodCidr(cidrs.getFirst());
      case OPEN_EDGES -> new PacketFilterResource.CloudReachableEdgeCidr(cidrs.getFirst());
      case REMOTE -> new PacketFilterResource.RemoteClusterCidr(cidrs.getFirst());
      case IP_SENDERS, IP6_SENDERS ->
          new PacketFilterResource.AllowedOverlaySender(cidrs.getFirst().base(), cidrs.getLast());
    };
  }

  /** Returns whether the second part of an element is the inner source of an overlay packet. */
  boolean listsSenders() {
    return this == IP_SENDERS || this == IP6_SENDERS;
  }

  /**
   * Returns the expression for the outer and inner source of an overlay packet. The inner header
   * follows 8 bytes of UDP and 8 bytes of VXLAN-GPE.
   */
  String senderKey(boolean v6) {
    return (v6 ? "ip6" : "ip") + " saddr . " + (this == IP_SENDERS ? "@th,224,32" : "@th,192,128");
  }

  /** Returns the nftables name of this set for one address family. */
  String nftName(boolean v6) {
    return nftName(v6 ? "6" : "4");
  }

  String nftName(String family) {
    return name().toLowerCase(Locale.ROOT) + family;
  }
}
