// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.HostNetworkSettings;

/**
 * The table that observes packets for {@link NftQuotaTrafficDetector}, {@link
 * NftBlockedPortRecorder} and {@link NftDroppedFlowRecorder}. It drops nothing. The observers share
 * the base chains, and each installs the rules of its own chains. The chains of an unused observer
 * are empty.
 */
final class PacketMonitorNftTable {
  static final String TUNNELS = NftTable.anonymousSet(HostNetworkSettings.TUNNEL_DEVICES);

  /**
   * Skips the observers of pings and of connections that have no reply yet. Conntrack marks neither
   * as assured.
   */
  private static final String SKIP_ASSURED = "ct status assured accept";

  /** Matches the end-to-end tunnels, whose flows are assured but contain probes. */
  private static final String END_TO_END =
      "udp dport %d ".formatted(HostNetworkSettings.END_TO_END_PORT);

  private PacketMonitorNftTable() {}

  /** Returns the shared part, whose base chains run before and after the chains of firewalls. */
  static NftTable.Builder builder() {
    var table = NftTable.builder(NftTableName.MONITOR);
    return table
        .baseChain(
            "forward",
            "filter hook forward priority -400",
            jump(table, "", "traffic_in"),
            jump(table, END_TO_END, "unrelayed_forward"),
            SKIP_ASSURED,
            jump(table, "", "stuck_forward"),
            jump(table, "meta l4proto { icmp, ipv6-icmp } ", "unrelayed_forward"),
            jump(table, "ct state new ", "unanswered"),
            jump(table, "ct state new ", "ports_forward"))
        .baseChain(
            "postrouting",
            "filter hook postrouting priority 400",
            jump(table, "", "traffic_out"),
            jump(table, END_TO_END, "unrelayed_postrouting"),
            SKIP_ASSURED,
            jump(table, "meta l4proto { icmp, ipv6-icmp } ", "unrelayed_postrouting"),
            jump(table, "ct state new ", "ports_postrouting"));
  }

  private static String jump(NftTable.Builder table, String condition, String chain) {
    table.declareChain(chain, "");
    return condition + "jump " + chain;
  }
}
