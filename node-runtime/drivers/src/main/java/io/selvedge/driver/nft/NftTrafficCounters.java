// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts the traffic of the tunnels in nftables, separately for pods and for Selvedge itself.
 * Selvedge's share is gossip, reports, queries, probes, IKE, STUN and NAT keepalives.
 *
 * @param pods the IP bytes of pod traffic in both directions, with the headers of one tunnel
 * @param selvedge the same for Selvedge's own traffic
 */
public record NftTrafficCounters(long pods, long selvedge) {
  /** The typical bytes that IPv4, UDP and ESP with AES-GCM add to a packet. */
  private static final int TUNNEL_OVERHEAD = 64;

  private static final String PODS = "pod_traffic";
  private static final String CONTROL = "control_traffic";
  private static final String SETUP = "setup_traffic";

  /** Returns the counters of this process's network namespace, or null if there are none. */
  public static @Nullable NftTrafficCounters read() {
    try (var nftables = new Nftables(new CommandRunner(List.of()))) {
      var all = nftables.counters(NftTableName.FILTER);
      var setup = all.get(SETUP);
      return setup == null
          ? null
          : new NftTrafficCounters(
              tunnelled(all.get(PODS)), tunnelled(all.get(CONTROL)) + setup.bytes());
    } catch (IOException unreadable) {
      return null;
    }
  }

  private static long tunnelled(@Nullable NftCounter counter) {
    return counter == null ? 0 : counter.bytes() + TUNNEL_OVERHEAD * counter.packets();
  }

  static void addTo(NftTable.Builder table, String tunnelDevices, List<IpAddress> probeAddresses) {
    List.of(CONTROL, PODS, SETUP).forEach(table::counter);
    var control = " counter name \"" + CONTROL + "\" accept";
    var setup = " counter name \"" + SETUP + "\" accept";
    var endToEnd = "udp dport %d @th,64,32 != 0".formatted(HostNetworkSettings.END_TO_END_PORT);
    var pods = "counter name \"" + PODS + "\" accept";
    var rules =
        new ArrayList<>(
            List.of(endToEnd + " " + pods, "IP saddr @fabricN IP daddr @fabricN" + control));
    for (var address : probeAddresses) {
      for (var side : List.of("saddr", "daddr")) {
        rules.add(
            NftTable.forFamily(
                    "meta l4proto { icmp, icmpv6 } IP %s %s".formatted(side, address),
                    address.isV6())
                + control);
      }
    }
    rules.add(pods);
    table.chain("count_tunnelled", rules);
    table.chain(
        "count_setup",
        "udp dport 500" + setup,
        "udp sport 500" + setup,
        // The marker and the version of IKE, a NAT keepalive, and the magic cookie of STUN.
        "@th,64,32 0 @th,232,8 0x20" + setup,
        "udp length 9 @th,64,8 0xff" + setup,
        "udp length < 100 @th,96,32 0x2112a442" + setup);
    for (var side :
        List.of(
            List.of("prerouting", "iifname", "daddr"),
            List.of("postrouting", "oifname", "saddr"))) {
      var local = " fib " + side.get(2) + " type local ";
      table.baseChain(
          "count_" + side.get(0),
          "filter hook %s priority 400".formatted(side.get(0)),
          List.of(
              // An end-to-end tunnel's own device counts these packets.
              endToEnd + local + "accept",
              side.get(1) + " " + tunnelDevices + " goto count_tunnelled",
              "meta l4proto udp iifname != \"lo\" jump count_setup"));
    }
  }
}
