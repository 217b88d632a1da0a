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

/**
 * Parses the key of an {@link IpResource} back into the resource.
 */
final class IpKeys {
    private IpKeys() {}

    static IpResource parse(String key) {
        var word = key.split(" ", -1);
        var resource =
                switch (word[0]) {
                    case "device" -> new IpResource.Device(word[1]);
                    case "address" -> new IpResource.Address(IpAddress.parse(word[1]), word[3]);
                    case "rule" -> rule(word);
                    case "precedence" -> new IpResource.Precedence(Cidr.parse(word[1]));
                    case "near" ->
                            new IpResource.NearRule(
                                    Cidr.parse(word[1]), word[3], Integer.parseInt(word[5]));
                    case "bridge" -> new IpResource.PodBridge(word[1], cidrs(word[3]));
                    case "probe" -> new IpResource.ProbePod(word[2], cidrs(word[4]));
                    case "probes" -> probes(word);
                    case "answers" ->
                            new IpResource.AnswerRule(
                                    IpAddress.parse(word[2]),
                                    word[4],
                                    Integer.parseInt(word[6]),
                                    Integer.parseInt(word[8]));
                    case "path" ->
                            new IpResource.PathRoute(
                                    Cidr.parse(word[1]),
                                    word[3],
                                    IpAddress.parse(word[5]),
                                    word.length > 6 ? Integer.parseInt(word[7]) : 0);
                    case "probed" ->
                            new IpResource.ProbeRoute(
                                    IpAddress.parse(word[1]), word[3], IpAddress.parse(word[5]));
                    case "edge" ->
                            new IpResource.EdgeRoute(
                                    Cidr.parse(word[1]),
                                    word.length == 3
                                            ? null
                                            : new IpResource.Hop(
                                                    IpAddress.parse(word[3]),
                                                    word[5],
                                                    IpAddress.parse(word[7])));
                    case "uplink" ->
                            new IpResource.UplinkRoute(
                                    Cidr.parse(word[1]), Integer.parseInt(word[3]), uplink(word));
                    case "source" ->
                            new IpResource.SourceRule(
                                    IpAddress.parse(word[1]),
                                    Integer.parseInt(word[3]),
                                    Integer.parseInt(word[5]));
                    case "specific" ->
                            new IpResource.SpecificRule(
                                    word[1].equals("v6"), Integer.parseInt(word[3]));
                    case "unreachable" -> new IpResource.Unreachable(Cidr.parse(word[1]));
                    case "route" -> new IpResource.DeviceRoute(Cidr.parse(word[1]), word[3]);
                    case "forwarding" -> new IpResource.Forwarder(word[2]);
                    case "sysctl" -> sysctl(key.substring("sysctl ".length()));
                    default -> throw new IllegalArgumentException("invalid IP resource key: " + key);
                };
        if (!resource.key().equals(key)) {
            throw new IllegalArgumentException("invalid IP resource key: " + key);
        }
        return resource;
    }

    private static IpResource rule(String[] word) {
        if (word[1].equals("to")) {
            return new IpResource.RuleToMain(Cidr.parse(word[2]), Integer.parseInt(word[6]));
        }
        int last = word.length - 1;
        return new IpResource.RuleToTable(
                word[1].equals("v6"),
                Integer.parseInt(word[last - 2]),
                Integer.parseInt(word[last]));
    }

    private static Uplink uplink(String[] word) {
        int last = word.length - 1;
        return new Uplink(
                word[last - 2],
                IpAddress.parse(word[last]),
                word[4].equals("via") ? IpAddress.parse(word[5]) : null);
    }

    private static IpResource probes(String[] word) {
        var from = IpAddress.parse(word[2]);
        return word[3].equals("lookup")
                ? new IpResource.ProbeRule(
                        from, Integer.parseInt(word[4]), Integer.parseInt(word[6]))
                : new IpResource.ProbeStop(from, Integer.parseInt(word[5]));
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
