// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.nft.NftScript;
import io.selvedge.driver.nft.service.NftServiceElement.Flag;
import io.selvedge.model.Cidr;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.service.ServiceRulesNodeConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Renders the chains of the Service table as nft(8) text.
 *
 * <p>There are no per-Service chains and no verdict maps, so the kernel does not revalidate the
 * rules when elements change. No packet marks are set, so the marks of other programs are
 * unaffected.
 *
 * @param counts the supported numbers of backends per frontend; each has a rule that matches only
 *     frontends with that number
 * @param affinities the supported session affinity timeouts, in seconds
 */
record ServiceRules(
        ServiceRulesNodeConfig baseConfig,
        SortedSet<Integer> counts,
        SortedSet<Integer> affinities) {
    private static final String TRANSPORTS = "meta l4proto { tcp, udp, sctp }";
    private static final String PORT = "meta l4proto . th dport";
    private static final String ORIGINAL_PORT = "meta l4proto . ct original proto-dst";

    /**
     * The highest number of backends per Service for which a load-balancing rule is always
     * installed. Each backend count needs its own rule, so installing the rules for small counts in
     * advance avoids a rule update for most Service changes.
     */
    private static final int PREALLOCATED_COUNTS = 6;

    ServiceRules {
        counts =
                positive(
                        Stream.concat(
                                counts.stream(),
                                IntStream.rangeClosed(1, PREALLOCATED_COUNTS).boxed()));
        affinities = positive(affinities.stream());
    }

    boolean covers(ServiceRules other) {
        return baseConfig.equals(other.baseConfig)
                && counts.containsAll(other.counts)
                && affinities.containsAll(other.affinities);
    }

    /**
     * Returns a script that creates any missing sets and preserves the elements of existing sets.
     */
    static String sets() {
        var text = new StringBuilder("table " + NftServiceTable.TABLE + " {\n");
        for (var set : NftServiceSet.values()) {
            text.append(set.declaration(false))
                    .append('\n')
                    .append(set.declaration(true))
                    .append('\n');
        }
        return text + "}\n";
    }

    /**
     * Returns a script that creates any missing sets and replaces all rules in the table with these
     * rules.
     */
    String script() {
        var text =
                new StringBuilder(
                        sets()
                                + "flush table "
                                + NftServiceTable.TABLE
                                + "\ntable "
                                + NftServiceTable.TABLE
                                + " {\n");
        chains().forEach((name, lines) ->
                text.append("chain %s {\n%s\n}\n".formatted(name, String.join("\n", lines))));
        return text + "}\n";
    }

    SequencedMap<String, List<String>> chains() {
        var chains = new LinkedHashMap<String, List<String>>();
        addDnatChains(chains);
        addExternalChains(chains);
        addSnatChains(chains);
        addRejectChains(chains);
        return chains;
    }

    /**
     * Adds the DNAT chains that select a Service backend. There is one rule per backend count, and
     * a packet that matches none is run through these rules a second time. The retry is needed if a
     * Service's backend count changes while the packet is being evaluated, in which case the packet
     * can miss both the old and the new rule.
     */
    private void addDnatChains(Map<String, List<String>> chains) {
        addBackendChain(chains, "draw", "IP daddr", 0);
        addBackendChain(chains, "draw_any", "IP daddr & NONE", 0);
        addBackendChain(chains, "draw_own", "IP daddr | HIGHEST", 0);
        var client = "SHORT(IP saddr) . SHORT(IP daddr) . " + PORT;
        chains.put(
                "again",
                affinityRules(
                        "IP daddr",
                        PORT,
                        _ ->
                                "dnat IP to %s map @clientsN : %1$s map @client_portsN"
                                        .formatted(client)));
        chains.put("cluster_ip", List.of("jump again", "jump draw", "goto draw"));
        chains.put("own_port", List.of("jump draw_own", "goto draw_own"));
        chains.put(
                "node_port",
                lines(
                        List.of("jump again", "iifname " + tunnels() + " goto own_port"),
                        perFamily(
                                "iifname != "
                                        + bridge()
                                        + " fib saddr type != local FAMILY "
                                        + PORT
                                        + " @local_portsN goto own_port"),
                        List.of("jump draw_any", "goto draw_any")));
        chains.put(
                "services",
                lines(
                        perFamily("IP daddr RANGES goto cluster_ip"),
                        perFamily(flagged(Flag.EXTERNAL) + " jump external"),
                        List.of(
                                "ip daddr 127.0.0.0/8 return",
                                "ip6 daddr ::1 return",
                                "fib daddr type != local return"),
                        fromOtherClusters(flagged(Flag.RESTRICTED) + " return"),
                        List.of("iifname " + tunnels() + " jump draw"),
                        fromOtherClusters("FAMILY return"),
                        perFamily("FAMILY " + PORT + " @node_portsN goto node_port")));
        // Run before kube-proxy's chains.
        chains.put("prerouting", List.of(hook("nat", "prerouting", -110), "jump services"));
        chains.put("output", List.of(hook("nat", "output", -110), "jump services"));
    }

    /**
     * Returns a rule for the packets of other clusters. At the node's own addresses, they reach
     * only the host-network endpoints of global Services, and no NodePort.
     */
    private List<String> fromOtherClusters(String rule) {
        return baseConfig.tunnels().contains(HostNetworkSettings.OVERLAY_DEVICE)
                ? lines(
                        perFamily(
                                "iifname \"%s\" %s"
                                        .formatted(HostNetworkSettings.OVERLAY_DEVICE, rule)),
                        perFamily(
                                "iifname \"%s\" IP saddr != OWN_CLUSTER %s"
                                        .formatted(HostNetworkSettings.DIRECT_DEVICE, rule)))
                : List.of();
    }

    /**
     * Adds the chains that translate and reject connections to external IPs and load balancer
     * addresses.
     */
    private void addExternalChains(Map<String, List<String>> chains) {
        var fromOutside = "iifname != " + bridge() + " fib saddr type != local ";
        addBackendChain(chains, "draw_external", "IP daddr", NftServiceElement.EXTERNAL_INDEXES);
        chains.put(
                "check_source",
                lines(
                        // The host uses an address that is assigned to it as the source address.
                        List.of("fib saddr type local fib daddr type local return"),
                        // nft 1.0.6 cannot look up "meta l4proto" in a set of ranges.
                        perFamily(
                                flagged(Flag.RESTRICTED)
                                        + " IP daddr . PROTOCOL . th dport . IP saddr"
                                        + " != @sourcesN drop")));
        chains.put(
                "from_outside",
                List.of(
                        "jump check_source",
                        "jump again",
                        "jump draw_external",
                        "goto draw_external"));
        chains.put("from_node", List.of("jump check_source", "goto cluster_ip"));
        chains.put(
                "external",
                lines(
                        externalExemptions(),
                        List.of(fromOutside + "goto from_outside"),
                        perFamily(flagged(Flag.FROM_NODE) + " goto from_node")));
        chains.put(
                "refuse_external",
                lines(
                        List.of("ct status dnat return"),
                        externalExemptions(),
                        perFamily(fromOutside + flagged(Flag.EXTERNAL_REJECTED) + " goto refuse"),
                        List.of(fromOutside + "return"),
                        perFamily(flagged(Flag.FROM_NODE_REJECTED) + " goto refuse")));
    }

    /**
     * Returns the rules that exempt packets from the handling of external addresses. Peers
     * translate these addresses themselves. The node's own control traffic is exempt at any
     * address, because the authority cannot know every address and port at which a peer behind NAT
     * is reachable.
     */
    private List<String> externalExemptions() {
        var rules = new ArrayList<>(List.of("iifname " + tunnels() + " return"));
        // The DNS server listens on port 53 only at its own addresses, which no Service may use.
        var ports =
                baseConfig.reservedPorts().stream().filter(port -> port > 0 && port != 53).toList();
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

    private void addBackendChain(
            Map<String, List<String>> chains, String name, String address, int offset) {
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
        chains.put(name, rules);
    }

    /**
     * Adds the SNAT chains. SNAT is needed because replies must return through this node, and
     * tunnels accept only pod addresses.
     */
    private void addSnatChains(Map<String, List<String>> chains) {
        var client = "SHORT(IP saddr) . SHORT(ct original IP daddr) . " + ORIGINAL_PORT;
        chains.put(
                "remember",
                affinityRules(
                        "ct original IP daddr",
                        ORIGINAL_PORT,
                        seconds ->
                                "update @client_frontsN { %1$s : ct original IP daddr } update @client_portsN { %1$s : th dport } update @clientsN { %1$s : IP daddr } return"
                                        .formatted(client + " timeout " + seconds + "s")));
        chains.put(
                "source",
                lines(
                        List.of("jump remember"),
                        perFamily("IP saddr != PODS oifname " + tunnels() + " snat IP to GATEWAY"),
                        perFamily(
                                "IP saddr != PODS oifname "
                                        + bridge()
                                        + " fib saddr type local snat IP to GATEWAY"),
                        List.of(
                                "oifname != "
                                        + names(
                                                Stream.concat(
                                                        baseConfig.tunnels().stream(),
                                                        Stream.of("lo", baseConfig.bridge())))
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
        chains.put(
                "postrouting",
                lines(
                        List.of(hook("nat", "postrouting", 90)),
                        perFamily("ct status dnat ct original IP daddr RANGES goto source"),
                        perFamily(
                                "ct status dnat %s goto source"
                                        .formatted(
                                                flagged(
                                                        "ct original IP daddr",
                                                        ORIGINAL_PORT,
                                                        Flag.EXTERNAL))),
                        perFamily(nodePortMatch + "jump source"),
                        perFamily(nodePortMatch + "IP saddr PODS IP daddr PODS masquerade")));
        chains.put("input", List.of(hook("nat", "input", 90), "ct status dnat jump remember"));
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
                                                TRANSPORTS,
                                                address + mask,
                                                port,
                                                seconds,
                                                statement.apply(seconds))));
            }
        }
        return rules;
    }

    /**
     * Adds the chains that reject connections to Services without backends. They run before the
     * packet filter, which would drop the packets without a reply. SCTP reacts only to ICMP
     * protocol-unreachable (RFC 9260, appendix C).
     */
    private void addRejectChains(Map<String, List<String>> chains) {
        chains.put(
                "refuse",
                List.of(
                        "meta l4proto tcp reject with tcp reset",
                        "meta l4proto sctp reject with icmp prot-unreachable",
                        "reject with icmpx port-unreachable"));
        chains.put(
                "refuse_cluster_ip",
                lines(
                        perFamily(flagged(Flag.OTHER_PROXY) + " return"),
                        List.of("ct direction reply return"),
                        // Drop invalid TCP segments. They are not translated, and a reset would
                        // abort their connection.
                        List.of("meta l4proto tcp ct state invalid drop", "goto refuse")));
        var clusterIp = "IP daddr RANGES goto refuse_cluster_ip";
        var external =
                perFamily("ct state new " + flagged(Flag.EXTERNAL) + " jump refuse_external");
        // An invalid segment is not masqueraded, so it would leave the host with its pod's address.
        var invalid =
                "meta l4proto tcp ct state invalid iifname %s oifname != %1$s oifname != %s drop"
                        .formatted(bridge(), tunnels());
        chains.put(
                "refuse_forward",
                lines(
                        List.of(hook("filter", "forward", -10), invalid),
                        perFamily(clusterIp),
                        external));
        chains.put(
                "refuse_output",
                lines(List.of(hook("filter", "output", -10)), perFamily(clusterIp), external));
        chains.put(
                "refuse_input",
                lines(
                        List.of(hook("filter", "input", -10)),
                        perFamily("iifname " + bridge() + " " + clusterIp),
                        external,
                        List.of(
                                "ct state != new return",
                                "ct status dnat return",
                                "ip daddr 127.0.0.0/8 return",
                                "ip6 daddr ::1 return"),
                        perFamily("FAMILY " + PORT + " @node_portsN goto refuse")));
    }

    /**
     * Expands a rule template for each address family that has both a pod gateway and Service
     * CIDRs.
     */
    private List<String> perFamily(String line) {
        var lines = new ArrayList<String>();
        for (var gateway : baseConfig.gateways()) {
            boolean v6 = gateway.isV6();
            var ranges = baseConfig.ranges().stream().filter(cidr -> cidr.isV6() == v6).toList();
            if (!ranges.isEmpty()) {
                lines.add(
                        NftScript.replaceOutsideQuotes(
                                line,
                                text ->
                                        text.replaceAll("(@[a-z_]+)N", v6 ? "$16" : "$14")
                                                .replaceAll(
                                                        "SHORT\\((.*?)\\)",
                                                        v6
                                                                ? "jhash $1 mod 4294967295 seed 1"
                                                                : "$1")
                                                .replace("IP", v6 ? "ip6" : "ip")
                                                .replace(
                                                        "PROTOCOL",
                                                        v6 ? "ip6 nexthdr" : "ip protocol")
                                                .replace(
                                                        "FAMILY",
                                                        v6
                                                                ? "meta nfproto ipv6"
                                                                : "meta nfproto ipv4")
                                                .replace("NONE", v6 ? "::" : "0.0.0.0")
                                                .replace(
                                                        "HIGHEST",
                                                        v6
                                                                ? "ffff:".repeat(7) + "ffff"
                                                                : "255.255.255.255")
                                                .replace("GATEWAY", gateway.toString())
                                                .replace("RANGES", anonymousSet(ranges.stream()))
                                                .replace(
                                                        "OWN_CLUSTER",
                                                        anonymousSet(
                                                                baseConfig.ownCluster().stream()
                                                                        .filter(cidr ->
                                                                                cidr.isV6() == v6)))
                                                .replace(
                                                        "PODS",
                                                        anonymousSet(
                                                                Cidr.merged(baseConfig.pods())
                                                                        .stream()
                                                                        .filter(cidr ->
                                                                                cidr.isV6()
                                                                                        == v6)))));
            }
        }
        return lines;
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
        return elements.map(String::valueOf).collect(Collectors.joining(", ", "{ ", " }"));
    }

    private static String hook(String type, String hook, int priority) {
        return "type %s hook %s priority %d; policy accept;".formatted(type, hook, priority);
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
