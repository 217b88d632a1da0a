// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.FilterResource.Skeleton;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Rate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Function;

/**
 * Generates the nftables chains that rate-limit senders that exceed the rate of any well-behaved node; part of {@link NftRules}.
 * <p>An update of a full set aborts the rule. A sender that does not fit into a set is therefore not limited, or is dropped without being recorded.
 */
final class FloodRules {
    /** The name of the sets in which the kernel counts dropped packets per sender for an hour. */
    static final String EXCEEDED = "flooders";

    private FloodRules() {}

    /**
     * Returns the rules of each rate-limiting chain, keyed by chain name.
     */
    static SequencedMap<String, List<String>> chains(Skeleton skeleton) {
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
        NftRules.families("udp dport %d %s".formatted(skeleton.controlPort(), gossip), floods);
        NftRules.families("udp dport %d %s".formatted(skeleton.gatewayPort(), reports), floods);
        chains.put("floods", floods);
        if (skeleton.isHub()) {
            chains.put("others", others(skeleton));
            chains.put("ike_answers", ike(IkeLimit::ofAnswers));
            chains.put(IkeLimit.CHAIN, IkeLimit.WAITING);
            chains.put("ike_requests", ike(IkeLimit::ofRequests));
            // Run after the host's firewall, which may depend on the packet mark that this chain
            // overwrites.
            chains.put(
                    "ike",
                    List.of(
                            "type filter hook input priority filter + 200; policy accept;",
                            IkeLimit.ike("dport") + " goto ike_requests"));
        }
        return chains;
    }

    private static List<String> others(Skeleton skeleton) {
        var lines = new ArrayList<String>();
        lines.add(
                "udp dport { %d, %d } return"
                        .formatted(skeleton.controlPort(), skeleton.gatewayPort()));
        lines.add("ct direction reply return");
        for (var node : skeleton.unpaced()) {
            lines.add("ip%s saddr %s return".formatted(node.isV6() ? "6" : "", node));
        }
        NftRules.families(rule("others", FloodLimits.NFT_OTHER), lines);
        return lines;
    }

    private static List<String> ike(Function<IkeLimit, String> rule) {
        var lines = new ArrayList<String>();
        for (var limit : IkeLimit.values()) {
            NftRules.families(rule.apply(limit), lines);
        }
        return lines;
    }

    private static String rule(String set, Rate rate) {
        return "IP saddr @fabricN IP daddr @fabricN update @%sN { IP saddr limit rate over %d/second burst %d packets } goto flood"
                .formatted(set, rate.tokens(), rate.burst());
    }
}
