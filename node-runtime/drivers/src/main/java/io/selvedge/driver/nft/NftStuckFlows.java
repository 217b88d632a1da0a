// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Records the connections to selected prefixes whose first packets, in either direction, enter the
 * host's forward chains but do not leave them. Not thread-safe.
 */
public final class NftStuckFlows {

    public static final String TABLE = "inet selvedge-stuck";

    private static final Pattern ELEMENT = Pattern.compile("([0-9a-f.:]+) \\. ([0-9a-f.:]+) ");

    private final CommandRunner commands;
    private Set<Cidr> installed = Set.of();

    public NftStuckFlows(CommandRunner commands) {
        this.commands = commands;
    }

    /**
     * Returns the flows whose last packet was dropped within the past minute. Installs the table if
     * it is missing or the prefixes have changed.
     */
    public List<Flow> read(Set<Cidr> prefixes) throws IOException {
        var listing = commands.attempt(Map.of(), "", List.of("nft", "list table " + TABLE));
        if (listing.exit() != 0 || !prefixes.equals(installed)) {
            install(prefixes);
            return List.of();
        }
        return ELEMENT.matcher(listing.stdout())
                .results()
                .map(each ->
                        new Flow(IpAddress.parse(each.group(1)), IpAddress.parse(each.group(2))))
                .toList();
    }

    private void install(Set<Cidr> prefixes) throws IOException {
        var script = new StringBuilder("add table %1$s\ndelete table %1$s\n".formatted(TABLE));
        for (int family : List.of(4, 6)) {
            var elements =
                    prefixes.stream()
                            .filter(each -> each.isV6() == (family == 6))
                            .map(Cidr::toString)
                            .collect(Collectors.joining(", "));
            if (!elements.isEmpty()) {
                script.append(
                        """
                        table %1$s {
                        set to%2$d { %5$s; flags interval; auto-merge; elements = { %4$s }; }
                        set stuck%2$d { type ipv%2$d_addr . ipv%2$d_addr; flags dynamic; timeout 1m; size 256; }
                        chain before%2$d { type filter hook forward priority -400
                        ct status & assured == 0 ct original %3$s daddr @to%2$d update @stuck%2$d { %3$s saddr . %3$s daddr }
                        }
                        chain after%2$d { type filter hook postrouting priority -400
                        ct original %3$s daddr @to%2$d delete @stuck%2$d { %3$s saddr . %3$s daddr }
                        }
                        }
                        """
                                .formatted(
                                        TABLE,
                                        family,
                                        family == 6 ? "ip6" : "ip",
                                        elements,
                                        NftScript.addressKey(family == 6)));
            }
        }
        commands.run(script.toString(), "nft", "-f", "-");
        installed = Set.copyOf(prefixes);
    }
}
