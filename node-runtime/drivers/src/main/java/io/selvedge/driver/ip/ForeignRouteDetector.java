// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.plan.KernelIpResource.PodBridge;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects routing rules and routes of other programs that divert the traffic of some pods, on a
 * node where Selvedge is the CNI plugin.
 */
final class ForeignRouteDetector {
  private ForeignRouteDetector() {}

  /**
   * Describes the first conflicting rule or route of one address family, or returns null if there
   * is none.
   *
   * @param routes the routes of the main table
   */
  static @Nullable Problem firstConflict(
      PodBridge pods,
      List<IpCommandJsonObject> rules,
      List<IpCommandJsonObject> routes,
      boolean v6) {
    var clusters =
        routes.stream()
            .filter(route -> isManaged(route) && route.is("type", "unreachable"))
            .map(route -> route.cidr("dst", v6))
            .toList();
    var podCidrs = List.copyOf(pods.podCidrs());
    // Routes to the pod gateway addresses are not conflicts. The node also assigns these
    // addresses to its own device, and the kernel adds a route for each IPv6 address.
    var gateways = podCidrs.stream().map(each -> each.gateway().asCidr()).toList();
    var ip = v6 ? "ip -6" : "ip";
    var jumps = new ForeignIpRuleBypassPlanner(rules, v6);
    var byRule =
        rules.stream()
            .filter(rule -> !isManaged(rule) && jumps.isReached(rule))
            .filter(rule ->
                matchesSubset(rule, "dst", clusters, v6)
                    || matchesSubset(rule, "src", podCidrs, v6))
            .map(rule ->
                Problem.error(
                    "the foreign routing rule %d diverts the traffic of some pods"
                        .formatted(rule.number("priority")),
                    "run: %s rule del priority %d %s"
                        .formatted(ip, rule.number("priority"), selector(rule, v6))));
    var byRoute =
        routes.stream()
            .filter(route ->
                !isManaged(route)
                    && !route.is("dev", pods.name())
                    && matchesSubset(route, "dst", podCidrs, v6))
            .filter(route -> !gateways.contains(route.cidr("dst", v6)))
            .map(route ->
                Problem.error(
                    "a foreign route diverts packets for this node's pods",
                    "run: %s route del %s".formatted(ip, route.text("dst"))));
    return Stream.concat(byRule, byRoute).findFirst().orElse(null);
  }

  /** Distinguishes a rule from others of the same priority. */
  private static String selector(IpCommandJsonObject rule, boolean v6) {
    return rule.text("dst").isEmpty()
        ? "from " + rule.cidr("src", v6)
        : "to " + rule.cidr("dst", v6);
  }

  private static boolean isManaged(IpCommandJsonObject entry) {
    return entry.is("protocol", Integer.toString(IpCommandBatch.PROTOCOL));
  }

  /**
   * Returns whether a routing rule or route matches only a part of one of the prefixes. An entry
   * that matches a whole prefix need not be reported here, because it also diverts the health
   * probes, whose failure reveals the problem.
   */
  private static boolean matchesSubset(
      IpCommandJsonObject entry, String side, List<Cidr> prefixes, boolean v6) {
    var value = entry.text(side);
    if (value.isEmpty() || value.equals("all")) {
      return false;
    }
    var part = entry.cidr(side, v6);
    return prefixes.stream().anyMatch(prefix -> prefix.contains(part) && !prefix.equals(part));
  }
}
