// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Uplink;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Parses the key of an {@link IpResource} back into the resource. */
final class IpResourceKeyParser {
    private IpResourceKeyParser() {}

    static IpResource parse(String key) {
        var fields = key.split(" ", -1);
        var resource =
                switch (fields[0]) {
                    case "device" -> new IpResource.Device(fields[1]);
                    case "address" -> new IpResource.Address(IpAddress.parse(fields[1]), fields[3]);
                    case "rule" -> rule(fields);
                    case "precedence" -> new IpResource.BypassRule(Cidr.parse(fields[1]));
                    case "near" ->
                            new IpResource.UnderlayRule(
                                    Cidr.parse(fields[1]), fields[3], Integer.parseInt(fields[5]));
                    case "bridge" -> new IpResource.PodBridge(fields[1], cidrs(fields[3]));
                    case "probe" -> new IpResource.ProbePod(fields[2], cidrs(fields[4]));
                    case "probes" -> probes(fields);
                    case "answers" ->
                            new IpResource.ProbeReplyRule(
                                    IpAddress.parse(fields[2]),
                                    fields[4],
                                    Integer.parseInt(fields[6]),
                                    Integer.parseInt(fields[8]));
                    case "path" ->
                            new IpResource.PathRoute(
                                    Cidr.parse(fields[1]),
                                    fields[3],
                                    IpAddress.parse(fields[5]),
                                    fields.length > 6 ? Integer.parseInt(fields[7]) : 0);
                    case "overlay-device" -> new IpResource.OverlayDevice();
                    case "overlay" ->
                            new IpResource.OverlayRoute(
                                    Cidr.parse(fields[1]),
                                    IpAddress.parse(fields[5]),
                                    IpAddress.parse(fields[7]),
                                    fields.length > 8 ? IpAddress.parse(fields[9]) : null);
                    case "inbound" ->
                            new IpResource.InboundOverlayRoute(
                                    Cidr.parse(fields[1]),
                                    IpAddress.parse(fields[3]),
                                    IpAddress.parse(fields[5]));
                    case "inbound-rule" ->
                            new IpResource.InboundOverlayRule(
                                    fields[1].equals("v6"), Integer.parseInt(fields[3]));
                    case "probed" ->
                            new IpResource.ProbeRoute(
                                    IpAddress.parse(fields[1]),
                                    fields[3],
                                    IpAddress.parse(fields[5]));
                    case "edge" ->
                            new IpResource.EdgeRoute(
                                    Cidr.parse(fields[1]),
                                    fields.length == 3
                                            ? null
                                            : new IpResource.NextHop(
                                                    IpAddress.parse(fields[3]),
                                                    fields[5],
                                                    IpAddress.parse(fields[7])));
                    case "uplink" ->
                            new IpResource.UplinkRoute(
                                    Cidr.parse(fields[1]),
                                    Integer.parseInt(fields[3]),
                                    uplink(fields));
                    case "source" ->
                            new IpResource.SourceRule(
                                    IpAddress.parse(fields[1]),
                                    Integer.parseInt(fields[3]),
                                    Integer.parseInt(fields[5]));
                    case "specific" ->
                            new IpResource.NonDefaultRoutesRule(
                                    fields[1].equals("v6"), Integer.parseInt(fields[3]));
                    case "unreachable" -> new IpResource.UnreachableRoute(Cidr.parse(fields[1]));
                    case "route" -> new IpResource.DeviceRoute(Cidr.parse(fields[1]), fields[3]);
                    case "forwarding" -> new IpResource.DeviceForwarding(fields[2]);
                    case "sysctl" -> sysctl(key.substring("sysctl ".length()));
                    default ->
                            throw new IllegalArgumentException("invalid IP resource key: " + key);
                };
        if (!resource.key().equals(key)) {
            throw new IllegalArgumentException("invalid IP resource key: " + key);
        }
        return resource;
    }

    private static IpResource rule(String[] fields) {
        if (fields[1].equals("to")) {
            return new IpResource.RuleToMain(Cidr.parse(fields[2]), Integer.parseInt(fields[6]));
        }
        int last = fields.length - 1;
        return new IpResource.RuleToTable(
                fields[1].equals("v6"),
                Integer.parseInt(fields[last - 2]),
                Integer.parseInt(fields[last]));
    }

    private static Uplink uplink(String[] fields) {
        int last = fields.length - 1;
        return new Uplink(
                fields[last - 2],
                IpAddress.parse(fields[last]),
                fields[4].equals("via") ? IpAddress.parse(fields[5]) : null);
    }

    private static IpResource probes(String[] fields) {
        var from = IpAddress.parse(fields[2]);
        return fields[3].equals("lookup")
                ? new IpResource.ProbeRule(
                        from, Integer.parseInt(fields[4]), Integer.parseInt(fields[6]))
                : new IpResource.ProbeRejectRule(from, Integer.parseInt(fields[5]));
    }

    static SortedSet<Cidr> cidrs(String joined) {
        return Stream.of(joined.split(",", -1))
                .map(Cidr::parse)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static IpResource sysctl(String setting) {
        int equals = setting.indexOf('=');
        return new IpResource.Sysctl(setting.substring(0, equals), setting.substring(equals + 1));
    }
}
