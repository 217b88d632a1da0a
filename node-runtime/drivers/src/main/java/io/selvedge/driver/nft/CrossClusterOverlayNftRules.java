// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static io.selvedge.model.ClusterSetAdmission.CONTROL_RANGE;
import static io.selvedge.plan.HostNetworkSettings.OVERLAY_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.OVERLAY_PORT;

import io.selvedge.model.TextFormatting;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates the nftables rules for the overlay between clusters and for the control addresses; part
 * of {@link NftRules}. A node without the overlay gets only the rules of {@link #toHost}.
 *
 * <p>A packet from the overlay is checked twice. Before decapsulation, its outer source, which the
 * tunnel has authenticated, must be permitted to send its inner source. After decapsulation and
 * before any NAT, its addresses must be an allowed pair that involves another cluster.
 */
record CrossClusterOverlayNftRules(FixedRules fixed) {
  static final String SPOOFED = "counter name \"spoof_dropped\" drop";
  private static final String OUTER = "udp dport " + OVERLAY_PORT;
  static final String CONTROL = "ip saddr %s ip daddr %1$s".formatted(CONTROL_RANGE);

  /** Matches probes between connectors, including those that verify that the host relays. */
  private static final String PROBE = CONTROL + " icmp type { echo-request, echo-reply }";

  /** The devices behind which Flannel and Calico attach the pods of a node. */
  private static final List<String> POD_DEVICES = List.of("cni0", "cali*");

  /** Adds the chains that the other rules jump to. */
  void addChainsTo(NftTable.Builder table) {
    if (fixed.overlay()) {
      table
          .chain("overlay_senders", senderRules())
          .chain("overlay_port", portRules())
          .chain("from_overlay", innerRules());
    }
    table.chain(
        "remote_to_host",
        "meta l4proto { icmp, ipv6-icmp } return",
        "ct direction reply return",
        "goto denied");
  }

  /**
   * Returns the rules that close the host's own ports to the pods of other clusters. A shared pod
   * CIDR includes its gateway address, so the allowed pairs alone would open these ports. The rules
   * match the source, because another CNI plugin can also deliver such packets.
   */
  static List<String> toHost() {
    return List.of("IP saddr @remoteN jump remote_to_host");
  }

  /** Returns the first rule of the input hook, because the overlay listens at every address. */
  List<String> firstInput() {
    return rules(OUTER + " goto overlay_port");
  }

  private List<String> portRules() {
    var lines = new ArrayList<String>();
    for (var device : fixed.tunnelDevices()) {
      var from = "iifname \"%s\" ".formatted(device);
      lines.add(from + "IP saddr @fabricN IP daddr @fabricN goto overlay_senders");
      lines.add(from + CONTROL + " goto overlay_senders");
    }
    lines.add(SPOOFED);
    return lines;
  }

  /**
   * Returns the source check. The first word of the VXLAN-GPE header must announce an IPv4 or IPv6
   * packet, so that the inner source is at the expected offset.
   */
  private List<String> senderRules() {
    var lines = new ArrayList<String>();
    if (fixed.translation() != null) {
      lines.add("jump " + OverlayPrefixNatRules.FORM_CHECK);
    }
    for (boolean v6 : List.of(false, true)) {
      for (var set : List.of(PacketFilterPrefixSet.IP_SENDERS, PacketFilterPrefixSet.IP6_SENDERS)) {
        lines.add(
            "%s %s @%s accept"
                .formatted(
                    encapsulates(set == PacketFilterPrefixSet.IP6_SENDERS),
                    set.senderKey(v6),
                    set.nftName(v6)));
      }
    }
    lines.add(SPOOFED);
    return lines;
  }

  /** Returns the match for an outer packet whose VXLAN-GPE header announces an IP family. */
  static String encapsulates(boolean v6) {
    return "meta l4proto udp @th,64,32 0x0c00000" + (v6 ? 2 : 1);
  }

  /** Returns the rule that passes decapsulated packets to their own anti-spoofing chain. */
  List<String> fromOverlay() {
    return rules("iifname \"%s\" goto from_overlay".formatted(OVERLAY_DEVICE));
  }

  /**
   * Returns the rules for decapsulated packets. A connector that may see only one direction of a
   * connection does not track it, because kube-proxy would drop its packets as invalid. The
   * connections of local pods are tracked, because they may need NAT.
   */
  private List<String> innerRules() {
    var lines = new ArrayList<String>();
    lines.add(PROBE + " notrack accept");
    lines.add("IP saddr @own_podsN " + SPOOFED);
    lines.add("IP saddr != @remoteN IP daddr != @remoteN " + SPOOFED);
    lines.add("IP saddr @remoteN IP daddr @remoteN notrack");
    if (fixed.asymmetric()) {
      lines.add(
          "IP daddr != @own_podsN fib daddr type != local %s notrack"
              .formatted(notToPods("fib daddr oifname")));
    }
    lines.add("IP saddr . IP daddr @allowed_pairsN accept");
    lines.add(CommunityNftSets.JUMP);
    lines.add("goto denied");
    return lines;
  }

  /** Returns the rules that accept the packets of another CNI plugin's network on a connector. */
  List<String> fromCloud() {
    var toRemote = "IP saddr @cloud_podsN IP daddr @remoteN ";
    var reversePath = toRemote + "fib saddr . iif oif exists accept";
    // Another connector delivers packets for this node's pods through the cloud's network.
    return fixed.asymmetric()
        ? rules(
            toRemote + notToPods("iifname") + " notrack",
            reversePath,
            "IP saddr @remoteN IP daddr @cloud_podsN accept")
        : rules(reversePath);
  }

  private static String notToPods(String device) {
    return TextFormatting.join(" ", POD_DEVICES, name -> "%s != \"%s\"".formatted(device, name));
  }

  /**
   * Returns the rules for decrypted packets, which must not bypass the source check. The exception
   * is an edge's direct tunnel to a remote edge, whose traffic selectors check the source.
   */
  List<String> fromTunnel() {
    var lines = new ArrayList<String>();
    if (!fixed.limitsTcpRate()) {
      lines.addAll(
          rules(
              "iifname \"%s\" IP saddr @remoteN IP daddr @own_podsN IP saddr . IP daddr @allowed_pairsN accept"
                  .formatted(HostNetworkSettings.DIRECT_DEVICE)));
    }
    lines.addAll(rules("IP saddr @remoteN " + SPOOFED, "IP daddr @remoteN " + SPOOFED));
    lines.addAll(untrackOuter());
    return lines;
  }

  /** Returns the rules that avoid a second conntrack entry for each encapsulated connection. */
  List<String> untrackOuter() {
    return rules(OUTER + " IP daddr @fabricN notrack", OUTER + " " + CONTROL + " notrack");
  }

  /** Returns the rules that check a packet after all NAT, before it is encapsulated. */
  List<String> toOverlay() {
    var leaving = "oifname \"%s\" ".formatted(OVERLAY_DEVICE);
    return rules(
        leaving + "IP saddr . IP daddr @allowed_pairsN accept",
        leaving + CommunityNftSets.JUMP,
        leaving + PROBE + " accept",
        leaving + "goto denied");
  }

  /** Returns the rule for outer packets between fabric addresses. */
  List<String> fabric() {
    return rules(OUTER + " accept");
  }

  /** Returns the rule with which the host's connectors forward the probes between members. */
  List<String> relayedProbes() {
    return rules("iifname \"%s\" oifname \"%1$s\" %s accept".formatted(OVERLAY_DEVICE, PROBE));
  }

  /** Returns the rules for packets between this node's control address and another. */
  List<String> control() {
    return rules(
        "%s udp dport { %d, %d } accept".formatted(CONTROL, fixed.controlPort(), OVERLAY_PORT),
        PROBE + " accept");
  }

  private List<String> rules(String... lines) {
    return fixed.overlay() ? List.of(lines) : List.of();
  }
}
