// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The public addresses of a node, parsed from a comma-separated list of IP addresses and host
 * names. A trailing comma is allowed.
 *
 * @param hosts the host names, which have not been resolved yet
 * @param port the port shared by all entries, as in {@code 203.0.113.7:4501} or {@code
 *     [2001:db8::7]:4501}; 0 for the standard IKE port
 */
record PublicAddresses(List<IpAddress> addresses, List<ValueWithLocation<String>> hosts, int port) {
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

  /** One entry of the list, split into host and port. The port is 0 if none is given. */
  private record HostAndPort(ValueWithLocation<String> host, int port) {
    static HostAndPort of(ValueWithLocation<String> text) throws ManifestException {
      var parts = WITH_PORT.matcher(text.value());
      if (!parts.matches()) {
        return new HostAndPort(text, 0);
      }
      int port = Integer.parseInt(parts.group(3));
      if (port < 1 || port > PORT_MAX) {
        throw new ManifestException(
            text,
            "'%s' has an invalid port".formatted(text.value()),
            "use a port from 1 to " + PORT_MAX);
      }
      var host = Objects.requireNonNullElse(parts.group(1), parts.group(2));
      return new HostAndPort(new ValueWithLocation<>(host, text.location()), port);
    }
  }

  /**
   * Parses lists of public addresses. Tunnels to a node are initiated on a single port: the
   * standard port if any entry has no port, and otherwise the port of the first entry.
   *
   * @param onIgnored receives an error for each entry that is ignored because it has a different
   *     port
   */
  static PublicAddresses of(
      List<ValueWithLocation<String>> texts, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var all = split(texts);
    int port =
        all.isEmpty() || all.stream().anyMatch(entry -> entry.port() == 0)
            ? 0
            : all.getFirst().port();
    var addresses = new ArrayList<IpAddress>();
    var hosts = new ArrayList<ValueWithLocation<String>>();
    for (var entry : all) {
      var name = entry.host().value().toLowerCase(Locale.ROOT);
      if (entry.port() != port && !(port == 0 && entry.port() == Connection.IKE_PORT)) {
        onIgnored.accept(portMismatch(entry));
      } else if (name.length() <= NAME_LENGTH_MAX && HOST.matcher(name).matches()) {
        hosts.add(new ValueWithLocation<>(name, entry.host().location()));
      } else {
        addresses.add(address(entry.host()));
      }
    }
    return new PublicAddresses(addresses, hosts, port);
  }

  boolean isEmpty() {
    return addresses.isEmpty() && hosts.isEmpty();
  }

  private static List<HostAndPort> split(List<ValueWithLocation<String>> texts)
      throws ManifestException {
    var all = new ArrayList<HostAndPort>();
    for (var text : texts) {
      for (var part : text.value().split(",", -1)) {
        if (!part.isBlank()) {
          all.add(HostAndPort.of(new ValueWithLocation<>(part.strip(), text.location())));
        }
      }
    }
    return all;
  }

  private static ManifestError portMismatch(HostAndPort entry) {
    return entry
        .host()
        .location()
        .error(
            ("'%s' is ignored because its port %d differs from the port"
                    + " of another address of the node")
                .formatted(entry.host().value(), entry.port()),
            "use the same port for all addresses, or no port");
  }

  private static IpAddress address(ValueWithLocation<String> text) throws ManifestException {
    var address = ManifestValueParser.address(text);
    if (!address.isRoutable()) {
      throw new ManifestException(
          text,
          "'%s' is not reachable from other hosts".formatted(text.value()),
          "use an address at which other nodes can reach this node");
    }
    return address;
  }
}
