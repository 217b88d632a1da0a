// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.PodDnsPath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Manages the nftables table that delivers DNS queries to the node's DNS server. Not thread-safe.
 *
 * <p>Only the first matching NAT rule applies to a connection. Translating the server's address to
 * itself therefore hides the queries from later rules, such as those of a pod with hostPort 53.
 * Unlike {@code notrack}, this lets an earlier rule redirect the queries, and lets stateful host
 * firewalls accept the responses.
 */
public final class DnsNatTable {
    public static final String NAME = "selvedge-dns-nat";
    public static final String TABLE = "inet " + NAME;

    /**
     * The priority of the DNAT chains. The kernel allows only one earlier priority for NAT chains,
     * which {@link DnsFallbackTable} uses.
     */
    static final int PRIORITY = -198;

    private static final String DELETE = "add table %1$s\ndelete table %1$s\n".formatted(TABLE);
    private static final String QUERY = " meta l4proto { tcp, udp } th dport 53 ";

    private final CommandRunner commands;
    private @Nullable PodDnsPath applied;
    private String listing = "";

    public DnsNatTable(CommandRunner commands) {
        this.commands = commands;
    }

    /**
     * Replaces the table in one transaction, unless it already implements the path. Deletes the
     * table if the path has no servers.
     *
     * @param verify whether another program may have changed the table since the last call
     */
    public void apply(PodDnsPath path, boolean verify) throws IOException {
        if (path.equals(applied) && (!verify || listing.equals(list()))) {
            return;
        }
        applied = null;
        commands.run(path.servers().isEmpty() ? DELETE : DELETE + script(path), "nft", "-f", "-");
        listing = list();
        // Another program may have deleted the table before it was listed.
        applied = listing.isEmpty() == path.servers().isEmpty() ? path : null;
    }

    private String list() throws IOException {
        return commands.attempt(Map.of(), "", List.of("nft", "list table " + TABLE)).stdout();
    }

    private static String script(PodDnsPath path) {
        var pods = new ArrayList<String>();
        var host = new ArrayList<String>();
        var hostSources = new ArrayList<String>();
        for (var server : path.servers()) {
            pods.add(dnat(server, server));
            host.add(dnat(server, server));
            // The host may select a source address that the server does not accept.
            hostSources.add(
                    "oif lo %1$s daddr %2$s%3$ssnat %1$s to %2$s"
                            .formatted(family(server), server, QUERY));
        }
        for (var address : path.clusterIps()) {
            var rule = dnat(address, path.serverFor(address));
            var cidrs =
                    Cidr.merged(path.podsFor(address)).stream()
                            .map(Cidr::toString)
                            .collect(Collectors.joining(", "));
            pods.add("%s saddr { %s } %s".formatted(family(address), cidrs, rule));
            host.add(rule);
        }
        host.add(
                "ip saddr %s %s"
                        .formatted(
                                PodDnsPath.STUB_CLIENT,
                                dnat(PodDnsPath.STUB_RESOLVER, PodDnsPath.STUB_RESOLVER)));
        return "table %s {\n%s%s%s}\n"
                .formatted(
                        TABLE,
                        chain("prerouting", PRIORITY, pods),
                        chain("output", PRIORITY, host),
                        chain("postrouting", 85, hostSources));
    }

    private static String dnat(IpAddress from, IpAddress to) {
        return "%1$s daddr %2$s%3$sdnat %1$s to %4$s".formatted(family(from), from, QUERY, to);
    }

    private static String family(IpAddress address) {
        return address.isV6() ? "ip6" : "ip";
    }

    private static String chain(String hook, int priority, List<String> rules) {
        return "chain %1$s {\ntype nat hook %1$s priority %2$d; policy accept;\n%3$s\n}\n"
                .formatted(hook, priority, String.join("\n", rules));
    }
}
