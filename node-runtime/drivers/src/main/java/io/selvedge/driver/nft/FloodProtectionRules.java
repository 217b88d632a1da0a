// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.ClusterAdmission;
import io.selvedge.plan.FilterResource.FixedRules;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucketRate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Function;

/**
 * Generates the nftables chains that rate-limit senders that exceed the rate of any well-behaved
 * node; part of {@link NftRules}.
 *
 * <p>Senders are tracked in nftables sets of limited size, and the kernel skips the rest of a rule
 * that tries to add to a full set. If a set that tracks rates is full, additional senders are
 * therefore not limited. If the set that records offenders is full, their packets are still dropped
 * but are not counted per sender.
 */
final class FloodProtectionRules {
    /** The name of the sets in which the kernel counts dropped packets per sender for an hour. */
    static final String EXCEEDED = "flooders";

    private FloodProtectionRules() {}

    /** Returns the rules of each rate-limiting chain, keyed by chain name. */
    static SequencedMap<String, List<String>> chains(FixedRules skeleton) {
        var chains = new LinkedHashMap<String, List<String>>();
        chains.put(
                "flood",
                List.of(
                        "update @%s4 { ip saddr counter }".formatted(EXCEEDED),
                        "update @%s6 { ip6 saddr counter }".formatted(EXCEEDED),
                        "counter name \"flood_dropped\" drop"));
        var floods = new ArrayList<String>();
        var gossip = rule("gossip", FloodLimits.NFT_GOSSIP);
        var reports = rule("reports", FloodLimits.NFT_REPORTS);
        NftRules.addForBothFamilies(
                "udp dport %d %s".formatted(skeleton.controlPort(), gossip), floods);
        NftRules.addForBothFamilies(
                "udp dport %d %s".formatted(skeleton.gatewayPort(), reports), floods);
        if (skeleton.overlay()) {
            floods.add(betweenControlAddresses(gossip));
        }
        chains.put("floods", floods);
        if (skeleton.limitsTcpRate()) {
            chains.put("others", otherTrafficRules(skeleton));
            chains.put("ike_answers", ikeRules(IkeRateLimit::responseRule));
            chains.put(IkeRateLimit.DELAY_CHAIN, IkeRateLimit.DELAY_RULES);
            chains.put("ike_requests", ikeRules(IkeRateLimit::requestRule));
            // Run after the host's firewall, which may depend on the packet mark that this chain
            // overwrites.
            chains.put(
                    "ike",
                    List.of(
                            "type filter hook input priority filter + 200; policy accept;",
                            IkeRateLimit.ikeMatch("dport") + " goto ike_requests"));
        }
        return chains;
    }

    private static List<String> otherTrafficRules(FixedRules skeleton) {
        var lines = new ArrayList<String>();
        lines.add(
                "udp dport { %d, %d } return"
                        .formatted(skeleton.controlPort(), skeleton.gatewayPort()));
        lines.add("ct direction reply return");
        for (var node : skeleton.rateLimitExempt()) {
            lines.add("ip%s saddr %s return".formatted(node.isV6() ? "6" : "", node));
        }
        NftRules.addForBothFamilies(rule("others", FloodLimits.NFT_OTHER), lines);
        if (skeleton.overlay()) {
            lines.add(betweenControlAddresses(rule("others", FloodLimits.NFT_OTHER)));
        }
        return lines;
    }

    /** Converts a rule for fabric addresses into a rule for the connectors of other clusters. */
    private static String betweenControlAddresses(String rule) {
        var both = new ArrayList<String>();
        NftRules.addForBothFamilies(
                rule.replace("@fabricN", ClusterAdmission.CONTROL_RANGE.toString()), both);
        return both.getFirst();
    }

    private static List<String> ikeRules(Function<IkeRateLimit, String> rule) {
        var lines = new ArrayList<String>();
        for (var limit : IkeRateLimit.values()) {
            NftRules.addForBothFamilies(rule.apply(limit), lines);
        }
        return lines;
    }

    private static String rule(String set, TokenBucketRate rate) {
        return "IP saddr @fabricN IP daddr @fabricN update @%sN { IP saddr limit rate over %d/second burst %d packets } goto flood"
                .formatted(set, rate.tokens(), rate.burst());
    }
}
