// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import java.util.List;

/**
 * Generates the nftables rules that set the packet priority of control traffic between nodes; part
 * of {@link NftRules}.
 *
 * <p>No pod can obtain the priority. The rules require a source address that the anti-spoofing
 * chains deny to pods, and they run before SNAT can give such an address to a pod's packet.
 */
final class ControlTrafficPriorityRules {
  /**
   * The packet priority for which the ESP plugin has a separate queue, so that a pod's traffic
   * cannot delay control traffic. It must equal {@code TUN_CONTROL_PRIORITY} in {@code
   * node-runtime/esp-plugin/src/tun.h}.
   */
  static final String TUN_CONTROL_PRIORITY = "5e1e:0";

  private static final String CHAIN = "control_priority";

  private ControlTrafficPriorityRules() {}

  static void addTo(NftTable.Builder table, FixedRules fixed) {
    var set = " meta priority set " + TUN_CONTROL_PRIORITY;
    var endToEnd = "udp dport " + HostNetworkSettings.END_TO_END_PORT;
    table.chain(
        CHAIN,
        // An IKE message starts with four zero bytes, and an ESP packet with its SPI.
        endToEnd + " @th,64,32 != 0 return",
        endToEnd + set,
        "udp dport { %d, %d }".formatted(fixed.controlPort(), fixed.gatewayPort()) + set,
        "tcp dport " + fixed.clusterPort() + set,
        "tcp sport " + fixed.clusterPort() + set,
        "icmp type { echo-request, echo-reply }" + set,
        "icmpv6 type { echo-request, echo-reply }" + set);
  }

  /** Returns the rules for the forward and output hooks. They issue no verdict. */
  static List<String> jumps(FixedRules fixed) {
    var fabric = "IP saddr @fabricN IP daddr @fabricN jump " + CHAIN;
    return fixed.overlay()
        ? List.of(fabric, CrossClusterOverlayNftRules.CONTROL + " jump " + CHAIN)
        : List.of(fabric);
  }
}
