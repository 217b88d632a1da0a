// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.Cidr;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Counts selected packets when they enter the host's netfilter hooks and when they leave them,
 * which shows whether a firewall drops the packets. Counting is much cheaper than a trace, and it
 * also detects drops by iptables-legacy. The counters are in a temporary table that {@link #close}
 * deletes.
 */
public final class NftCheckpoints implements AutoCloseable {

    /** The table for the check of traffic from pods to addresses outside the fabric. */
    public static final String EGRESS_TABLE = "inet selvedge-egress";

    /** The table for the check of gossip traffic. */
    public static final String GOSSIP_TABLE = "inet selvedge-gossip";

    private static final Pattern COUNTER =
            Pattern.compile("counter packets (\\d+) bytes \\d+ comment \"(\\w+ \\d+)\"");

    private final CommandRunner commands;
    private final String table;
    private final List<Selector> selectors;

    /**
     * A class of packets to count.
     *
     * @param protocol the name of the transport protocol, in nft(8) syntax
     * @param port the destination port, or 0 for any packet of the protocol
     * @param discard whether to drop the packets after the last hook, so that they are never sent
     */
    public record Selector(Cidr from, Cidr to, String protocol, int port, boolean discard) {

        private String match(String prefix) {
            return "%1$s%2$s saddr %3$s %1$s%2$s daddr %4$s meta l4proto %5$s"
                    .formatted(prefix, from.isV6() ? "ip6" : "ip", from, to, protocol);
        }

        private String unchanged() {
            return match("") + (port == 0 ? "" : " th dport " + port);
        }

        private String translated() {
            return "ct direction original ct status snat,dnat " + match("ct original ");
        }
    }

    /**
     * The number of packets of one selector at each checkpoint.
     *
     * @param entered the packets that arrived at this host or that this host created
     * @param forwarded the packets that the kernel routed to another device
     * @param unchanged the packets that passed the last hook with the selector's addresses
     * @param translated the packets that passed the last hook after NAT
     */
    public record Counts(long entered, long forwarded, long unchanged, long translated) {}

    private NftCheckpoints(CommandRunner commands, String table, List<Selector> selectors) {
        this.commands = commands;
        this.table = table;
        this.selectors = List.copyOf(selectors);
    }

    /**
     * Starts counting. Replaces the table if a killed process has left it on the host.
     *
     * @param requireNat the packets to drop after the last hook if NAT has not changed them
     */
    public static NftCheckpoints open(
            CommandRunner commands,
            String table,
            List<Selector> selectors,
            List<Selector> requireNat)
            throws IOException {
        var entered = new StringBuilder();
        var forwarded = new StringBuilder();
        var left = new StringBuilder();
        var discarded = new StringBuilder();
        requireNat.forEach(each -> discarded.append(each.unchanged() + " drop\n"));
        for (int i = 0; i < selectors.size(); i++) {
            var each = selectors.get(i);
            var rule = "%s counter comment \"%s " + i + "\"\n";
            entered.append(rule.formatted(each.unchanged(), "entered"));
            forwarded.append(rule.formatted(each.unchanged(), "forwarded"));
            left.append(rule.formatted(each.unchanged(), "unchanged"));
            left.append(rule.formatted(each.translated(), "translated"));
            if (each.discard()) {
                discarded.append(each.unchanged() + " drop\n" + each.translated() + " drop\n");
            }
        }
        // The last chains run after those of NftPacketTracer, so that a trace shows discarded
        // packets as sent.
        commands.run(
                """
                add table %1$s
                delete table %1$s
                table %1$s {
                chain first {
                %2$s}
                chain last {
                %4$s%5$s}
                chain prerouting { type filter hook prerouting priority -400; jump first; }
                chain output { type filter hook output priority -400; jump first; }
                chain forward { type filter hook forward priority -400
                %3$s}
                chain postrouting { type filter hook postrouting priority 410; jump last; }
                chain input { type filter hook input priority 410; jump last; }
                }
                """
                        .formatted(table, entered, forwarded, left, discarded),
                "nft",
                "-f",
                "-");
        return new NftCheckpoints(commands, table, selectors);
    }

    /** Returns the counts so far, by selector. */
    public Map<Selector, Counts> read() throws IOException {
        var packets = new HashMap<String, Long>();
        COUNTER.matcher(commands.run("", "nft", "list table " + table))
                .results()
                .forEach(each -> packets.put(each.group(2), Long.valueOf(each.group(1))));
        var counts = new LinkedHashMap<Selector, Counts>();
        for (int i = 0; i < selectors.size(); i++) {
            counts.put(
                    selectors.get(i),
                    new Counts(
                            packets.getOrDefault("entered " + i, 0L),
                            packets.getOrDefault("forwarded " + i, 0L),
                            packets.getOrDefault("unchanged " + i, 0L),
                            packets.getOrDefault("translated " + i, 0L)));
        }
        return counts;
    }

    @Override
    public void close() throws IOException {
        commands.attempt(Map.of(), "", List.of("nft", "delete table " + table));
    }
}
