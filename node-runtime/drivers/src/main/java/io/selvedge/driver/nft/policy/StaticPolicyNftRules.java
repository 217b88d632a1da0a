// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.NftTable;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.ratelimit.FloodLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the parts of the policy tables that do not depend on pods or policies.
 *
 * <p>A base chain contains only {@link #jumps} to its rules. They are added in the transaction that
 * opens the ports of the running pods, so the fixed rules have no effect until then.
 *
 * <p>Many kernels lack {@code meta ibrname}, so the port filter cannot see the bridge of a port. It
 * treats a port that is not open like a port of a foreign bridge, and drops only the frames that
 * involve an open port or this node's pod CIDRs. The inet table drops the remaining packets.
 *
 * @param portFilter whether the kernel supports tables in family bridge
 * @param bridgeNetfilter whether packets between two ports pass the inet table
 */
record StaticPolicyNftRules(
    String bridge, List<Cidr> podCidrs, boolean portFilter, boolean bridgeNetfilter) {
  static final String DROP_INGRESS = "drop_ingress";
  static final String DROP_EGRESS = "drop_egress";
  static final String DROP_CLOSED = "drop_closed";
  static final String DROP_SPOOFED = "drop_spoofed";

  /** The chains that drop a packet that a policy denies, unless the packet is exempt. */
  static final String DENIED_INGRESS = "denied_ingress";

  static final String DENIED_EGRESS = "denied_egress";

  /** The base chain for the ingress rules, which exists only while a pod is isolated. */
  static final String INGRESS_CHAIN = "ingress";

  static final int INGRESS_PRIORITY = 5;

  /** The chains that drop a packet, each of which has a counter of the same name. */
  private static final List<String> DROPS =
      List.of(DROP_INGRESS, DROP_EGRESS, DROP_CLOSED, DROP_SPOOFED);

  /** The set with the MAC addresses of the bridge and the probe pod. */
  static final String NODE_MACS = "node_macs";

  /** The set in which the kernel records the first source of each port without a known MAC. */
  static final String SENDERS = "senders";

  /** The sets that the kernel fills, in the reverse of the order in which it adds to them. */
  static final List<String> SENDER_SETS = List.of("sender_macs", "sender_ports", SENDERS);

  private static final Pattern DEVICE_NAME = Pattern.compile("[A-Za-z0-9_.-]{1,15}");
  private static final String EMPTY_LIST = "{  }";
  private static final String PROBE = '"' + ProbePodNamespace.VETH_NAME + '"';
  private static final String DISCOVERY =
      "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 hoplimit 255";
  private static final String LISTENER_REPORT =
      "icmpv6 type { mld-listener-report, mld-listener-done, mld2-listener-report }";
  private static final String ERROR = "ct state related meta l4proto { icmp, ipv6-icmp }";
  private static final String STATELESS = "ct state invalid,untracked";
  private static final String ADVERT = "icmpv6 type nd-neighbor-advert";
  private static final String UNKNOWN_SENDER = "iifname . ether saddr != @senders";
  private static final String TARGET = "@th,64,128";
  private static final String GROUP = "ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00";
  private static final String LINK_LOCAL = "ether daddr & ff:ff:ff:ff:ff:f0 == 01:80:c2:00:00:00";

  StaticPolicyNftRules {
    if (!DEVICE_NAME.matcher(bridge).matches()) {
      throw new IllegalArgumentException("invalid network device name '" + bridge + "'");
    }
    podCidrs = podCidrs.stream().sorted().distinct().toList();
  }

  List<NftTableName> families() {
    return portFilter ? NftPolicyTable.TABLES : List.of(NftTableName.POLICY);
  }

  /**
   * Returns the chains to which each base chain jumps. The ports are always checked, but packets
   * pass the chains that evaluate policies only while a pod on this node is isolated.
   */
  static Map<String, List<String>> jumps(NftTableName family, boolean isolated) {
    var jumps = new TreeMap<String, List<String>>();
    if (family == NftTableName.POLICY_BRIDGE) {
      Stream.of("prerouting", "forward", "output")
          .forEach(hook -> jumps.put(hook, List.of(hook + "_rules")));
    } else if (isolated) {
      // An accept verdict ends only one base chain, so each direction has its own.
      jumps.put("forward", List.of("forward_ports", "egress_rules"));
      jumps.put(INGRESS_CHAIN, List.of("ingress_rules"));
      Stream.of("input", "output")
          .forEach(hook -> jumps.put(hook, List.of(hook + "_ports", hook + "_rules")));
    } else {
      Stream.of("forward", "input", "output")
          .forEach(hook -> jumps.put(hook, List.of(hook + "_ports")));
    }
    return jumps;
  }

  /** Returns the declaration of each fixed set, by name. */
  static Map<String, String> sets(NftTableName family) {
    var sets = new LinkedHashMap<String, String>();
    for (int version : List.of(4, 6)) {
      var key = version == 4 ? "typeof ip saddr" : "typeof ip6 saddr";
      var type = "ipv%d_addr".formatted(version);
      sets.put("used" + version, key);
      if (family == NftTableName.POLICY_BRIDGE) {
        sets.put("open" + version, "type ifname . " + type);
        continue;
      }
      for (var hook : List.of("ingress", "egress", "egress_to_node")) {
        sets.put(hook + version, key + " : verdict");
        // Each address is paired with itself, so that a lookup can compare two addresses.
        sets.put(hook + "_pods" + version, "type %s . %1$s".formatted(type));
      }
    }
    sets.put("open_ports", "typeof iifname");
    if (family == NftTableName.POLICY_BRIDGE) {
      Stream.of("ingress_ports", "isolated_ports")
          .forEach(name -> sets.put(name, "typeof iifname"));
      sets.put("open_targets", "typeof iifname . " + TARGET);
      sets.put("used_targets", "typeof " + TARGET);
      sets.put("open_macs", "type ifname . ether_addr");
      sets.put("mac_ports", "typeof iifname");
      Stream.of("used_macs", NODE_MACS).forEach(name -> sets.put(name, "typeof ether saddr"));
      var dynamic = "; size " + FloodLimits.MAX_NFT_SENDERS + "; flags dynamic";
      sets.put(SENDERS, "type ifname . ether_addr" + dynamic);
      sets.put("sender_ports", "typeof iifname" + dynamic);
      sets.put("sender_macs", "typeof ether saddr" + dynamic);
    }
    return sets;
  }

  /**
   * Returns the fixed part of a table.
   *
   * @param closed whether the base chains get their jumps, which closes all ports of a new table
   */
  NftTable table(NftTableName family, boolean closed) {
    var table = NftTable.builder(family);
    DROPS.forEach(table::counter);
    sets(family).forEach(table::set);
    chains(family).forEach(table::chain);
    jumps(family, false)
        .forEach((chain, targets) -> {
          // The bridge's chains run before br_netfilter, and therefore before connection
          // tracking.
          var hook =
              "filter hook %s priority %d"
                  .formatted(chain, family == NftTableName.POLICY ? INGRESS_PRIORITY - 1 : -200);
          if (closed) {
            table.baseChain(chain, hook, "jump " + targets.getFirst());
          } else {
            table.declareChain(chain, hook);
          }
        });
    return table.build();
  }

  private Map<String, List<String>> chains(NftTableName family) {
    var chains = new LinkedHashMap<String, List<String>>();
    for (var name : DROPS) {
      chains.put(name, List.of("counter name \"%s\" drop".formatted(name)));
    }
    if (family == NftTableName.POLICY) {
      addConnectionChains(chains);
    } else {
      addSenderChains(chains);
      addReceiverChains(chains);
    }
    var v4 = placeholders(false);
    var v6 = placeholders(true);
    chains.replaceAll((_, templates) -> expand(templates, v4, v6));
    return chains;
  }

  /** Adds the chains that evaluate every packet by the ends of its connection. */
  private void addConnectionChains(Map<String, List<String>> chains) {
    var fromPods = "iifname \"%s\" jump check_source".formatted(bridge);
    var toPods =
        portFilter
            ? ""
            : "oifname \"%s\" IP daddr PODS IP daddr != @usedN IP daddr != PROBES goto drop_closed"
                .formatted(bridge);
    chains.put(
        "check_source",
        List.of(
            "IP saddr @usedN return",
            "IP saddr PROBES return",
            DISCOVERY + " accept",
            LISTENER_REPORT + " accept",
            "ip6 saddr fe80::/10 drop",
            "goto drop_closed"));
    chains.put("forward_ports", List.of(fromPods, toPods));
    chains.put(
        "egress_rules",
        List.of(
            STATELESS + " goto egress_stateless",
            "ct state related jump egress_related",
            "ct original IP saddr vmap @egressN"));
    chains.put(
        "egress_stateless",
        List.of(DISCOVERY + " accept", "IP saddr . IP saddr @egress_podsN goto drop_egress"));
    chains.put(
        "egress_related",
        List.of(
            // An isolated pod may report errors only about its own connections.
            "IP saddr . IP saddr @egress_podsN"
                + " IP saddr . ct original IP saddr != @egress_podsN"
                + " IP saddr . ct reply IP saddr != @egress_podsN goto drop_egress",
            ERROR + " accept"));
    chains.put(
        "ingress_rules",
        List.of(
            STATELESS + " goto ingress_stateless",
            ERROR + " accept",
            "ct reply IP saddr vmap @ingressN"));
    chains.put(
        "ingress_stateless",
        List.of(DISCOVERY + " accept", "IP daddr . IP daddr @ingress_podsN goto drop_ingress"));
    // The exemptions apply after a policy has denied a packet, so allowed packets do not pay
    // for them. They do not apply to connections to the node, which lack one of the devices.
    chains.put(
        DENIED_EGRESS,
        List.of(
            "iif 0 goto drop_egress",
            "oif 0 goto drop_egress",
            "ct original IP saddr . ct reply IP saddr @egress_podsN accept",
            "ct mark & %d != 0 ct status dnat jump dns_fallback"
                .formatted(DnsFallbackPlan.CONNECTION_MARK),
            "goto drop_egress"));
    // While the node's DNS server is down, its queries go to another server. They still pass,
    // unless a policy may restrict the pod's connections to its own node.
    chains.put(
        "dns_fallback",
        List.of(
            "ct original IP saddr . ct original IP saddr @egress_to_node_podsN return",
            // nft 1.0.6 cannot read its own listing of a set of these ports.
            "meta l4proto udp ct reply proto-src 53 accept",
            "meta l4proto tcp ct reply proto-src 53 accept",
            "meta l4proto udp ct reply proto-src " + DnsFallbackPlan.PORT + " accept",
            "meta l4proto tcp ct reply proto-src " + DnsFallbackPlan.PORT + " accept"));
    chains.put(
        DENIED_INGRESS,
        List.of(
            "ct original IP saddr . ct reply IP saddr @ingress_podsN accept",
            "ct original IP saddr PROBES accept",
            "goto drop_ingress"));
    chains.put(
        "input_ports",
        List.of(
            // Frames to 01:80:c2:00:00:0x reach the host without passing the bridge.
            "meta pkttype multicast iifname @open_ports goto drop_closed",
            "meta pkttype multicast iifname \"veth*\" " + LINK_LOCAL + " goto drop_closed",
            "iifname != \"%s\" accept".formatted(bridge),
            "jump check_source"));
    chains.put(
        "input_rules",
        List.of(
            STATELESS + " goto input_stateless",
            ERROR + " accept",
            "ct original IP saddr vmap @egress_to_nodeN"));
    chains.put(
        "input_stateless",
        List.of(
            DISCOVERY + " accept", "IP saddr . IP saddr @egress_to_node_podsN goto drop_egress"));
    chains.put(
        "output_ports",
        List.of("oifname != \"%s\" accept".formatted(bridge), DISCOVERY + " accept", toPods));
    chains.put(
        "output_rules",
        List.of(
            // Errors and resets about forwarded connections are related packets.
            "ct state established ct original IP saddr vmap @egress_to_nodeN"));
  }

  /** Adds the chains that check the frames that a port sends. */
  private void addSenderChains(Map<String, List<String>> chains) {
    chains.put(
        "prerouting_rules",
        List.of(
            // A shortcut for IPv4 frames that from_open accepts. The first rule keeps
            // out VLAN frames. In the second, nft would omit the test from listings.
            "ether type != ip iifname @open_ports goto from_open",
            "iifname . ip saddr @open4 iifname . ether saddr @open_macs accept",
            "iifname @open_ports goto from_open",
            "iifname " + PROBE + " accept",
            "goto from_other"));
    chains.put(
        "from_open",
        List.of(
            "iifname . ether saddr != @open_macs jump other_mac",
            "ether type != { ip, ip6, arp } goto drop_closed",
            "iifname . ip saddr @open4 accept",
            "iifname . arp saddr ip @open4 accept",
            ADVERT + " jump check_target",
            "iifname . ip6 saddr @open6 accept",
            "ip6 saddr fe80::/10 " + DISCOVERY + " accept",
            "ip6 saddr { ::, fe80::/10 } " + LISTENER_REPORT + " accept",
            // Ordinary pods send these, so they are not counted. A probe for a
            // duplicate address could make a neighbor give up its address.
            "ip6 saddr { ::, fe80::/10 } drop",
            "ip saddr 0.0.0.0 drop",
            "arp saddr ip 0.0.0.0 drop",
            "goto drop_spoofed"));
    // A rule that reads the target must not test the ICMP type. Otherwise nft 1.1 lists it in a
    // form that it cannot load.
    chains.put(
        "check_target",
        List.of(
            "iifname . " + TARGET + " @open_targets return",
            "@th,64,16 0xfe80 drop",
            "goto drop_spoofed"));
    chains.put(
        "other_advert",
        List.of(
            TARGET + " @used_targets goto drop_closed",
            TARGET + " TARGETS goto drop_closed",
            "accept"));
    // Only a port whose MAC address is unknown may choose one, and only an unused one.
    chains.put(
        "other_mac",
        List.of(
            "iifname @mac_ports goto drop_spoofed",
            "ether saddr @used_macs goto drop_spoofed",
            "ether saddr @node_macs goto drop_spoofed",
            UNKNOWN_SENDER + " goto first_frame"));
    // The pair is looked up again, because another CPU may have added it in the meantime.
    chains.put(
        "first_frame",
        List.of(
            "iifname @sender_ports " + UNKNOWN_SENDER + " goto drop_spoofed",
            "ether saddr @sender_macs " + UNKNOWN_SENDER + " goto drop_spoofed",
            "add @senders { iifname . ether saddr } add @sender_ports { iifname }"
                + " add @sender_macs { ether saddr }"));
    // The bridge plugin announces a pod's address before the port opens. The announcement
    // must update the neighbors' caches, unless the address is still in use. These rules also
    // apply to foreign bridges, so they must not test MAC addresses that a pod has chosen.
    chains.put(
        "from_other",
        List.of(
            "ether saddr @used_macs goto drop_closed",
            "ether saddr @node_macs goto drop_closed",
            "arp saddr ip @used4 goto drop_closed",
            "arp saddr ip RESERVED4 goto drop_closed",
            "IP saddr @usedN goto drop_closed",
            "IP saddr RESERVEDN goto drop_closed",
            ADVERT + " goto other_advert",
            "IP saddr PODS goto drop_closed"));
  }

  /** Adds the chains that check the frames that a port receives. */
  private void addReceiverChains(Map<String, List<String>> chains) {
    chains.put(
        "forward_rules",
        List.of(
            "iifname @open_ports goto between_pods",
            "iifname " + PROBE + " goto from_probe",
            "ether type arp accept",
            ADVERT + " accept",
            "oifname @open_ports drop",
            "oifname " + PROBE + " drop",
            "IP daddr PODS goto drop_closed"));
    chains.put(
        "from_probe",
        List.of("oifname @open_ports goto to_open", GROUP + " drop", "goto drop_closed"));
    var unfiltered = bridgeNetfilter ? "" : "%s @isolated_ports jump unfiltered";
    chains.put(
        "between_pods",
        List.of(
            "oifname " + PROBE + " accept",
            unfiltered.replace("%s", "iifname"),
            unfiltered.replace("%s", "oifname"),
            "oifname . IP daddr @openN accept",
            "oifname != @open_ports " + GROUP + " drop",
            "oifname != @open_ports goto drop_closed",
            "ether type arp accept",
            DISCOVERY + " accept",
            // The ingress chain of a pod does not see packets to a group.
            "oifname @ingress_ports drop",
            "goto to_open"));
    chains.put(
        "unfiltered",
        List.of(
            "ether type arp return",
            DISCOVERY + " return",
            GROUP + " drop",
            "oifname @ingress_ports goto drop_ingress",
            "goto drop_egress"));
    chains.put(
        "output_rules",
        List.of(
            // A shortcut for frames that to_open accepts after one more lookup.
            "oifname . IP daddr @openN accept",
            "oifname @open_ports goto to_open",
            "oifname " + PROBE + " IP daddr PROBES accept",
            "oifname " + PROBE + " IP daddr PODS drop",
            GROUP + " IP daddr PODS drop",
            "IP daddr PODS goto drop_closed"));
    chains.put(
        "to_open",
        List.of(
            "oifname . IP daddr @openN accept",
            "ether type arp accept",
            DISCOVERY + " accept",
            GROUP + " IP daddr != @usedN accept",
            // The bridge floods frames for unknown MAC addresses to all ports.
            "drop"));
  }

  /**
   * Expands rule templates for both address families. Omits an empty template, and a rule that
   * tests for a member of an empty list.
   */
  private static List<String> expand(
      List<String> templates, Map<String, String> v4, Map<String, String> v6) {
    var rules = new ArrayList<String>();
    for (var template : templates) {
      var words = List.of(template.split(" ", -1));
      boolean perFamily = false;
      for (var word : words) {
        perFamily |= word.equals("IP") || isSetPerFamily(word);
      }
      for (var values : perFamily ? List.of(v4, v6) : List.of(v4)) {
        var rule = substitute(words, values);
        if (!rule.isEmpty() && !rule.contains(EMPTY_LIST)) {
          rules.add(rule);
        }
      }
    }
    return rules;
  }

  private static boolean isSetPerFamily(String word) {
    return word.startsWith("@") && word.endsWith("N");
  }

  private static String substitute(List<String> words, Map<String, String> values) {
    var rule = new StringJoiner(" ");
    for (var word : words) {
      rule.add(
          isSetPerFamily(word)
              ? word.substring(0, word.length() - 1) + values.get("N")
              : values.getOrDefault(word, word));
    }
    return rule.toString().replace(values.get("IP") + " daddr != " + EMPTY_LIST + " ", "");
  }

  /** Returns the values of the placeholders in rule templates for one address family. */
  private Map<String, String> placeholders(boolean v6) {
    return Map.of(
        "IP", v6 ? "ip6" : "ip",
        "N", v6 ? "6" : "4",
        "PODS", list(Cidr.merged(cidrs(v6).toList()).stream()),
        "PROBES", list(cidrs(v6).map(Cidr::probeAddress)),
        "RESERVED4", list(reserved(false)),
        "RESERVEDN", list(reserved(v6)),
        "TARGETS", list(reserved(true).map(each -> "0x" + each.bytes().hex())));
  }

  private Stream<Cidr> cidrs(boolean v6) {
    return podCidrs.stream().filter(cidr -> cidr.isV6() == v6);
  }

  /** Returns the addresses of the gateway and the probe pod. */
  private Stream<IpAddress> reserved(boolean v6) {
    return cidrs(v6)
        .flatMap(cidr ->
            Stream.concat(Stream.of(cidr.gateway()), Stream.ofNullable(cidr.probeAddress())));
  }

  private static String list(Stream<?> elements) {
    return elements
        .filter(Objects::nonNull)
        .map(String::valueOf)
        .collect(Collectors.joining(", ", "{ ", " }"));
  }
}
