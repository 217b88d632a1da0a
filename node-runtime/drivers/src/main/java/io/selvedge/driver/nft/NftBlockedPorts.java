// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Records the published ports of local pods, such as hostPorts, whose connections a forward chain
 * drops. It observes real connections, because the host cannot create a test packet that arrives on
 * its uplink.
 *
 * <p>The first packet of a connection adds its destination to the set {@code pending} before the
 * forward chains, and moves the destination to the set {@code passed} after them. A port that is in
 * both sets is not blocked: the firewall only restricts its clients.
 */
public record NftBlockedPorts(CommandRunner commands, String bridge) {

    /** The name of the table, as it appears in the kernel's quota notifications. */
    public static final String NAME = "selvedge-ports";

    public static final String TABLE = "inet " + NAME;

    private static final Pattern SET =
            Pattern.compile("(?s)set (pending|passed)[46] \\{(.*?)\n\t}");
    private static final Pattern ELEMENT = Pattern.compile("([0-9a-f.:]+) \\. (\\d+) \\. (\\d+)");

    private static final Pattern FORWARD_CHAIN =
            Pattern.compile(
                    "(?m)^table (\\w+ \\S+) \\{|chain (\\S+) \\{\\s+type filter hook forward .*");

    private static final Map<Integer, String> PROTOCOLS = Map.of(6, "tcp", 17, "udp", 132, "sctp");

    /**
     * The destination of connections after DNAT.
     *
     * @param protocol the IP protocol number
     */
    public record PodPort(IpAddress pod, int protocol, int port) {

        /** Returns the name of the protocol, in nft(8) syntax. */
        public String protocolName() {
            return PROTOCOLS.getOrDefault(protocol, Integer.toString(protocol));
        }
    }

    /**
     * Returns the blocked ports, and installs the table if it is missing. After this call, the next
     * connection to a published port depletes the table's quota, which the kernel announces.
     */
    public Set<PodPort> read() throws IOException {
        var reset = List.of("nft", "reset quota %s first".formatted(TABLE));
        if (commands.attempt(Map.of(), "", reset).exit() != 0) {
            install();
            return Set.of();
        }
        var pending = new HashSet<PodPort>();
        var passed = new HashSet<PodPort>();
        var sets = SET.matcher(commands.run("", "nft", "--numeric", "list table " + TABLE));
        while (sets.find()) {
            var element = ELEMENT.matcher(sets.group(2));
            while (element.find()) {
                (sets.group(1).equals("pending") ? pending : passed)
                        .add(
                                new PodPort(
                                        IpAddress.parse(element.group(1)),
                                        Integer.parseInt(element.group(2)),
                                        Integer.parseInt(element.group(3))));
            }
        }
        pending.removeAll(passed);
        return pending;
    }

    /**
     * Discards observations that a firewall change has made obsolete: all passed connections, and
     * the given blocked ports.
     */
    public void forget(Collection<PodPort> blocked) throws IOException {
        var script =
                new StringBuilder(
                        "flush set %1$s passed4\nflush set %1$s passed6\n".formatted(TABLE));
        for (var each : blocked) {
            // Deleting an element that has expired would fail the whole transaction.
            for (var verb : List.of("add", "delete")) {
                script.append(
                        "%s element %s pending%d"
                                .formatted(verb, TABLE, each.pod().isV6() ? 6 : 4));
                script.append(
                        " { %s . %d . %d }\n".formatted(each.pod(), each.protocol(), each.port()));
            }
        }
        commands.attempt(Map.of(), script.toString(), List.of("nft", "-f", "-"));
    }

    /**
     * Returns the forward chains of other programs for one IP family. Chains whose policy drops
     * packets come first.
     */
    public List<NftPacketTracer.Drop> foreignForwardChains(boolean v6) throws IOException {
        var chains = new ArrayList<NftPacketTracer.Drop>();
        var table = "";
        var line = FORWARD_CHAIN.matcher(new NftCommand(commands).list("chains"));
        while (line.find()) {
            if (line.group(1) != null) {
                table = line.group(1);
            } else if (table.startsWith("inet ") || table.startsWith(v6 ? "ip6 " : "ip ")) {
                boolean drops = line.group().contains("policy drop");
                chains.add(
                        drops ? 0 : chains.size(),
                        new NftPacketTracer.Drop(
                                table, line.group(2), drops ? "its policy or a rule" : "a rule"));
            }
        }
        chains.removeIf(NftPacketTracer.Drop::isManaged);
        return chains;
    }

    private void install() throws IOException {
        var sets = new StringBuilder();
        var entering = new StringBuilder();
        var leaving = new StringBuilder();
        for (int family : List.of(4, 6)) {
            for (var set : List.of("pending", "passed")) {
                sets.append(
                        ("set %s%d { type ipv%2$d_addr . inet_proto . inet_service;"
                                        + " flags dynamic; timeout %s; size 1024; }\n")
                                .formatted(set, family, set.equals("pending") ? "10m" : "24h"));
            }
            var key =
                    "{ %s daddr . meta l4proto . th dport }".formatted(family == 6 ? "ip6" : "ip");
            entering.append("update @pending%d %s\n".formatted(family, key));
            leaving.append("update @passed%d %s\n".formatted(family, key));
            leaving.append("delete @pending%d %s\n".formatted(family, key));
        }
        var published =
                ("ct state new ct status dnat oifname \"%s\" iifname != { \"%1$s\", %s }"
                                + " meta iif != 0 meta l4proto { tcp, udp, sctp }")
                        .formatted(bridge, String.join(", ", HostNetworkSettings.TUNNEL_DEVICES));
        commands.run(
                """
                table %1$s {
                quota first { over 1 bytes }
                %2$s
                chain entering {
                %3$s quota name "first"
                }
                chain leaving {
                %4$s}
                chain before { type filter hook forward priority -400; %5$s goto entering; }
                chain after { type filter hook postrouting priority 400; %5$s goto leaving; }
                }
                """
                        .formatted(TABLE, sets, entering, leaving, published),
                "nft",
                "-f",
                "-");
    }
}
