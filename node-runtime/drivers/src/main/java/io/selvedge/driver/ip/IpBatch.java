// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpResource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Translates a diff of IP resources into {@code ip -batch} lines, ordered so that dependencies are
 * created first. Routing rules are grouped by address family, because ip(8) takes the family only
 * from its command-line options.
 *
 * @param devices the lines that create devices, which run before all other lines
 * @param first the lines that run before the routing rules
 * @param last the lines that run after the routing rules
 * @param overlay the lines that need the overlay device
 * @param sysctls the sysctl assignments, as {@code name=value}
 */
record IpBatch(
        List<String> devices,
        List<String> first,
        List<String> rules4,
        List<String> rules6,
        List<String> last,
        List<String> overlay,
        List<String> sysctls) {
    /** The routing protocol number that marks kernel routes and rules as managed by Selvedge. */
    static final int PROTOCOL = 83;

    /** The interface alias that marks a device as managed by Selvedge. */
    static final String ALIAS = "selvedge";

    /**
     * The metric of unreachable routes. It is higher than any other metric, so every usable route
     * to the same prefix takes precedence.
     */
    static final long METRIC_UNREACHABLE = 4278198272L;

    /**
     * Builds the batch for a diff.
     *
     * @param bridges the global addresses of all existing bridges, managed or not, keyed by bridge
     *     name
     */
    static IpBatch of(HostResourceDiff<IpResource> diff, Map<String, List<String>> bridges) {
        var batch =
                new IpBatch(
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>());
        diff.add().stream()
                .map(planned -> planned.resource())
                .sorted(
                        Comparator.comparingInt(IpBatch::creationOrder)
                                .thenComparing(IpResource::key))
                .forEach(resource -> batch.add(resource, bridges));
        diff.remove().stream()
                .map(IpResourceKeyParser::parse)
                .sorted(
                        Comparator.comparingInt(IpBatch::creationOrder)
                                .reversed()
                                .thenComparing(IpResource::key))
                .forEach(resource -> {
                    if (resource instanceof IpResource.PodBridge(var name, _)
                            && handsOverToOtherCni(diff)) {
                        batch.first.add("link set dev " + name + " alias \"\"");
                    } else {
                        batch.remove(resource);
                    }
                });
        return batch;
    }

    /**
     * Returns whether the diff hands the pods over to another CNI plugin, in which case the
     * addresses of the pod bridge must stay.
     */
    private static boolean handsOverToOtherCni(HostResourceDiff<IpResource> diff) {
        return diff.add().stream()
                .anyMatch(each ->
                        each.resource() instanceof IpResource.RuleToTable rule
                                && rule.table() == HostNetworkSettings.EDGE_TABLE);
    }

    private static int creationOrder(IpResource resource) {
        return switch (resource) {
            case IpResource.UnreachableRoute _ -> 0;
            case IpResource.Device _, IpResource.OverlayDevice _ -> 1;
            case IpResource.Address _, IpResource.PodBridge _, IpResource.ProbePod _ -> 2;
            case IpResource.DeviceRoute _ -> 3;
            case IpResource.Rule _, IpResource.BypassRule _ -> 4;
            case IpResource.PathRoute _,
                    IpResource.ProbeRoute _,
                    IpResource.EdgeRoute _,
                    IpResource.OverlayRoute _,
                    IpResource.InboundOverlayRoute _,
                    IpResource.UplinkRoute _ ->
                    5;
            case IpResource.DeviceForwarding _, IpResource.Sysctl _ -> 6;
        };
    }

    private void add(IpResource resource, Map<String, List<String>> bridges) {
        switch (resource) {
            case IpResource.UnreachableRoute(var to) -> first.add("route add " + unreachable(to));
            case IpResource.Device(var name) -> {
                if (!bridges.containsKey(name)) {
                    devices.add("link add dev " + name + " type bridge");
                }
                first.add("link set dev " + name + " alias " + ALIAS + " up");
            }
            case IpResource.Address(var address, var device) -> {
                // A link-local address gets host scope, so that it answers requests but is never
                // chosen as a source address.
                var flags = address.isV6() ? " nodad" : address.isRoutable() ? "" : " scope host";
                first.add("address add " + address.asCidr() + " dev " + device + flags);
            }
            case IpResource.PodBridge(var name, var podCidrs) -> {
                if (!bridges.containsKey(name)) {
                    devices.add(
                            "link add dev %s address %s type bridge"
                                    .formatted(name, mac(podCidrs.first().gateway())));
                }
                var gateways =
                        podCidrs.stream()
                                .map(cidr -> "%s/%d".formatted(cidr.gateway(), cidr.length()))
                                .toList();
                // Leave the gateway addresses in place, because deleting an address also deletes
                // the route to its pods.
                bridges.getOrDefault(name, List.of()).stream()
                        .filter(address -> !gateways.contains(address))
                        .forEach(address ->
                                first.add("address del %s dev %s".formatted(address, name)));
                for (var address : gateways) {
                    var nodad = address.contains(":") ? " nodad" : "";
                    first.add("address replace %s dev %s%s".formatted(address, name, nodad));
                }
                first.add("link set dev " + name + " alias " + IpDriver.PODS_ALIAS + " up");
            }
            // These need more than one batch line; see ProbeNamespace and GotoRules.
            case IpResource.ProbePod _, IpResource.BypassRule _ -> {}
            case IpResource.DeviceRoute(var to, var device) ->
                    first.add("route add " + deviceRoute(to, device));
            case IpResource.Rule rule -> changeRule("add", rule);
            case IpResource.UplinkRoute route -> last.add("route replace " + uplinkRoute(route));
            case IpResource.EdgeRoute route -> last.add("route replace " + edgeRoute(route));
            case IpResource.PathRoute route -> first.add("route replace " + pathRoute(route));
            case IpResource.ProbeRoute route -> first.add("route replace " + probeRoute(route));
            case IpResource.OverlayRoute route ->
                    overlay.add("route replace " + overlayRoute(route));
            case IpResource.InboundOverlayRoute route ->
                    overlay.add("route replace " + inboundRoute(route));
            // IpDriver creates the device separately, to explain a failure.
            case IpResource.OverlayDevice _ -> {}
            case IpResource.DeviceForwarding(var device) ->
                    ForwardingSysctls.settings(device)
                            .forEach((name, value) -> sysctls.add(name + "=" + value));
            case IpResource.Sysctl(var name, var value) -> sysctls.add(name + "=" + value);
        }
    }

    private void remove(IpResource resource) {
        switch (resource) {
            case IpResource.UnreachableRoute(var to) -> last.add("route del " + unreachable(to));
            case IpResource.Device(var name) -> last.add("link del dev " + name);
            case IpResource.Address(var address, var device) ->
                    last.add("address del " + address.asCidr() + " dev " + device);
            // When a node loses its pod CIDR, its pods still exist, so flush the addresses but do
            // not delete the bridge.
            case IpResource.PodBridge(var name, _) ->
                    last.add("address flush dev " + name + " scope global");
            case IpResource.ProbePod _, IpResource.BypassRule _ -> {}
            case IpResource.DeviceRoute(var to, var device) ->
                    last.add("route del " + deviceRoute(to, device));
            case IpResource.Rule rule -> changeRule("del", rule);
            case IpResource.UplinkRoute route -> last.add("route del " + uplinkRoute(route));
            case IpResource.EdgeRoute route -> last.add("route del " + edgeRoute(route));
            case IpResource.PathRoute route -> last.add("route del " + pathRoute(route));
            case IpResource.ProbeRoute route -> last.add("route del " + probeRoute(route));
            case IpResource.OverlayRoute route -> last.add("route del " + overlaySelector(route));
            case IpResource.InboundOverlayRoute route ->
                    last.add(
                            "route del "
                                    + inTable(
                                            route.to(), HostNetworkSettings.INBOUND_OVERLAY_TABLE));
            case IpResource.OverlayDevice _ ->
                    last.add("link del dev " + HostNetworkSettings.OVERLAY_DEVICE);
            // A sysctl always has a value, so it can be overwritten but not removed.
            case IpResource.DeviceForwarding _, IpResource.Sysctl _ -> {}
        }
    }

    /**
     * Derives a stable, locally administered MAC address for the pod bridge from its gateway
     * address. Without a fixed address, the bridge uses the MAC address of one of its ports and
     * changes it when that pod exits, which the other pods notice only after a delay.
     */
    private static String mac(IpAddress gateway) {
        var bytes = gateway.bytes().toArray();
        return "02:53:"
                + HexFormat.ofDelimiter(":").formatHex(bytes, bytes.length - 4, bytes.length);
    }

    /** Appends the command that adds or deletes a policy routing rule. */
    private void changeRule(String verb, IpResource.Rule rule) {
        var selector =
                switch (rule) {
                    case IpResource.RuleToMain(var to, _) -> "to %s lookup main".formatted(to);
                    case IpResource.UnderlayRule near ->
                            "iif %s to %s lookup main".formatted(near.from(), near.to());
                    case IpResource.RuleToTable(_, var table, _) -> "lookup " + table;
                    case IpResource.ProbeRule each ->
                            probes(each.from(), each.tos()) + "lookup " + each.table();
                    case IpResource.ProbeReplyRule reply ->
                            "from %s oif %s lookup %d"
                                    .formatted(reply.from(), reply.device(), reply.table());
                    case IpResource.ProbeRejectRule(var from, _) ->
                            probes(from, IpResource.PROBE_TOS) + "unreachable";
                    case IpResource.SourceRule source ->
                            "from %s lookup %d".formatted(source.from(), source.table());
                    case IpResource.NonDefaultRoutesRule _ -> "lookup main suppress_prefixlength 0";
                    case IpResource.InboundOverlayRule _ ->
                            "iif %s lookup %d"
                                    .formatted(
                                            HostNetworkSettings.OVERLAY_DEVICE,
                                            HostNetworkSettings.INBOUND_OVERLAY_TABLE);
                };
        (isV6(rule) ? rules6 : rules4).add("rule " + verb + " " + rule(selector, rule.priority()));
    }

    private static boolean isV6(IpResource.Rule rule) {
        return switch (rule) {
            case IpResource.RuleToMain each -> each.to().isV6();
            case IpResource.UnderlayRule each -> each.to().isV6();
            case IpResource.RuleToTable each -> each.v6();
            case IpResource.ProbeRule each -> each.from().isV6();
            case IpResource.ProbeReplyRule each -> each.from().isV6();
            case IpResource.ProbeRejectRule each -> each.from().isV6();
            case IpResource.SourceRule each -> each.from().isV6();
            case IpResource.NonDefaultRoutesRule each -> each.v6();
            case IpResource.InboundOverlayRule each -> each.v6();
        };
    }

    private static String unreachable(Cidr to) {
        return "unreachable %s metric %d proto %d".formatted(to, METRIC_UNREACHABLE, PROTOCOL);
    }

    private static String deviceRoute(Cidr to, String device) {
        return "%s dev %s proto %d".formatted(to, device, PROTOCOL);
    }

    private static String pathRoute(IpResource.PathRoute route) {
        return "%s dev %s src %s proto %d table %d%s"
                .formatted(
                        route.to(),
                        route.device(),
                        route.source(),
                        PROTOCOL,
                        HostNetworkSettings.PATH_TABLE,
                        route.mtu() == 0 ? "" : " mtu " + route.mtu());
    }

    private static String overlaySelector(IpResource.OverlayRoute route) {
        return inTable(route.to(), HostNetworkSettings.PATH_TABLE)
                + (route.isForProbes() ? " tos 0x%x".formatted(IpResource.PROBE_TOS) : "");
    }

    private static String overlayRoute(IpResource.OverlayRoute route) {
        return overlaySelector(route)
                + encapsulation(route.outerSource(), route.outerDestination())
                + (route.source() == null ? "" : " src " + route.source());
    }

    private static String inboundRoute(IpResource.InboundOverlayRoute route) {
        return inTable(route.to(), HostNetworkSettings.INBOUND_OVERLAY_TABLE)
                + encapsulation(route.outerSource(), route.outerDestination());
    }

    private static String inTable(Cidr to, int table) {
        return "%s proto %d table %d".formatted(to, PROTOCOL, table);
    }

    /**
     * Returns the arguments that lead a route into the overlay. The MTU is locked, so a tunnel with
     * a smaller MTU fragments the outer packets. Only the first node of a path then has to report a
     * packet as too big, and no ICMP error has to cross into another cluster.
     */
    private static String encapsulation(IpAddress from, IpAddress to) {
        return " encap %s id 1 src %s dst %s dev %s mtu lock %d"
                .formatted(
                        to.isV6() ? "ip6" : "ip",
                        from,
                        to,
                        HostNetworkSettings.OVERLAY_DEVICE,
                        HostNetworkSettings.OVERLAY_MTU);
    }

    private static String edgeRoute(IpResource.EdgeRoute route) {
        var hop = route.hop();
        var target =
                hop == null
                        ? "unreachable " + route.to()
                        : route.to() + " " + hop.ipRouteArgs() + " onlink";
        return target + " proto " + PROTOCOL + " table " + HostNetworkSettings.EDGE_TABLE;
    }

    private static String uplinkRoute(IpResource.UplinkRoute route) {
        return "%s %s%s metric %d proto %d table %d"
                .formatted(
                        route.to(),
                        route.uplink().ipRouteArgs(),
                        route.uplink().router() == null ? "" : " onlink",
                        HostNetworkSettings.UPLINK_METRIC,
                        PROTOCOL,
                        route.table());
    }

    private static String probeRoute(IpResource.ProbeRoute route) {
        return "%s dev %s src %s proto %d table %d"
                .formatted(
                        route.to(),
                        route.device(),
                        route.source(),
                        PROTOCOL,
                        HostNetworkSettings.PROBE_TABLE);
    }

    private static String probes(IpAddress from, int tos) {
        return "from %s tos 0x%02x ".formatted(from, tos);
    }

    static String rule(String selector, int priority) {
        return "%s priority %d protocol %d".formatted(selector, priority, PROTOCOL);
    }
}
