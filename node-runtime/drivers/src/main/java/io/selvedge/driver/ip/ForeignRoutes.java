// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static io.selvedge.driver.ip.IpListing.cidr;
import static io.selvedge.driver.ip.IpListing.number;
import static io.selvedge.driver.ip.IpListing.text;

import io.selvedge.model.Cidr;
import io.selvedge.plan.IpResource.PodBridge;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Others' rules and routes that are for a part of the pods, on a node whose pods are ours. */
final class ForeignRoutes {
    private ForeignRoutes() {}

    /**
     * One of them in words, from the rules and the main table of one family; null when there is
     * none.
     */
    static @Nullable String first(
            PodBridge pods,
            List<Map<String, Object>> rules,
            List<Map<String, Object>> routes,
            boolean v6) {
        var clusters =
                routes.stream()
                        .filter(route -> isOurs(route) && text(route, "type").equals("unreachable"))
                        .map(route -> cidr(text(route, "dst"), null, v6))
                        .toList();
        var own = List.copyOf(pods.podCidrs());
        // The node has these on its own device, too, and IPv6 has a route for each address.
        var gateways = own.stream().map(each -> each.gateway().asCidr()).toList();
        var ip = v6 ? "ip -6" : "ip";
        var jumps = new GotoRules(rules, v6);
        var byRule =
                rules.stream()
                        .filter(rule -> !isOurs(rule) && jumps.isMet(rule))
                        .filter(rule ->
                                isPart(rule, "dst", clusters, v6) || isPart(rule, "src", own, v6))
                        .map(rule ->
                                "somebody else's rule goes before ours for some pods: '%s rule show priority %d' shows it"
                                        .formatted(ip, number(rule, "priority")));
        var byRoute =
                routes.stream()
                        .filter(route ->
                                !isOurs(route)
                                        && !text(route, "dev").equals(pods.name())
                                        && isPart(route, "dst", own, v6))
                        .filter(route -> !gateways.contains(cidr(text(route, "dst"), null, v6)))
                        .map(route ->
                                "somebody else's route takes packets for this node's pods away: '%s route del %s' removes it"
                                        .formatted(ip, text(route, "dst")));
        return Stream.concat(byRule, byRoute).findFirst().orElse(null);
    }

    private static boolean isOurs(Map<String, Object> entry) {
        return text(entry, "protocol").equals(Integer.toString(IpBatch.PROTOCOL));
    }

    /** What is for all of them stops probes, too, and is found by these. */
    private static boolean isPart(
            Map<String, Object> entry, String end, List<Cidr> wholes, boolean v6) {
        var said = text(entry, end);
        if (said.isEmpty() || said.equals("all")) {
            return false;
        }
        var part = cidr(said, entry.get(end + "len"), v6);
        return wholes.stream().anyMatch(whole -> whole.contains(part) && !whole.equals(part));
    }
}
