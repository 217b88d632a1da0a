// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.plan.FilterResource;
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

  FilterResource resource(List<Cidr> cidrs) {
    return switch (this) {
      case ALLOWED_PAIRS -> new FilterResource.AllowedCidrPair(cidrs.getFirst(), cidrs.getLast());
      case OWN_PODS -> new FilterResource.LocalPodCidr(cidrs.getFirst());
      case END_TO_END -> new FilterResource.EndToEndCidr(cidrs.getFirst());
      case CLUSTER -> new FilterResource.ClusterCidr(cidrs.getFirst());
      case FABRIC -> new FilterResource.FabricCidr(cidrs.getFirst());
      case SERVICES -> new FilterResource.ServiceCidr(cidrs.getFirst());
      case UNDERLAY -> new FilterResource.OverlappingUnderlayPrefix(cidrs.getFirst());
      case LAN -> new FilterResource.UnallocatedLanOverlap(cidrs.getFirst());
      case CLOUD_PODS -> new FilterResource.CloudPodCidr(cidrs.getFirst());
      case OPEN_EDGES -> new FilterResource.CloudReachableEdgeCidr(cidrs.getFirst());
      case REMOTE -> new FilterResource.RemoteClusterCidr(cidrs.getFirst());
      case IP_SENDERS, IP6_SENDERS ->
          new FilterResource.AllowedOverlaySender(cidrs.getFirst().base(), cidrs.getLast());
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
