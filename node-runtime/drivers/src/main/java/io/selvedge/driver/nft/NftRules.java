// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.CloudNetwork;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostNetworkSettings;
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
 * Renders the chains of the packet filter table as nft(8) text.
 *
 * <p>The filter protects the cluster, fabric and Service prefixes, and lets other traffic pass. No
 * rule accepts traffic between protected addresses just because a connection is established, so
 * removing an allowed pair cuts its connections immediately.
 */
final class NftRules {
    /** The names of the drop counters, one per reason, in the order in which nft lists them. */
    static final List<String> COUNTERS =
            List.of(
                    "clear_dropped",
                    "flood_dropped",
                    "ike_dropped",
                    "pair_dropped",
                    "service_dropped",
                    "spoof_dropped");

    private static final Pattern DEVICE_NAME = Pattern.compile("[A-Za-z0-9_.-]{1,15}");
    private static final List<FilterSet> PROTECTED =
            List.of(FilterSet.CLUSTER, FilterSet.FABRIC, FilterSet.SERVICES);

    /** Whether the kernel supports XFRM, which the {@code rt ipsec} match requires. */
    private static final boolean HAS_XFRM =
            Files.exists(Path.of("/proc/sys/net/core/xfrm_acq_expires"));

    /**
     * The packet mark for packets that were routed to a tunnel device. With kernel IPsec, such a
     * packet passes the postrouting hook a second time, still unencrypted and now addressed to the
     * physical output device. The mark lets the filter accept it there, while still dropping
     * packets that another program's IPsec policy has captured.
     */
    private static final String TUNNEL_MARK = "0x800";

    private final StringBuilder text = new StringBuilder();
    private final FilterResource.FixedRules skeleton;
    private final OverlayRules overlay;
    private final String localDevices;
    private final String internalDevices;

    /** The devices whose packets are encrypted: the tunnel devices and the overlay device. */
    private final String encryptedDevices;

    private NftRules(FilterResource.FixedRules skeleton) {
        var devices = new TreeSet<>(skeleton.localDevices());
        this.skeleton = skeleton;
        this.overlay = new OverlayRules(skeleton);
        this.localDevices = names(devices);
        var encrypted = new TreeSet<>(skeleton.tunnelDevices());
        if (skeleton.overlay()) {
            encrypted.add(HostNetworkSettings.OVERLAY_DEVICE);
        }
        this.encryptedDevices = names(encrypted);
        devices.addAll(encrypted);
        devices.add("lo");
        this.internalDevices = names(devices);
    }

    static String render(FilterResource.FixedRules skeleton) {
        var rules = new NftRules(skeleton);
        rules.underlayChain();
        rules.hostNatChain();
        rules.serviceChain();
        rules.deniedChain();
        FloodProtectionRules.chains(skeleton)
                .forEach((name, lines) -> rules.chain(name, "", lines.toArray(String[]::new)));
        rules.overlay
                .chains()
                .forEach((name, lines) -> rules.chain(name, "", lines.toArray(String[]::new)));
        rules.baseChains();
        rules.policyChain();
        rules.fabricChain();
        rules.antiSpoofChains();
        rules.cleartextGuardChain();
        rules.masquerade();
        rules.natTraversalChain();
        if (skeleton.overlay()) {
            rules.chain(
                    "overlay_output",
                    "type filter hook output priority raw; policy accept;",
                    OverlayRules.untrackOuter().toArray(String[]::new));
        }
        var translation = skeleton.translation();
        if (translation != null) {
            new TranslationRules(translation)
                    .chains()
                    .forEach((name, lines) -> rules.chain(name, "", lines.toArray(String[]::new)));
        }
        return rules.text.toString();
    }

    private void baseChains() {
        var forward = new ArrayList<>(List.of(mssClampRule()));
        addForBothFamilies("IP saddr . IP daddr @pairsN accept", forward);
        addForBothFamilies(
                "oifname != " + internalDevices + " IP saddr @ownN IP daddr @lanN accept", forward);
        addForBothFamilies(
                "iifname != "
                        + internalDevices
                        + " IP saddr @lanN IP daddr @ownN ct state established,related accept",
                forward);
        forward.addAll(overlay.relayedProbes());
        forward.add("jump judge");
        chain(
                "forward",
                "type filter hook forward priority filter; policy accept;",
                forward.toArray(String[]::new));
        var input = new ArrayList<>(overlay.firstInput());
        input.add(
                "udp dport 4500 %s iifname != \"lo\" udp dport set %d"
                        .formatted(stun("0x0101"), HostNetworkSettings.PUNCH_PORT));
        var untunnelled =
                skeleton.tunnelDevices().stream()
                        .map(each -> "iifname != \"%s\" ".formatted(device(each)))
                        .collect(Collectors.joining());
        input.addAll(fastPathRules(untunnelled, "daddr", "saddr"));
        input.addAll(
                List.of(
                        "iifname \"lo\" accept",
                        "iifname != " + internalDevices + " jump near",
                        "udp dport { %d, %d } jump floods"
                                .formatted(skeleton.controlPort(), skeleton.gatewayPort()),
                        "ct status dnat jump host"));
        input.addAll(OverlayRules.toHost());
        if (skeleton.limitsTcpRate()) {
            input.add("jump others");
        }
        // Another Service proxy may listen at a cluster IP that it has assigned to the host.
        addForBothFamilies("IP saddr @ownN IP daddr @servicesN accept", input);
        input.addAll(TcpRateLimit.SEGMENTS.rules(skeleton));
        input.addAll(TcpRateLimit.OCTETS.rules(skeleton));
        input.addAll(overlay.control());
        input.add("jump judge");
        chain(
                "input",
                "type filter hook input priority filter; policy accept;",
                input.toArray(String[]::new));

        var output = fastPathRules("", "daddr", "saddr");
        if (skeleton.limitsTcpRate()) {
            output.addFirst(IkeRateLimit.ikeMatch("sport") + " jump ike_answers");
        }
        output.add("oifname \"lo\" accept");
        if (!skeleton.localDevices().isEmpty()) {
            // A bridge sends multicast membership reports from any of its addresses.
            output.add("oifname " + localDevices + " ip daddr 224.0.0.0/24 accept");
            output.add("oifname " + localDevices + " ip6 daddr ff02::/16 accept");
        }
        output.add("oifname != " + internalDevices + " jump near");
        output.add("ct status dnat jump host");
        addForBothFamilies("IP saddr @servicesN IP daddr @ownN tcp flags rst accept", output);
        addForBothFamilies("IP saddr @servicesN IP daddr @ownN ct direction reply accept", output);
        addForBothFamilies("IP daddr @openN " + unprotected("saddr") + " accept", output);
        output.addAll(TcpRateLimit.CONNECTIONS.rules(skeleton));
        output.addAll(overlay.control());
        output.add("jump judge");
        chain(
                "output",
                "type filter hook output priority filter; policy accept;",
                output.toArray(String[]::new));
    }

    /**
     * Returns fast-path rules that accept packets whose addresses are outside the protected
     * prefixes, mainly ESP packets. No later rule would drop these packets. The prefixes are
     * inlined because that is much cheaper than a set lookup.
     */
    private List<String> fastPathRules(String condition, String... sides) {
        var lines = new ArrayList<String>();
        for (var ipKeyword :
                skeleton.protectedCidrs().isEmpty() ? List.<String>of() : List.of("ip", "ip6")) {
            var prefixes =
                    skeleton.protectedCidrs().stream()
                            .filter(each -> each.isV6() == ipKeyword.equals("ip6"))
                            .toList();
            var line =
                    new StringBuilder(
                            prefixes.isEmpty()
                                    ? "meta nfproto ipv%d "
                                            .formatted(ipKeyword.equals("ip") ? 4 : 6)
                                    : "");
            for (var side : sides) {
                prefixes.forEach(
                        prefix -> line.append("%s %s != %s ".formatted(ipKeyword, side, prefix)));
                if (skeleton.protectsRemoteCidrs()) {
                    var remote = FilterSet.REMOTE.nftName(ipKeyword.equals("ip6"));
                    line.append("%s %s != @%s ".formatted(ipKeyword, side, remote));
                }
            }
            lines.add(line + condition + "accept");
        }
        return lines;
    }

    /**
     * Renders the chain for packets that were sent to this node's pod gateway address and
     * translated (DNAT) to the host's own address. The chain accepts a packet if its addresses
     * before the translation are an allowed pair.
     */
    private void hostNatChain() {
        chain(
                "host",
                "",
                forBothFamilies("ct original IP saddr . ct original IP daddr @pairsN accept"));
    }

    /**
     * Renders the chain that authorizes Service traffic by its addresses after NAT. The first
     * packet of a connection reaches this chain before SNAT, so its final source address is not
     * known yet. That packet is therefore checked by its destination only.
     */
    private void serviceChain() {
        var lines = new ArrayList<String>();
        addForBothFamilies("ct reply IP daddr . ct reply IP saddr @pairsN accept", lines);
        addForBothFamilies(
                "ct original IP daddr @servicesN "
                        + unprotected("saddr").replace("IP", "ct reply IP")
                        + " accept",
                lines);
        // A connector forwards this port to the API servers, which are outside the fabric.
        addForBothFamilies(
                "meta l4proto tcp ct original proto-dst %d %s jump host"
                        .formatted(
                                CloudNetwork.API_RELAY_PORT,
                                unprotected("saddr").replace("IP", "ct reply IP")),
                lines);
        lines.add("ct status confirmed return");
        addForBothFamilies("ct original IP daddr @servicesN fib saddr type local accept", lines);
        // The host connects to an external address of a Service. Forwarded packets have an input
        // device, and must not be accepted here.
        addForBothFamilies(
                "iif 0 " + unprotected("daddr").replace("IP", "ct original IP") + " accept", lines);
        addForBothFamilies(
                "iifname != %s oifname %1$s %s accept"
                        .formatted(encryptedDevices, unprotected("saddr")),
                lines);
        chain("served", "", lines.toArray(String[]::new));
    }

    /**
     * Renders the chain that accepts traffic on the host's underlay network where that network
     * overlaps the protected prefixes.
     */
    private void underlayChain() {
        var lines = new ArrayList<String>();
        addForBothFamilies("IP saddr @underlayN IP daddr @underlayN accept", lines);
        addForBothFamilies("IP saddr @underlayN " + unprotected("daddr") + " accept", lines);
        addForBothFamilies("IP daddr @underlayN " + unprotected("saddr") + " accept", lines);
        chain("near", "", lines.toArray(String[]::new));
    }

    /**
     * Renders the main policy chain of the packet filter. It accepts traffic between prefixes that
     * are allowed to communicate. It also lets local pods connect to addresses outside the fabric,
     * and lets such addresses reply and reach published ports.
     */
    private void policyChain() {
        var lines = new ArrayList<String>();
        lines.add(
                "icmpv6 type { nd-router-solicit, nd-router-advert, nd-neighbor-solicit,"
                        + " nd-neighbor-advert } ip6 hoplimit 255 accept");
        addForBothFamilies("IP saddr . IP daddr @pairsN accept", lines);
        lines.add("ct status dnat jump served");
        addForBothFamilies("IP saddr @cloudN IP daddr @openN accept", lines);
        addForBothFamilies("IP saddr @openN IP daddr @cloudN accept", lines);
        addForBothFamilies("IP daddr @servicesN counter name \"service_dropped\" drop", lines);
        addForBothFamilies("IP saddr @fabricN IP daddr @fabricN jump fabric", lines);
        lines.add(
                "icmp type { destination-unreachable, time-exceeded, parameter-problem }"
                        + " ct state related accept");
        lines.add(
                "icmpv6 type { destination-unreachable, packet-too-big, time-exceeded,"
                        + " parameter-problem } ct state related accept");
        addForBothFamilies("IP saddr @ownN " + unprotected("daddr") + " accept", lines);
        var reply = "IP daddr @ownN " + unprotected("saddr");
        addForBothFamilies(reply + " ct state established,related accept", lines);
        addForBothFamilies(reply + " ct status dnat accept", lines);
        addForBothFamilies(
                "IP daddr @openN " + unprotected("saddr") + " ct status dnat accept", lines);
        addForBothFamilies(
                "IP saddr @openN " + unprotected("daddr") + " ct status dnat accept", lines);
        matchProtected("goto denied", lines);
        lines.add("iifname " + encryptedDevices + " goto denied");
        chain("judge", "", lines.toArray(String[]::new));
    }

    /**
     * Renders the chain that drops packets between addresses that may not communicate, and counts
     * them per pair of prefixes. Counting and dropping are separate rules, so a packet is dropped
     * even if the set of counters is full.
     */
    private void deniedChain() {
        chain(
                "denied",
                "",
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
        lines.add("udp dport " + skeleton.controlPort() + " accept");
        lines.add("udp dport " + skeleton.gatewayPort() + " accept");
        lines.addAll(overlay.fabric());
        allowTcpPort(skeleton.clusterPort(), lines);
        if (skeleton.apiPort() != 0) {
            allowTcpPort(skeleton.apiPort(), lines);
        }
        lines.add("icmp type { echo-request, echo-reply } accept");
        lines.add("icmpv6 type { echo-request, echo-reply } accept");
        chain("fabric", "", lines.toArray(String[]::new));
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
        var lines =
                new ArrayList<>(
                        rulePerDevice("iifname", skeleton.tunnelDevices(), "goto spoof_tunnel"));
        lines.addAll(overlay.fromOverlay());
        lines.addAll(fastPathRules("", "daddr", "saddr"));
        lines.addAll(rulePerDevice("iifname", skeleton.localDevices(), "goto spoof_local"));
        lines.add("iifname \"lo\" accept");
        lines.add("jump near");
        addForBothFamilies(
                "IP saddr @cloudN IP daddr @openN fib saddr . iif oif exists accept", lines);

        lines.addAll(overlay.fromCloud());
        matchProtected("counter name \"spoof_dropped\" drop", lines);
        var tunnelled =
                new ArrayList<>(
                        List.of(
                                forBothFamilies(
                                        "IP saddr @ownN counter name \"spoof_dropped\" drop")));
        tunnelled.addAll(overlay.fromTunnel());
        if (skeleton.asymmetric()) {
            // Disable connection tracking for relayed TCP, whose replies may take a different path.
            // Conntrack marks a connection as invalid if it sees only one direction, and kube-proxy
            // drops invalid packets.
            skeleton.tunnelDevices()
                    .forEach(device ->
                            tunnelled.add(
                                    "meta l4proto tcp fib daddr oifname \"%s\" notrack"
                                            .formatted(device(device))));
        }
        chain("spoof_tunnel", "", tunnelled.toArray(String[]::new));
        var locals = new ArrayList<String>();
        addForBothFamilies("IP saddr @ownN accept", locals);
        for (var set : PROTECTED) {
            var sourceMatch = "IP saddr @" + set.nftName("N");
            addForBothFamilies(sourceMatch + " counter name \"spoof_dropped\" drop", locals);
        }
        chain("spoof_local", "", locals.toArray(String[]::new));
        chain(
                "spoof",
                "type filter hook prerouting priority raw; policy accept;",
                lines.toArray(String[]::new));
    }

    /**
     * Renders the chain that runs after all NAT and drops packets to protected addresses that would
     * leave the host unencrypted.
     */
    private void cleartextGuardChain() {
        var lines = fastPathRules("", "daddr");
        addForBothFamilies(
                "IP daddr @servicesN oifname != \"lo\" counter name \"service_dropped\" drop",
                lines);
        lines.addAll(rulePerDevice("oifname", skeleton.localDevices(), "accept"));
        if (HAS_XFRM) {
            lines.add(
                    "oifname %s meta mark set meta mark | %s accept"
                            .formatted(names(skeleton.tunnelDevices()), TUNNEL_MARK));
            lines.add("meta mark & %s != 0 rt ipsec exists accept".formatted(TUNNEL_MARK));
        }
        lines.addAll(overlay.toOverlay());
        lines.add("oifname " + internalDevices + " accept");
        addForBothFamilies("IP daddr @lanN accept", lines);
        addForBothFamilies("IP daddr @underlayN fib saddr type local accept", lines);
        for (var set : List.of(FilterSet.CLUSTER, FilterSet.FABRIC)) {
            var match = "IP daddr @" + set.nftName("N");
            addForBothFamilies(match + " counter name \"clear_dropped\" drop", lines);
        }
        chain(
                "backstop",
                "type filter hook postrouting priority srcnat + 10; policy accept;",
                lines.toArray(String[]::new));
    }

    private void masquerade() {
        var lines = new ArrayList<String>();
        var match = "oifname != " + internalDevices + " IP saddr @ownN ";
        addForBothFamilies(match + unprotected("daddr") + " masquerade", lines);
        addForBothFamilies(match + "IP daddr @lanN masquerade", lines);
        chain(
                "translate",
                "type nat hook postrouting priority srcnat; policy accept;",
                lines.toArray(String[]::new));
    }

    /**
     * Returns the rule that clamps the TCP MSS to the tunnel MTU, so that TCP works even if ICMP is
     * blocked.
     */
    private String mssClampRule() {
        return "tcp flags syn oifname %s tcp option maxseg size set rt mtu"
                .formatted(encryptedDevices);
    }

    /**
     * Renders the chain that rewrites the source port of STUN requests and hole-punching packets to
     * 4500, the IKE daemon's port. The chain runs before conntrack, so conntrack records the flow
     * with port 4500. A stateful firewall on the host then accepts the peer's IKE packets as
     * replies, as the NAT router does.
     */
    private void natTraversalChain() {
        var from = "udp sport " + HostNetworkSettings.PUNCH_PORT;
        chain(
                "substitute",
                "type filter hook output priority raw; policy accept;",
                "udp sport != %d accept".formatted(HostNetworkSettings.PUNCH_PORT),
                "%s %s udp sport set 4500".formatted(from, stun("0x0001")),
                from + " udp length 9 @th,64,8 0xff udp sport set 4500");
    }

    /**
     * Returns an nftables match for a STUN message, based on its type and magic cookie (RFC 8489,
     * 5).
     */
    private static String stun(String type) {
        return "@th,64,16 %s @th,96,32 0x2112a442".formatted(type);
    }

    /**
     * Returns one rule per device name. This is used on the hot path, where comparing names
     * directly is cheaper than a set lookup.
     */
    private static List<String> rulePerDevice(
            String side, Collection<String> devices, String verdict) {
        return devices.stream()
                .map(each -> "%s \"%s\" %s".formatted(side, device(each), verdict))
                .toList();
    }

    private static String unprotected(String side) {
        return PROTECTED.stream()
                .map(set -> "IP " + side + " != @" + set.nftName("N"))
                .collect(Collectors.joining(" "));
    }

    private static void matchProtected(String verdict, List<String> lines) {
        for (var set : PROTECTED) {
            addForBothFamilies("IP saddr @" + set.nftName("N") + " " + verdict, lines);
            addForBothFamilies("IP daddr @" + set.nftName("N") + " " + verdict, lines);
        }
    }

    static void addForBothFamilies(String line, List<String> lines) {
        lines.addAll(List.of(forBothFamilies(line)));
    }

    private static String[] forBothFamilies(String line) {
        return new String[] {
            NftScript.replaceOutsideQuotes(
                    line, text -> text.replace("IP", "ip").replaceAll("(@[a-z_]+)N\\b", "$14")),
            NftScript.replaceOutsideQuotes(
                    line, text -> text.replace("IP", "ip6").replaceAll("(@[a-z_]+)N\\b", "$16"))
        };
    }

    private void chain(String name, String hook, String... lines) {
        text.append("\tchain ").append(name).append(" {\n");
        if (!hook.isEmpty()) {
            text.append("\t\t").append(hook).append('\n');
        }
        for (var line : lines) {
            text.append("\t\t").append(line).append('\n');
        }
        text.append("\t}\n");
    }

    private static String names(SortedSet<String> devices) {
        return devices.stream()
                .map(name -> '"' + device(name) + '"')
                .collect(Collectors.joining(", ", "{ ", " }"));
    }

    private static String device(String name) {
        if (!DEVICE_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid network device name '" + name + "'");
        }
        return name;
    }
}
