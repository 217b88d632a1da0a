// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.nft.NftTable;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.driver.nft.service.NftServiceElement.Flag;
import io.selvedge.model.Cidr;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates the chains of the Service table.
 *
 * <p>There are no per-Service chains and no verdict maps, so the kernel does not revalidate the
 * rules when elements change. No packet marks are set, so the marks of other programs are
 * unaffected.
 *
 * @param counts the supported numbers of backends per frontend; each has a rule that matches only
 *     frontends with that number
 * @param affinities the supported session affinity timeouts, in seconds
 */
record ServiceNftRules(
    ServiceProxyNodeConfig baseConfig, SortedSet<Integer> counts, SortedSet<Integer> affinities) {
  private static final Pattern PLACEHOLDER = Pattern.compile("SHORT\\((.*?)\\)|[A-Z][A-Z_]+");
  private static final String TRANSPORTS = "meta l4proto { tcp, udp, sctp }";
  private static final String PORT = "meta l4proto . th dport";
  private static final String ORIGINAL_PORT = "meta l4proto . ct original proto-dst";

  /**
   * The highest number of backends per Service for which a load-balancing rule is always installed.
   * Each backend count needs its own rule, so installing the rules for small counts in advance
   * avoids a rule update for most Service changes.
   */
  private static final int PREALLOCATED_COUNTS = 6;

  /** The sets that record the counts and timeouts for the next process. No rule refers to them. */
  private static final String COUNTS_SET = "backend_counts";

  private static final String AFFINITIES_SET = "affinity_timeouts";

  ServiceNftRules {
    counts =
        positive(
            Stream.concat(counts.stream(), IntStream.rangeClosed(1, PREALLOCATED_COUNTS).boxed()));
    affinities = positive(affinities.stream());
  }

  boolean covers(ServiceNftRules other) {
    return baseConfig.equals(other.baseConfig)
        && counts.containsAll(other.counts)
        && affinities.containsAll(other.affinities);
  }

  /**
   * Returns the rules that the kernel has for this configuration, unless another program has
   * changed them.
   */
  static ServiceNftRules read(Nftables nftables, ServiceProxyNodeConfig baseConfig)
      throws IOException {
    return new ServiceNftRules(
        baseConfig, numbers(nftables, COUNTS_SET), numbers(nftables, AFFINITIES_SET));
  }

  private static SortedSet<Integer> numbers(Nftables nftables, String set) throws IOException {
    return nftables.elements(NftTableName.SERVICES, set).stream()
        .map(each -> ByteBuffer.wrap(each.key().toArray()).order(ByteOrder.nativeOrder()).getInt())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the table without chains. */
  static NftTable.Builder sets() {
    var table = NftTable.builder(NftTableName.SERVICES);
    for (var set : NftServiceSet.values()) {
      table
          .set(set.nftName(false), set.declaration(false))
          .set(set.nftName(true), set.declaration(true));
    }
    return table;
  }

  NftTable table() {
    var table =
        sets()
            .set(COUNTS_SET, "typeof meta mark")
            .elements(COUNTS_SET, counts)
            .set(AFFINITIES_SET, "typeof meta mark")
            .elements(AFFINITIES_SET, affinities);
    addDnatChains(table);
    addExternalChains(table);
    addSnatChains(table);
    addRejectChains(table);
    return table.build();
  }

  /**
   * Adds the DNAT chains that select a Service backend. There is one rule per backend count, and a
   * packet that matches none is run through these rules a second time. The retry is needed if a
   * Service's backend count changes while the packet is being evaluated, in which case the packet
   * can miss both the old and the new rule.
   */
  private void addDnatChains(NftTable.Builder table) {
    addBackendChain(table, "select_backend", "IP daddr", 0);
    addBackendChain(table, "select_node_port_backend", "IP daddr & NONE", 0);
    addBackendChain(table, "select_local_backend", "IP daddr | HIGHEST", 0);
    var client = "SHORT(IP saddr) . SHORT(IP daddr) . " + PORT;
    table.chain(
        "apply_affinity",
        affinityRules(
            "IP daddr",
            PORT,
            _ -> "dnat IP to %s map @clientsN : %1$s map @client_portsN".formatted(client)));
    table.chain(
        "cluster_ip", List.of("jump apply_affinity", "jump select_backend", "goto select_backend"));
    table.chain(
        "local_node_port", List.of("jump select_local_backend", "goto select_local_backend"));
    table.chain(
        "node_port",
        lines(
            List.of("jump apply_affinity", "iifname " + tunnels() + " goto local_node_port"),
            perFamily(
                "iifname != "
                    + bridge()
                    + " fib saddr type != local FAMILY "
                    + PORT
                    + " @local_portsN goto local_node_port"),
            List.of("jump select_node_port_backend", "goto select_node_port_backend")));
    table.chain(
        "services",
        lines(
            perFamily("IP daddr RANGES goto cluster_ip"),
            perFamily(flagged(Flag.EXTERNAL) + " jump external"),
            List.of(
                "ip daddr 127.0.0.0/8 return",
                "ip6 daddr ::1 return",
                "fib daddr type != local return"),
            fromOtherClusters(flagged(Flag.RESTRICTED) + " return"),
            List.of("iifname " + tunnels() + " jump select_backend"),
            fromOtherClusters("FAMILY return"),
            perFamily("FAMILY " + PORT + " @node_portsN goto node_port")));
    // Run before kube-proxy's chains.
    table.baseChain("prerouting", "nat hook prerouting priority -110", "jump services");
    table.baseChain("output", "nat hook output priority -110", "jump services");
  }

  /**
   * Returns a rule for the packets of other clusters. At the node's own addresses, they reach only
   * the host-network endpoints of global Services, and no NodePort.
   */
  private List<String> fromOtherClusters(String rule) {
    return baseConfig.tunnels().contains(HostNetworkSettings.OVERLAY_DEVICE)
        ? lines(
            perFamily("iifname \"%s\" %s".formatted(HostNetworkSettings.OVERLAY_DEVICE, rule)),
            perFamily(
                "iifname \"%s\" IP saddr != OWN_CLUSTER %s"
                    .formatted(HostNetworkSettings.DIRECT_DEVICE, rule)))
        : List.of();
  }

  /**
   * Adds the chains that translate and reject connections to external IPs and load balancer
   * addresses.
   */
  private void addExternalChains(NftTable.Builder table) {
    var fromOutside = "iifname != " + bridge() + " fib saddr type != local ";
    addBackendChain(
        table, "select_external_backend", "IP daddr", NftServiceElement.EXTERNAL_INDEXES);
    table.chain(
        "check_source",
        lines(
            // The host uses an address that is assigned to it as the source address.
            List.of("fib saddr type local fib daddr type local return"),
            // nft 1.0.6 cannot look up "meta l4proto" in a set of ranges.
            perFamily(
                flagged(Flag.RESTRICTED)
                    + " IP daddr . PROTOCOL . th dport . IP saddr"
                    + " != @sourcesN drop")));
    table.chain(
        "from_outside",
        List.of(
            "jump check_source",
            "jump apply_affinity",
            "jump select_external_backend",
            "goto select_external_backend"));
    table.chain("from_node", List.of("jump check_source", "goto cluster_ip"));
    table.chain(
        "external",
        lines(
            externalExemptions(),
            List.of(fromOutside + "goto from_outside"),
            perFamily(flagged(Flag.FROM_NODE) + " goto from_node")));
    table.chain(
        "reject_external",
        lines(
            List.of("ct status dnat return"),
            externalExemptions(),
            perFamily(fromOutside + flagged(Flag.EXTERNAL_REJECTED) + " goto send_reject"),
            List.of(fromOutside + "return"),
            perFamily(flagged(Flag.FROM_NODE_REJECTED) + " goto send_reject")));
  }

  /**
   * Returns the rules that exempt packets from the handling of external addresses. Peers translate
   * these addresses themselves. The node's own control traffic is exempt at any address, because
   * the authority cannot know every address and port at which a peer behind NAT is reachable.
   */
  private List<String> externalExemptions() {
    var rules = new ArrayList<>(List.of("iifname " + tunnels() + " return"));
    // The DNS server listens on port 53 only at its own addresses, which no Service may use.
    var ports = baseConfig.reservedPorts().stream().filter(port -> port > 0 && port != 53).toList();
    if (!ports.isEmpty()) {
      rules.add("udp sport " + anonymousSet(ports.stream()) + " fib saddr type local return");
      rules.add("th dport " + anonymousSet(ports.stream()) + " fib daddr type local return");
    }
    return rules;
  }

  /** Returns the match for packets whose destination address and port have a flag. */
  private static String flagged(Flag flag) {
    return flagged("IP daddr", PORT, flag);
  }

  private static String flagged(String address, String port, Flag flag) {
    return "%s %s . %s . numgen inc mod 1 offset %d @flagsN"
        .formatted(TRANSPORTS, address, port, flag.number);
  }

  private void addBackendChain(NftTable.Builder table, String name, String address, int offset) {
    var rules = new ArrayList<String>();
    for (var protocol : List.of("tcp", "udp", "sctp")) {
      for (int count : counts) {
        rules.addAll(
            perFamily(
                "meta l4proto %s dnat IP to %s . %1$s dport . numgen random mod %d offset %d map @to_%1$sN"
                    .formatted(
                        protocol,
                        address,
                        count,
                        offset + count * NftServiceElement.MAX_BACKENDS)));
      }
    }
    table.chain(name, rules);
  }

  /**
   * Adds the SNAT chains. SNAT is needed because replies must return through this node, and tunnels
   * accept only pod addresses.
   */
  private void addSnatChains(NftTable.Builder table) {
    var client = "SHORT(IP saddr) . SHORT(ct original IP daddr) . " + ORIGINAL_PORT;
    table.chain(
        "record_affinity",
        affinityRules(
            "ct original IP daddr",
            ORIGINAL_PORT,
            seconds ->
                "update @client_frontendsN { %1$s : ct original IP daddr } update @client_portsN { %1$s : th dport } update @clientsN { %1$s : IP daddr } return"
                    .formatted(client + " timeout " + seconds + "s")));
    table.chain(
        "source_nat",
        lines(
            List.of("jump record_affinity"),
            perFamily("IP saddr != PODS oifname " + tunnels() + " snat IP to GATEWAY"),
            perFamily(
                "IP saddr != PODS oifname "
                    + bridge()
                    + " fib saddr type local snat IP to GATEWAY"),
            List.of(
                "oifname != "
                    + names(
                        Stream.concat(
                            baseConfig.tunnels().stream(), Stream.of("lo", baseConfig.bridge())))
                    + " masquerade",
                // This rule matches only if packets between pods on the bridge
                // bypass netfilter. Without masquerading, a backend's replies would
                // then skip the reverse translation.
                "iifname %s oifname %1$s masquerade".formatted(bridge())),
            perFamily(
                TRANSPORTS
                    + " ct original IP daddr . "
                    + ORIGINAL_PORT
                    + " . IP saddr . IP daddr @hairpinsN masquerade")));
    var nodePortMatch =
        "ct status dnat FAMILY " + TRANSPORTS + " " + ORIGINAL_PORT + " @node_portsN ";
    table.baseChain(
        "postrouting",
        "nat hook postrouting priority 90",
        lines(
            perFamily("ct status dnat ct original IP daddr RANGES goto source_nat"),
            perFamily(
                "ct status dnat %s goto source_nat"
                    .formatted(flagged("ct original IP daddr", ORIGINAL_PORT, Flag.EXTERNAL))),
            perFamily(nodePortMatch + "jump source_nat"),
            perFamily(nodePortMatch + "IP saddr PODS IP daddr PODS masquerade")));
    table.baseChain("input", "nat hook input priority 90", "ct status dnat jump record_affinity");
  }

  /**
   * Returns the rules that run a statement for frontends with session affinity, for each affinity
   * timeout.
   */
  private List<String> affinityRules(String address, String port, IntFunction<String> statement) {
    var rules = new ArrayList<String>();
    for (int seconds : affinities) {
      for (var mask : List.of("", " & NONE")) {
        rules.addAll(
            perFamily(
                "%s %s . %s . numgen inc mod 1 offset %d @affinityN %s"
                    .formatted(
                        TRANSPORTS, address + mask, port, seconds, statement.apply(seconds))));
      }
    }
    return rules;
  }

  /**
   * Adds the chains that reject connections to Services without backends. They run before the
   * packet filter, which would drop the packets without a reply. SCTP reacts only to ICMP
   * protocol-unreachable (RFC 9260, appendix C).
   */
  private void addRejectChains(NftTable.Builder table) {
    table.chain(
        "send_reject",
        List.of(
            "meta l4proto tcp reject with tcp reset",
            "meta l4proto sctp reject with icmp prot-unreachable",
            "reject with icmpx port-unreachable"));
    table.chain(
        "reject_cluster_ip",
        lines(
            perFamily(flagged(Flag.OTHER_PROXY) + " return"),
            List.of("ct direction reply return"),
            baseConfig.underlay().stream()
                .map(lan -> "%s daddr %s return".formatted(lan.isV6() ? "ip6" : "ip", lan))
                .toList(),
            // Drop invalid TCP segments. They are not translated, and a reset would
            // abort their connection.
            List.of("meta l4proto tcp ct state invalid drop", "goto send_reject")));
    var clusterIp = "IP daddr RANGES goto reject_cluster_ip";
    var external = perFamily("ct state new " + flagged(Flag.EXTERNAL) + " jump reject_external");
    // An invalid segment is not masqueraded, so it would leave the host with its pod's address.
    var invalid =
        "meta l4proto tcp ct state invalid iifname %s oifname != %1$s oifname != %s drop"
            .formatted(bridge(), tunnels());
    table.baseChain(
        "reject_forward",
        "filter hook forward priority -10",
        lines(List.of(invalid), perFamily(clusterIp), external));
    table.baseChain(
        "reject_output", "filter hook output priority -10", lines(perFamily(clusterIp), external));
    table.baseChain(
        "reject_input",
        "filter hook input priority -10",
        lines(
            perFamily("iifname " + bridge() + " " + clusterIp),
            external,
            List.of(
                "ct state != new return",
                "ct status dnat return",
                "ip daddr 127.0.0.0/8 return",
                "ip6 daddr ::1 return"),
            perFamily("FAMILY " + PORT + " @node_portsN goto send_reject")));
  }

  /**
   * Expands a rule template for each address family that has both a pod gateway and Service CIDRs.
   */
  private List<String> perFamily(String line) {
    var lines = new ArrayList<String>();
    for (var gateway : baseConfig.gateways()) {
      boolean v6 = gateway.isV6();
      var ranges = baseConfig.ranges().stream().filter(cidr -> cidr.isV6() == v6).toList();
      if (!ranges.isEmpty()) {
        var values =
            Map.of(
                "PROTOCOL", v6 ? "ip6 nexthdr" : "ip protocol",
                "FAMILY", v6 ? "meta nfproto ipv6" : "meta nfproto ipv4",
                "NONE", v6 ? "::" : "0.0.0.0",
                "HIGHEST", v6 ? "ffff:".repeat(7) + "ffff" : "255.255.255.255",
                "GATEWAY", gateway.toString(),
                "RANGES", NftTable.anonymousSet(ranges));
        lines.add(
            NftTable.replaceOutsideQuotes(
                NftTable.forFamily(line, v6),
                text ->
                    PLACEHOLDER
                        .matcher(text)
                        .replaceAll(found ->
                            switch (found.group()) {
                              case "PODS" -> prefixes(Cidr.merged(baseConfig.pods()), v6);
                              case "OWN_CLUSTER" -> prefixes(baseConfig.ownCluster(), v6);
                              default ->
                                  found.group(1) == null
                                      ? values.get(found.group())
                                      : v6 ? "jhash $1 mod 4294967295 seed 1" : "$1";
                            })));
      }
    }
    return lines;
  }

  private static String prefixes(Collection<Cidr> all, boolean v6) {
    return anonymousSet(all.stream().filter(cidr -> cidr.isV6() == v6));
  }

  private String bridge() {
    return '"' + baseConfig.bridge() + '"';
  }

  private String tunnels() {
    return names(baseConfig.tunnels().stream());
  }

  private static String names(Stream<String> devices) {
    return anonymousSet(devices.map(name -> '"' + name + '"'));
  }

  private static String anonymousSet(Stream<?> elements) {
    return NftTable.anonymousSet(elements.toList());
  }

  @SafeVarargs
  private static List<String> lines(List<String>... parts) {
    var lines = new ArrayList<String>();
    for (var part : parts) {
      lines.addAll(part);
    }
    return lines;
  }

  private static SortedSet<Integer> positive(Stream<Integer> numbers) {
    return numbers.filter(number -> number > 0).collect(Collectors.toCollection(TreeSet::new));
  }
}
