// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.PacketFilterResource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Generates the chains of the packet filter table.
 *
 * <p>The filter protects the cluster, fabric and Service prefixes, and lets other traffic pass. No
 * rule accepts traffic between protected addresses just because a connection is established, so
 * removing an allowed pair cuts its connections immediately.
 */
final class NftRules {

  private static final Pattern DEVICE_NAME = Pattern.compile("[A-Za-z0-9_.-]{1,15}");
  private static final List<PacketFilterPrefixSet> PROTECTED =
      List.of(
          PacketFilterPrefixSet.CLUSTER,
          PacketFilterPrefixSet.FABRIC,
          PacketFilterPrefixSet.SERVICES);

  /** Whether the kernel supports XFRM, which the {@code rt ipsec} match requires. */
  private static final boolean HAS_XFRM =
      Files.exists(Path.of("/proc/sys/net/core/xfrm_acq_expires"));

  /**
   * The packet mark for packets that were routed to a tunnel device. With kernel IPsec, such a
   * packet passes the postrouting hook a second time, still unencrypted and now addressed to the
   * physical output device. The mark lets the filter accept it there, while still dropping packets
   * that another program's IPsec policy has captured.
   */
  private static final String TUNNEL_MARK = "0x800";

  /**
   * Accepts the outer packets of this node's end-to-end tunnels. Relays use {@link
   * CommunityNftSets}.
   */
  private static final String END_TO_END =
      "udp dport %d IP saddr @fabricN IP daddr @fabricN accept"
          .formatted(HostNetworkSettings.END_TO_END_PORT);

  private final NftTable.Builder table;
  private final PacketFilterResource.FixedRules fixed;
  private final CrossClusterOverlayNftRules overlay;
  private final String localDevices;
  private final String internalDevices;

  /** The devices whose packets are encrypted: the tunnel devices and the overlay device. */
  private final String encryptedDevices;

  private NftRules(NftTable.Builder table, PacketFilterResource.FixedRules fixed) {
    this.table = table;
    var devices = new TreeSet<>(fixed.localDevices());
    this.fixed = fixed;
    this.overlay = new CrossClusterOverlayNftRules(fixed);
    this.localDevices = names(devices);
    var encrypted = new TreeSet<>(fixed.tunnelDevices());
    if (fixed.overlay()) {
      encrypted.add(HostNetworkSettings.OVERLAY_DEVICE);
    }
    this.encryptedDevices = names(encrypted);
    devices.addAll(encrypted);
    devices.add("lo");
    this.internalDevices = names(devices);
  }

  static void addTo(NftTable.Builder table, PacketFilterResource.FixedRules fixed) {
    var rules = new NftRules(table, fixed);
    rules.underlayChain();
    rules.hostNatChain();
    rules.serviceChain();
    rules.deniedChain();
    FloodProtectionRules.addTo(table, fixed);
    ControlTrafficPriorityRules.addTo(table, fixed);
    rules.overlay.addChainsTo(table);
    rules.baseChains();
    rules.authorizeChain();
    rules.fabricChain();
    rules.antiSpoofChains();
    rules.cleartextGuardChain();
    rules.masquerade();
    rules.narrowPathChain();
    rules.rawOutputChain();
    NftTrafficCounters.addTo(table, names(fixed.tunnelDevices()), fixed.probeAddresses());
    var translation = fixed.translation();
    if (translation != null) {
      new OverlayPrefixNatRules(translation).addTo(table);
    }
  }

  private void baseChains() {
    var forward = new ArrayList<>(List.of(mssClampRule()));
    if (fixed.asymmetric()) {
      // New connections leave room for the outer headers, so they need no fragments.
      forward.add(
          "tcp flags syn oifname \"%s\" tcp option maxseg size set %d"
              .formatted(
                  HostNetworkSettings.FORWARDING_DEVICE, HostNetworkSettings.OVERLAY_MTU - 60));
    }
    forward.add("IP saddr . IP daddr @allowed_pairsN accept");
    // The pairs contain only pod CIDRs, so most pod traffic does not pay for these rules.
    forward.addAll(ControlTrafficPriorityRules.jumps(fixed));
    forward.add(CommunityNftSets.JUMP);
    forward.add("oifname != " + internalDevices + " IP saddr @own_podsN IP daddr @lanN accept");
    forward.add(
        "iifname != "
            + internalDevices
            + " IP saddr @lanN IP daddr @own_podsN ct state established,related accept");
    forward.addAll(overlay.relayedProbes());
    forward.add("jump authorize");
    table.baseChain("forward", "filter hook forward priority filter", forward);
    var input = new ArrayList<>(overlay.firstInput());
    if (fixed.asymmetric()) {
      // The tunnel has authenticated the sender, which is trusted to relay any packet.
      input.add(
          "iifname \"%s\" %s accept"
              .formatted(HostNetworkSettings.RELAY_DEVICE, forwardedPackets()));
      input.add(
          "udp dport %d %s"
              .formatted(HostNetworkSettings.FORWARDING_PORT, CrossClusterOverlayNftRules.SPOOFED));
    }
    input.add(
        "udp dport 4500 %s iifname != \"lo\" udp dport set %d"
            .formatted(stun("0x0101"), HostNetworkSettings.PUNCH_PORT));
    var untunnelled =
        fixed.tunnelDevices().stream()
            .map(each -> "iifname != \"%s\" ".formatted(device(each)))
            .collect(Collectors.joining());
    input.addAll(fastPathRules(untunnelled, "daddr", "saddr"));
    input.addAll(
        List.of(
            "iifname \"lo\" accept",
            "iifname != " + internalDevices + " jump underlay",
            "udp dport { %d, %d } jump limit_control"
                .formatted(fixed.controlPort(), fixed.gatewayPort()),
            "ct status dnat jump host_dnat"));
    input.addAll(CrossClusterOverlayNftRules.toHost());
    if (fixed.limitsTcpRate()) {
      input.add("jump limit_other");
    }
    input.add(END_TO_END);
    // Another Service proxy may listen at a cluster IP that it has assigned to the host.
    input.add("IP saddr @own_podsN IP daddr @servicesN accept");
    input.addAll(TcpRateLimit.SEGMENTS.rules(fixed));
    input.addAll(TcpRateLimit.OCTETS.rules(fixed));
    input.addAll(overlay.control());
    input.add("jump authorize");
    table.baseChain("input", "filter hook input priority filter", input);

    var output = fastPathRules("", "daddr", "saddr");
    if (fixed.limitsTcpRate()) {
      output.addFirst(IkeRateLimit.ikeMatch("sport") + " jump ike_responses");
    }
    output.add("oifname \"lo\" accept");
    output.addAll(ControlTrafficPriorityRules.jumps(fixed));
    output.add(END_TO_END);
    if (fixed.asymmetric()) {
      output.add(forwardedPackets() + " accept");
    }
    if (!fixed.localDevices().isEmpty()) {
      // A bridge sends multicast membership reports from any of its addresses.
      output.add("oifname " + localDevices + " ip daddr 224.0.0.0/24 accept");
      output.add("oifname " + localDevices + " ip6 daddr ff02::/16 accept");
    }
    output.add("oifname != " + internalDevices + " jump underlay");
    output.add("ct status dnat jump host_dnat");
    output.add("IP saddr @servicesN IP daddr @own_podsN tcp flags rst accept");
    output.add("IP saddr @servicesN IP daddr @own_podsN ct direction reply accept");
    output.add("IP daddr @open_edgesN " + unprotected("saddr") + " accept");
    output.addAll(TcpRateLimit.CONNECTIONS.rules(fixed));
    output.addAll(overlay.control());
    output.add("jump authorize");
    table.baseChain("output", "filter hook output priority filter", output);
  }

  /** Returns the match for the outer packets in which connectors forward traffic. */
  private String forwardedPackets() {
    boolean v6 = fixed.rateLimitExempt().first().isV6();
    return "udp dport %d %s saddr %s %2$s daddr %3$s"
        .formatted(
            HostNetworkSettings.FORWARDING_PORT,
            v6 ? "ip6" : "ip",
            NftTable.anonymousSet(
                fixed.rateLimitExempt().stream().filter(address -> address.isV6() == v6).toList()));
  }

  /**
   * Returns fast-path rules that accept packets whose addresses are outside the protected prefixes,
   * mainly ESP packets. No later rule would drop these packets. The prefixes are inlined because
   * that is much cheaper than a set lookup.
   */
  private List<String> fastPathRules(String condition, String... sides) {
    var lines = new ArrayList<String>();
    for (var ipKeyword :
        fixed.protectedCidrs().isEmpty() ? List.<String>of() : List.of("ip", "ip6")) {
      var prefixes =
          fixed.protectedCidrs().stream()
              .filter(each -> each.isV6() == ipKeyword.equals("ip6"))
              .toList();
      var line =
          new StringBuilder(
              prefixes.isEmpty()
                  ? "meta nfproto ipv%d ".formatted(ipKeyword.equals("ip") ? 4 : 6)
                  : "");
      for (var side : sides) {
        prefixes.forEach(prefix -> line.append("%s %s != %s ".formatted(ipKeyword, side, prefix)));
        if (fixed.protectsRemoteCidrs()) {
          var remote = PacketFilterPrefixSet.REMOTE.nftName(ipKeyword.equals("ip6"));
          line.append("%s %s != @%s ".formatted(ipKeyword, side, remote));
        }
      }
      lines.add(line + condition + "accept");
    }
    return lines;
  }

  /**
   * Renders the chain for packets that were sent to this node's pod gateway address and translated
   * (DNAT) to the host's own address. The chain accepts a packet if its addresses before the
   * translation are an allowed pair.
   */
  private void hostNatChain() {
    table.chain("host_dnat", "ct original IP saddr . ct original IP daddr @allowed_pairsN accept");
  }

  /**
   * Renders the chain that authorizes Service traffic by its addresses after NAT. The first packet
   * of a connection reaches this chain before SNAT, so its final source address is not known yet.
   * That packet is therefore checked by its destination only.
   */
  private void serviceChain() {
    var lines = new ArrayList<String>();
    lines.add("ct reply IP daddr . ct reply IP saddr @allowed_pairsN accept");
    lines.add(
        "ct original IP daddr @servicesN "
            + unprotected("saddr").replace("IP", "ct reply IP")
            + " accept");
    // A connector forwards this port to the API servers, which are outside the fabric.
    lines.add(
        "meta l4proto tcp ct original proto-dst %d %s jump host_dnat"
            .formatted(
                CloudPodNetworkSettings.API_RELAY_PORT,
                unprotected("saddr").replace("IP", "ct reply IP")));
    lines.add("ct status confirmed return");
    lines.add("ct original IP daddr @servicesN fib saddr type local accept");
    // The host connects to an external address of a Service. Forwarded packets have an input
    // device, and must not be accepted here.
    lines.add("iif 0 " + unprotected("daddr").replace("IP", "ct original IP") + " accept");
    lines.add(
        "iifname != %s oifname %1$s %s accept".formatted(encryptedDevices, unprotected("saddr")));
    table.chain("service_traffic", lines);
  }

  /**
   * Renders the chain that accepts traffic on the host's underlay network where that network
   * overlaps the protected prefixes.
   */
  private void underlayChain() {
    var lines = new ArrayList<String>();
    lines.add("IP saddr @underlayN IP daddr @underlayN accept");
    lines.add("IP saddr @underlayN " + unprotected("daddr") + " accept");
    lines.add("IP daddr @underlayN " + unprotected("saddr") + " accept");
    table.chain("underlay", lines);
  }

  /**
   * Renders the main chain of the packet filter. It accepts traffic between prefixes that are
   * allowed to communicate. It also lets local pods connect to addresses outside the fabric, and
   * lets such addresses reply and reach published ports.
   */
  private void authorizeChain() {
    var lines = new ArrayList<String>();
    lines.add(
        "icmpv6 type { nd-router-solicit, nd-router-advert, nd-neighbor-solicit,"
            + " nd-neighbor-advert } ip6 hoplimit 255 accept");
    lines.add("IP saddr . IP daddr @allowed_pairsN accept");
    lines.add("ct status dnat jump service_traffic");
    lines.add("IP saddr @cloud_podsN IP daddr @open_edgesN accept");
    lines.add("IP saddr @open_edgesN IP daddr @cloud_podsN accept");
    lines.add("IP daddr @servicesN counter name \"service_dropped\" drop");
    lines.add("IP saddr @fabricN IP daddr @fabricN jump control_traffic");
    lines.add(
        "icmp type { destination-unreachable, time-exceeded, parameter-problem }"
            + " ct state related accept");
    lines.add(
        "icmpv6 type { destination-unreachable, packet-too-big, time-exceeded,"
            + " parameter-problem } ct state related accept");
    lines.add("IP saddr @own_podsN " + unprotected("daddr") + " accept");
    var reply = "IP daddr @own_podsN " + unprotected("saddr");
    lines.add(reply + " ct state established,related accept");
    lines.add(reply + " ct status dnat accept");
    lines.add("IP daddr @open_edgesN " + unprotected("saddr") + " ct status dnat accept");
    lines.add("IP saddr @open_edgesN " + unprotected("daddr") + " ct status dnat accept");
    matchProtected("goto denied", lines);
    lines.add("iifname " + encryptedDevices + " goto denied");
    table.chain("authorize", lines);
  }

  /**
   * Renders the chain that drops packets between addresses that may not communicate, and counts
   * them per pair of prefixes. Counting and dropping are separate rules, so a packet is dropped
   * even if the set of counters is full.
   */
  private void deniedChain() {
    table.chain(
        "denied",
        "update @%s { ip saddr & 255.255.255.0 . ip daddr & 255.255.255.0 counter }"
            .formatted(DroppedTrafficPrefixes.set(false)),
        "update @%s { ip6 saddr & ffff:ffff:ffff:ffff:: . ip6 daddr & ffff:ffff:ffff:ffff:: counter }"
            .formatted(DroppedTrafficPrefixes.set(true)),
        "counter name \"pair_dropped\" drop");
  }

  /**
   * Renders the chain that accepts control traffic between the fabric addresses of nodes. TCP
   * replies are recognized by their source port. Initial SYN packets are excluded from that rule,
   * so that a sender cannot reach other ports by choosing an allowed source port.
   */
  private void fabricChain() {
    var lines = new ArrayList<String>();
    lines.add("udp dport " + fixed.controlPort() + " accept");
    lines.add("udp dport " + fixed.gatewayPort() + " accept");
    lines.addAll(overlay.fabric());
    allowTcpPort(fixed.clusterPort(), lines);
    fixed.authorityPorts().forEach(port -> allowTcpPort(port, lines));
    lines.add("icmp type { echo-request, echo-reply } accept");
    lines.add("icmpv6 type { echo-request, echo-reply } accept");
    table.chain("control_traffic", lines);
  }

  private static void allowTcpPort(int port, List<String> lines) {
    lines.add("tcp dport " + port + " accept");
    lines.add("tcp sport " + port + " tcp flags & (fin | syn | rst | ack) != syn accept");
  }

  /**
   * Renders the anti-spoofing chains, which run before NAT and check protected addresses against
   * the input device.
   */
  private void antiSpoofChains() {
    // A verdict map would be shorter, but the older nft of some hosts could not list it.
    var lines = new ArrayList<>(rulePerDevice("iifname", fixed.localDevices(), "goto from_local"));
    for (var device : fixed.tunnelDevices()) {
      var chain = device.equals(HostNetworkSettings.RELAY_DEVICE) ? "from_relay" : "from_tunnel";
      lines.addAll(rulePerDevice("iifname", List.of(device), "goto " + chain));
    }
    lines.addAll(overlay.fromOverlay());
    lines.addAll(fastPathRules("", "daddr", "saddr"));
    lines.add("iifname \"lo\" accept");
    lines.add("jump underlay");
    lines.add("IP saddr @cloud_podsN IP daddr @open_edgesN fib saddr . iif oif exists accept");

    lines.addAll(overlay.fromCloud());
    matchProtected("counter name \"spoof_dropped\" drop", lines);
    var tunnelled =
        new ArrayList<>(List.of("IP saddr @own_podsN " + CrossClusterOverlayNftRules.SPOOFED));
    tunnelled.addAll(overlay.fromTunnel());
    if (fixed.asymmetric()) {
      tunnelled.add(forwardedPackets() + " notrack");
      // Disable connection tracking for relayed TCP, whose replies may take a different path.
      // Conntrack marks a connection as invalid if it sees only one direction, and kube-proxy
      // drops invalid packets.
      fixed
          .tunnelDevices()
          .forEach(device ->
              tunnelled.add(
                  "meta l4proto tcp fib daddr oifname \"%s\" notrack".formatted(device(device))));
    }
    table.chain("from_tunnel", tunnelled);
    table.chain(
        "from_relay",
        "IP saddr @end_to_endN " + CrossClusterOverlayNftRules.SPOOFED,
        "goto from_tunnel");
    var locals = new ArrayList<String>();
    locals.add("IP saddr @own_podsN accept");
    for (var set : PROTECTED) {
      var sourceMatch = "IP saddr @" + set.nftName("N");
      locals.add(sourceMatch + " counter name \"spoof_dropped\" drop");
    }
    table.chain("from_local", locals);
    table.baseChain("anti_spoof", "filter hook prerouting priority raw", lines);
  }

  /**
   * Renders the chain that runs after all NAT and drops packets to protected addresses that would
   * leave the host unencrypted, or that a connector could read although they are for an edge.
   */
  private void cleartextGuardChain() {
    var lines = fastPathRules("", "daddr");
    lines.add(
        "IP daddr @servicesN IP daddr != @underlayN oifname != \"lo\" counter name"
            + " \"service_dropped\" drop");
    lines.addAll(rulePerDevice("oifname", fixed.localDevices(), "accept"));
    var markAndAccept = "meta mark set meta mark | %s accept".formatted(TUNNEL_MARK);
    if (HAS_XFRM) {
      // These devices pass most of an edge's traffic, which needs no further check.
      var toEdges = new TreeSet<>(fixed.tunnelDevices());
      toEdges.retainAll(
          List.of(HostNetworkSettings.DIRECT_DEVICE, HostNetworkSettings.END_TO_END_DEVICE));
      lines.addAll(rulePerDevice("oifname", toEdges, markAndAccept));
      lines.add("meta mark & %s != 0 rt ipsec exists accept".formatted(TUNNEL_MARK));
    }
    lines.add(
        "oifname \"%s\" IP daddr @end_to_endN drop".formatted(HostNetworkSettings.RELAY_DEVICE));
    if (HAS_XFRM) {
      lines.add("oifname %s %s".formatted(names(fixed.tunnelDevices()), markAndAccept));
    }
    lines.addAll(overlay.toOverlay());
    lines.add("oifname " + internalDevices + " accept");
    lines.add("IP daddr @lanN accept");
    lines.add("IP daddr @underlayN fib saddr type local accept");
    for (var set : List.of(PacketFilterPrefixSet.CLUSTER, PacketFilterPrefixSet.FABRIC)) {
      var match = "IP daddr @" + set.nftName("N");
      lines.add(match + " counter name \"clear_dropped\" drop");
    }
    table.baseChain("cleartext_guard", "filter hook postrouting priority srcnat + 10", lines);
  }

  /**
   * Renders the chain for IPv6 routes with {@link HostNetworkSettings#NARROW_IPV6_MTU}. TCP sends
   * packets of 1,000 bytes, and the flow label makes the ESP plugin fragment larger packets.
   */
  private void narrowPathChain() {
    // The expression 'rt mtu' yields the MSS, and costs a route lookup.
    var rule =
        "meta nfproto ipv6 oifname %s %%s rt mtu %d %%s"
            .formatted(encryptedDevices, HostNetworkSettings.NARROW_IPV6_MTU - 60);
    table.baseChain(
        "narrow_path",
        "filter hook postrouting priority mangle",
        rule.formatted("tcp flags syn", "tcp option maxseg size set 940"),
        // Recent kernels ignore the unaligned write of 'ip6 flowlabel set'.
        rule.formatted("meta length > 1000", "@nh,0,32 set @nh,0,32 | 0xfffff"));
  }

  private void masquerade() {
    var lines = new ArrayList<String>();
    var match = "oifname != " + internalDevices + " IP saddr @own_podsN ";
    lines.add(match + unprotected("daddr") + " masquerade");
    lines.add(match + "IP daddr @lanN masquerade");
    table.baseChain("source_nat", "nat hook postrouting priority srcnat", lines);
  }

  /**
   * Returns the rule that clamps the TCP MSS to the tunnel MTU, so that TCP works even if ICMP is
   * blocked.
   */
  private String mssClampRule() {
    return "tcp flags syn oifname %s tcp option maxseg size set rt mtu".formatted(encryptedDevices);
  }

  /**
   * Renders the chain that rewrites the source port of STUN requests and hole-punching packets to
   * 4500, the IKE daemon's port. The chain runs before conntrack, so conntrack records the flow
   * with port 4500. A stateful firewall on the host then accepts the peer's IKE packets as replies,
   * as the NAT router does.
   */
  private void rawOutputChain() {
    var from = "udp sport " + HostNetworkSettings.PUNCH_PORT;
    var lines = new ArrayList<>(overlay.untrackOuter());
    if (fixed.asymmetric()) {
      lines.add(forwardedPackets() + " notrack");
    }
    lines.add("udp sport != %d accept".formatted(HostNetworkSettings.PUNCH_PORT));
    lines.add("%s %s udp sport set 4500".formatted(from, stun("0x0001")));
    lines.add(from + " udp length 9 @th,64,8 0xff udp sport set 4500");
    table.baseChain("output_raw", "filter hook output priority raw", lines);
  }

  /**
   * Returns an nftables match for a STUN message, based on its type and magic cookie (RFC 8489, 5).
   */
  private static String stun(String type) {
    return "@th,64,16 %s @th,96,32 0x2112a442".formatted(type);
  }

  /**
   * Returns one rule per device name. This is used on the hot path, where comparing names directly
   * is cheaper than a set lookup.
   */
  private static List<String> rulePerDevice(
      String side, Collection<String> devices, String verdict) {
    return devices.stream()
        .map(each -> "%s \"%s\" %s".formatted(side, device(each), verdict))
        .toList();
  }

  private static String unprotected(String side) {
    return TextFormatting.join(" ", PROTECTED, set -> "IP " + side + " != @" + set.nftName("N"));
  }

  private static void matchProtected(String verdict, List<String> lines) {
    for (var set : PROTECTED) {
      lines.add("IP saddr @" + set.nftName("N") + " " + verdict);
      lines.add("IP daddr @" + set.nftName("N") + " " + verdict);
    }
  }

  private static String names(SortedSet<String> devices) {
    return NftTable.anonymousSet(devices.stream().map(name -> '"' + device(name) + '"').toList());
  }

  private static String device(String name) {
    if (!DEVICE_NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("invalid network device name '" + name + "'");
    }
    return name;
  }
}
