// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.netlink.NetlinkRequest;

/** The nftables tables that Selvedge creates. */
public enum NftTableName {
  FILTER("selvedge"),
  HOST_NAT("selvedge-hosts"),
  PEERS("selvedge-peers"),
  SERVICES("selvedge-services"),
  DNS_NAT("selvedge-dns-nat"),
  DNS_FALLBACK("selvedge-dns-fallback"),
  POLICY("selvedge-policy"),
  /** The only table in family bridge. It is the port filter of the network policies. */
  POLICY_BRIDGE("selvedge-policy"),
  MONITOR("selvedge-monitor"),
  TUNNEL_LIMIT("selvedge-tunnel-limit"),
  OVERLOAD("selvedge-overload"),
  FIREWALL_CHECK("selvedge-check"),
  TRACE("selvedge-trace");

  private final String shortName;

  NftTableName(String shortName) {
    this.shortName = shortName;
  }

  /** Returns the name without the family, as it appears in the kernel's notifications. */
  public String shortName() {
    return shortName;
  }

  /** Returns the family and the name, in nft(8) syntax. */
  public String fullName() {
    return (this == POLICY_BRIDGE ? "bridge " : "inet ") + shortName;
  }

  /** Returns whether the table has chains and sets besides those of any one {@link NftTable}. */
  boolean isShared() {
    return this == POLICY || this == POLICY_BRIDGE || this == MONITOR;
  }

  /** Starts an nftables message (linux/netfilter/nf_tables.h) about this table. */
  NetlinkRequest message(NetlinkRequest request, int type, int flags) {
    int family = this == POLICY_BRIDGE ? 7 : 1; // NFPROTO_BRIDGE and NFPROTO_INET
    return request
        .message(NftTransaction.SUBSYSTEM << 8 | type, flags, family, 0)
        .text(1, shortName);
  }
}
