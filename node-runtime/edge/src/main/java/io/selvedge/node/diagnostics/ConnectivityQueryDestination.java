// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.CrossClusterAddressResolver;
import io.selvedge.model.EnumNames;
import io.selvedge.model.TransportProtocol;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The server in a connectivity query, with an optional port: {@code SERVER}, {@code SERVER:PORT} or
 * {@code SERVER:PORT/PROTOCOL}. An IPv6 address with a port is written in brackets.
 *
 * @param port a number or the name of a container port; empty if no port was given
 * @param protocol null if no protocol was given
 */
public record ConnectivityQueryDestination(
    String server, String port, @Nullable TransportProtocol protocol) {
  private static final String PORT_NAME = "(?=.*[a-z])[a-z0-9][-a-z0-9]{0,14}";

  /**
   * Parses a target.
   *
   * @throws IllegalArgumentException if the port or the protocol is invalid
   */
  public static ConnectivityQueryDestination parse(String text) {
    int colon = text.lastIndexOf(':');
    return colon < 0
            || ConnectivityExplainer.address(text) != null
            || CrossClusterAddressResolver.isQualified(text)
        ? new ConnectivityQueryDestination(text, "", null)
        : new ConnectivityQueryDestination(text.substring(0, colon), "", null)
            .withPort(text.substring(colon + 1));
  }

  /**
   * Returns this target with a port such as {@code 80}, {@code 53/udp} or {@code http}.
   *
   * @throws IllegalArgumentException if the port is invalid, or if this target already has a port
   */
  public ConnectivityQueryDestination withPort(String text) {
    if (!port.isEmpty()) {
      throw new IllegalArgumentException(
          "the port is given twice: use either SERVER:PORT or --port");
    }
    var parts = text.split("/", 2);
    if (!parts[0].matches(PORT_NAME)
        && !(parts[0].matches("[1-9]\\d{0,4}") && Integer.parseInt(parts[0]) <= 65_535)) {
      throw new IllegalArgumentException(
          "invalid port '%s': use a number from 1 to 65535, or the name of a container port"
              .formatted(parts[0]));
    }
    return new ConnectivityQueryDestination(
        server.replaceAll("^\\[|]$", ""), parts[0], parts.length == 1 ? null : protocol(parts[1]));
  }

  private static TransportProtocol protocol(String text) {
    try {
      return TransportProtocol.valueOf(text.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException unknown) {
      throw new IllegalArgumentException(
          "invalid protocol '%s': use tcp, udp or sctp".formatted(text), unknown);
    }
  }

  boolean hasNamedPort() {
    return port.matches(PORT_NAME);
  }

  /** Returns the text that {@link #parse} accepts. */
  @Override
  public String toString() {
    return port.isEmpty()
        ? server
        : (server.contains(":") ? "[" + server + "]" : server)
            + ":"
            + port
            + (protocol == null ? "" : "/" + EnumNames.lower(protocol));
  }
}
