// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static io.selvedge.model.ClusterSetAdmission.CONTROL_RANGE;
import static io.selvedge.plan.HostNetworkSettings.OVERLAY_DEVICE;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.OverlayAddressTranslation;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Generates the nftables rules with which a connector translates the prefixes of an {@link
 * OverlayAddressTranslation}; part of {@link NftRules}. The rules keep no state (ADR 14).
 *
 * <p>A packet gets the local form before connection tracking sees it, and the exposed form after
 * routing, all NAT and all filters. Every other rule of the node therefore sees only the local
 * form. The rules never see a fragment, because connection tracking makes the kernel reassemble
 * packets first.
 */
record OverlayPrefixNatRules(OverlayAddressTranslation translation) {
  /** The chain that checks the form of an encapsulated packet against its sender. */
  static final String FORM_CHECK = "overlay_check_destination";

  /** The start of the names of the counters, which end in the direction. */
  static final String COUNTER = "translated_";

  /** The length of the UDP and VXLAN-GPE headers in front of an encapsulated packet, in bits. */
  private static final int OUTER_HEADER_BITS = 128;

  /** The length of the ICMP header in front of the packet that an error quotes, in bits. */
  private static final int ICMP_HEADER_BITS = 64;

  /** The offset of the checksum in an IPv4 header, in bits. */
  private static final int CHECKSUM_OFFSET = 80;

  /** The nftables keywords of an IP family, and the offsets of its addresses in bits. */
  private enum Family {
    V4("ip", 32, 96, "icmp type { destination-unreachable, time-exceeded, parameter-problem }"),
    V6(
        "ip6",
        128,
        64,
        "icmpv6 type { destination-unreachable, packet-too-big, time-exceeded, parameter-problem"
            + " }");

    final String keyword;
    final int bits;
    final int source;
    final int destination;
    final String icmpError;

    Family(String keyword, int bits, int source, String icmpError) {
      this.keyword = keyword;
      this.bits = bits;
      this.source = source;
      this.destination = source + bits;
      this.icmpError = icmpError;
    }

    static Family of(Cidr prefix) {
      return prefix.isV6() ? V6 : V4;
    }
  }

  /** Adds the chains and their counters. */
  void addTo(NftTable.Builder table) {
    var toLocal = new TreeMap<Cidr, Cidr>();
    var toExposed = new TreeMap<Cidr, Cidr>();
    for (var pair : translation.prefixes().pairs()) {
      toLocal.put(pair.exposed(), pair.local());
      toExposed.put(pair.local(), pair.exposed());
    }
    addDirection("to_local", "in", toLocal, table);
    addDirection("to_exposed", "out", toExposed, table);
    // The first chain follows reassembly (-400) and precedes the raw chains (-300). The second
    // follows all other chains, including those of the packet tracer.
    table
        .baseChain("translate_inbound", "filter hook prerouting priority -390", inboundRules())
        .baseChain(
            "translate_outbound",
            "filter hook postrouting priority 500",
            "oifname != \"%s\" accept".formatted(OVERLAY_DEVICE),
            "IP daddr @remoteN goto to_exposed")
        .chain("overlay_check_source", toOwnPodsRules())
        .chain(FORM_CHECK, formRules());
  }

  private List<String> inboundRules() {
    var lines = new ArrayList<String>();
    lines.add("iifname != \"%s\" accept".formatted(OVERLAY_DEVICE));
    for (var side : List.of("daddr", "saddr")) {
      for (var pods : translation.exposedPodCidrs()) {
        lines.add("%s %s %s goto to_local".formatted(Family.of(pods).keyword, side, pods));
      }
    }
    return lines;
  }

  /**
   * Returns the rules that restrict other clusters to the exposed addresses of this cluster's pods,
   * and to probes. With another destination, a packet from a cluster that uses the same pod CIDR
   * would look like a packet from a local pod.
   */
  private List<String> formRules() {
    var lines = new ArrayList<String>();
    for (var pods : translation.exposedPodCidrs()) {
      lines.add(inner(Family.of(pods).destination, pods) + " goto overlay_check_source");
    }
    lines.add(inner(Family.V4.destination, CONTROL_RANGE) + " return");
    lines.add("ip saddr %s %s".formatted(CONTROL_RANGE, CrossClusterOverlayNftRules.SPOOFED));
    return lines;
  }

  /**
   * Returns the rules for packets to this cluster's exposed addresses. A local node must not send
   * them from a prefix that has an alias, because the source would become a remote pod's address.
   */
  private List<String> toOwnPodsRules() {
    var lines = new ArrayList<>(List.of("ip saddr %s return".formatted(CONTROL_RANGE)));
    for (var aliased : translation.prefixes().aliases().values()) {
      lines.add(
          inner(Family.of(aliased).source, aliased) + " " + CrossClusterOverlayNftRules.SPOOFED);
    }
    return lines;
  }

  /** Returns the match for an address of the packet inside an outer packet. */
  private static String inner(int offset, Cidr prefix) {
    int bits = prefix.base().bits();
    var mask =
        BigInteger.ONE.shiftLeft(bits).subtract(BigInteger.ONE.shiftLeft(bits - prefix.length()));
    return "%s @th,%d,%d & 0x%x == 0x%x"
        .formatted(
            CrossClusterOverlayNftRules.encapsulates(prefix.isV6()),
            OUTER_HEADER_BITS + offset,
            bits,
            mask,
            prefix.base().toBigInteger());
  }

  /** Adds the chain that converts a packet to one form, and the chains that it uses. */
  private static void addDirection(
      String name, String direction, Map<Cidr, Cidr> prefixes, NftTable.Builder table) {
    table.counter(COUNTER + direction);
    for (var side : List.of("saddr", "daddr")) {
      var lines = new ArrayList<String>();
      // The kernel updates the checksums of IPv4, TCP, UDP and ICMPv6 for this statement.
      prefixes.forEach((from, to) ->
          lines.add(
              "%1$s %2$s %3$s %1$s %2$s set %1$s %2$s ^ %4$s return"
                  .formatted(Family.of(from).keyword, side, from, xor(from.base(), to.base()))));
      table.chain(name + "_" + side, lines);
    }
    var lines = new ArrayList<>(List.of("counter name \"%s%s\"".formatted(COUNTER, direction)));
    lines.add("jump %s_saddr".formatted(name));
    for (var family : Family.values()) {
      var errors = "%s_error_%s".formatted(name, family.keyword);
      table.chain(errors, errorRules(family, name + "_daddr"));
      // The last comparison fails only if the error is too short to quote both addresses.
      lines.add(
          "%s %s >= 0 goto %s"
              .formatted(family.icmpError, quoted(family.destination, family.bits), errors));
    }
    lines.add("goto %s_daddr".formatted(name));
    table.chain(name, lines);
  }

  /**
   * Returns the rules that convert the destination of an ICMP error, and the two addresses of the
   * packet that it quotes (RFC 5508, section 4.2).
   *
   * <p>nftables has no arithmetic, and a raw write updates no checksum. Each quoted address is
   * therefore copied to the destination field and converted there, which updates the ICMPv6
   * checksum or the IPv4 header checksum. For IPv4, the quoted header's checksum takes the place of
   * the latter meanwhile. The quoted header then has the same sum as before, so the ICMP checksum
   * stays valid.
   *
   * <p>The quoted source holds the destination during these steps. The two are equal in a genuine
   * error, and a forged error cannot change its destination after the filter has checked it.
   *
   * @param convert the chain that converts the destination field
   */
  private static List<String> errorRules(Family family, String convert) {
    var destination = "@nh,%d,%d".formatted(family.destination, family.bits);
    var quotedSource = quoted(family.source, family.bits);
    var quotedDestination = quoted(family.destination, family.bits);
    var lines = new ArrayList<>(List.of(copy(destination, quotedSource)));
    var swap = family == Family.V4 ? swapChecksums() : List.<String>of();
    lines.addAll(swap);
    lines.add(copy(quotedDestination, destination) + " jump " + convert);
    lines.add(copy(destination, quotedDestination));
    lines.add(copy(quotedSource, destination) + " jump " + convert);
    lines.addAll(swap);
    lines.add(copy(quotedSource, destination) + " jump " + convert);
    lines.add(copy(destination, quotedSource));
    return lines;
  }

  /** Returns the rules that swap the two IPv4 header checksums and overwrite the destination. */
  private static List<String> swapChecksums() {
    var outer = "@nh,%d,16".formatted(CHECKSUM_OFFSET);
    var inner = quoted(CHECKSUM_OFFSET, 16);
    var temporary = "@nh,%d,16".formatted(Family.V4.destination);
    return List.of(copy(outer, temporary), copy(inner, outer), copy(temporary, inner));
  }

  private static String quoted(int offset, int bits) {
    return "@th,%d,%d".formatted(ICMP_HEADER_BITS + offset, bits);
  }

  private static String copy(String from, String to) {
    return to + " set " + from;
  }

  private static IpAddress xor(IpAddress one, IpAddress other) {
    byte[] bytes = one.bytes().toArray();
    byte[] second = other.bytes().toArray();
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] ^= second[i];
    }
    return IpAddress.of(bytes);
  }
}
