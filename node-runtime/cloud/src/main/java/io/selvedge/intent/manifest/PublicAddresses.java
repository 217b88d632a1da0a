// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.Located;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * By what others reach a node from outside, as people write it: addresses and host names, separated
 * by commas, with or without one at the end.
 *
 * @param hosts names that somebody has yet to resolve
 * @param port of them all, as {@code 203.0.113.7:4501} or {@code [2001:db8::7]:4501}; 0 for IKE's
 *     own
 */
record PublicAddresses(List<IpAddress> addresses, List<Located<String>> hosts, int port) {
    private static final int NAME_LENGTH_MAX = 253;
    private static final Pattern HOST =
            Pattern.compile(
                    "([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\\.){0,126}[a-z]([-a-z0-9]{0,61}[a-z0-9])?");
    private static final Pattern WITH_PORT = Pattern.compile("(?:\\[([^]]+)]|([^:]+)):(\\d{1,9})");
    private static final int PORT_MAX = 65_535;

    PublicAddresses {
        addresses = List.copyOf(addresses);
        hosts = List.copyOf(hosts);
    }

    /** One of them, without its port; that is 0 where none is written. */
    private record Written(Located<String> host, int port) {
        static Written of(Located<String> text) throws ManifestFault {
            var parts = WITH_PORT.matcher(text.value());
            if (!parts.matches()) {
                return new Written(text, 0);
            }
            int port = Integer.parseInt(parts.group(3));
            if (port < 1 || port > PORT_MAX) {
                throw new ManifestFault(
                        text,
                        "'%s' has a port that there is not".formatted(text.value()),
                        "write one from 1 to " + PORT_MAX);
            }
            var host = Objects.requireNonNullElse(parts.group(1), parts.group(2));
            return new Written(new Located<>(host, text.place()), port);
        }
    }

    /**
     * Reads them. A tunnel is begun at one port: the usual one if any of them has none, else that
     * of the first.
     *
     * @param leftOut told of each that has another: the others count
     */
    static PublicAddresses of(List<Located<String>> texts, Consumer<ManifestError> leftOut)
            throws ManifestFault {
        var all = split(texts);
        int port =
                all.isEmpty() || all.stream().anyMatch(one -> one.port() == 0)
                        ? 0
                        : all.getFirst().port();
        var addresses = new ArrayList<IpAddress>();
        var hosts = new ArrayList<Located<String>>();
        for (var one : all) {
            var name = one.host().value().toLowerCase(Locale.ROOT);
            if (one.port() != port && !(port == 0 && one.port() == Connection.IKE_PORT)) {
                leftOut.accept(otherPort(one));
            } else if (name.length() <= NAME_LENGTH_MAX && HOST.matcher(name).matches()) {
                hosts.add(new Located<>(name, one.host().place()));
            } else {
                addresses.add(address(one.host()));
            }
        }
        return new PublicAddresses(addresses, hosts, port);
    }

    boolean isEmpty() {
        return addresses.isEmpty() && hosts.isEmpty();
    }

    /** As they are read. */
    List<String> texts() {
        return Stream.concat(
                        addresses.stream()
                                .map(each ->
                                        port != 0 && each.isV6()
                                                ? "[" + each + "]"
                                                : each.toString()),
                        hosts.stream().map(Located::value))
                .map(each -> port == 0 ? each : each + ":" + port)
                .toList();
    }

    private static List<Written> split(List<Located<String>> texts) throws ManifestFault {
        var all = new ArrayList<Written>();
        for (var text : texts) {
            for (var part : text.value().split(",", -1)) {
                if (!part.isBlank()) {
                    all.add(Written.of(new Located<>(part.strip(), text.place())));
                }
            }
        }
        return all;
    }

    private static ManifestError otherPort(Written one) {
        return one.host()
                .place()
                .error(
                        "'%s' has the port %d, unlike another address of the node, and is left out"
                                .formatted(one.host().value(), one.port()),
                        "give all of them the same port, or none");
    }

    private static IpAddress address(Located<String> text) throws ManifestFault {
        var address = Literals.address(text);
        if (!address.isOfUseToOthers()) {
            throw new ManifestFault(
                    text,
                    "'%s' cannot be reached from elsewhere".formatted(text.value()),
                    "write an address by which other nodes reach this one");
        }
        return address;
    }
}
