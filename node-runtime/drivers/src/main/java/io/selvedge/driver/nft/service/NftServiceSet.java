// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.plan.service.ServiceFrontend;
import java.util.List;
import java.util.Locale;

/** The sets and maps in the Service table. Each exists once for IPv4 and once for IPv6. */
enum NftServiceSet {
  /**
   * Maps a TCP frontend and a random backend index to a backend. Each protocol has its own map,
   * because nft rejects rules that use an existing map with protocol-independent ports.
   */
  TO_TCP(backendMapType("tcp")),
  TO_UDP(backendMapType("udp")),
  TO_SCTP(backendMapType("sctp")),
  /** The frontends that have session affinity, each with its timeout in seconds. */
  AFFINITY("typeof IP daddr . meta l4proto . th dport . numgen random mod 1"),
  NODE_PORTS("type inet_proto . inet_service"),
  /** The NodePorts whose external traffic policy is Local. */
  LOCAL_PORTS("type inet_proto . inet_service"),
  /** The flags of external addresses and of the cluster IPs that other proxies serve. */
  FLAGS("typeof IP daddr . meta l4proto . th dport . numgen random mod 1"),
  /** The ranges of the clients that may connect to a restricted load balancer address. */
  SOURCES("type ADDRESS . inet_proto . inet_service . ADDRESS; flags interval"),
  /**
   * The combinations of a frontend and a local backend pod, used to detect a pod that connects to
   * itself through a Service.
   */
  HAIRPINS("type ADDRESS . inet_proto . inet_service . ADDRESS . ADDRESS"),
  /**
   * Maps a client and a Service frontend to the selected backend address, for session affinity. The
   * kernel fills this map, {@link #CLIENT_PORTS} and {@link #CLIENT_FRONTENDS} as it processes
   * packets. Keys are limited to 16 bytes, so IPv6 addresses are hashed.
   */
  CLIENTS(affinityMapType("IP daddr")),
  CLIENT_PORTS(affinityMapType("th dport")),
  /** Maps a session affinity key to the frontend address that the client connected to. */
  CLIENT_FRONTENDS(affinityMapType("IP daddr"));

  /**
   * The sets and maps whose elements Selvedge writes from the desired Service state. The kernel
   * fills the remaining maps as it processes packets.
   */
  static final List<NftServiceSet> PLANNED =
      List.of(TO_TCP, TO_UDP, TO_SCTP, AFFINITY, NODE_PORTS, LOCAL_PORTS, FLAGS, SOURCES, HAIRPINS);

  private final String type;

  NftServiceSet(String type) {
    this.type = type;
  }

  static NftServiceSet of(ServiceFrontend.Protocol protocol) {
    return switch (protocol) {
      case TCP -> TO_TCP;
      case UDP -> TO_UDP;
      case SCTP -> TO_SCTP;
    };
  }

  private static String backendMapType(String protocol) {
    return "typeof IP daddr . %s dport . numgen random mod 1 : IP daddr . %1$s dport"
        .formatted(protocol);
  }

  private static String affinityMapType(String valueType) {
    return "typeof SHORT . SHORT . meta l4proto . th dport : "
        + valueType
        + "; flags dynamic, timeout; size 65536";
  }

  String nftName(boolean v6) {
    return name().toLowerCase(Locale.ROOT) + (v6 ? 6 : 4);
  }

  String declaration(boolean v6) {
    return type.replace("SHORT", v6 ? "numgen random mod 1" : "ip daddr")
        .replace("IP", v6 ? "ip6" : "ip")
        .replace("ADDRESS", v6 ? "ipv6_addr" : "ipv4_addr");
  }
}
