// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The DNS settings that apply to all nodes of a fabric.
 *
 * @param forwards the upstream servers for each zone, in the syntax of {@link #parseServer}; the
 *     servers of {@link #ROOT_ZONE} replace the name servers of each host
 * @param kubeDnsNotRedirected whether the queries that pods send to the ClusterIP of the {@code
 *     kube-dns} Service reach that Service. The default must be false, because the digest of the
 *     desired state omits false values.
 */
public record FabricDnsSettings(
    SortedMap<String, List<String>> forwards, boolean kubeDnsNotRedirected) {
  public static final String ROOT_ZONE = ".";
  public static final int PORT = 53;

  /** The maximum length of a zone name, which bounds the size of the settings record. */
  public static final int MAX_ZONE_LENGTH = 100;

  private static final Pattern ZONE = Pattern.compile("[-_a-z0-9]{1,63}(\\.[-_a-z0-9]{1,63})*");
  private static final Pattern WITH_PORT = Pattern.compile("([^:]+|\\[.+]):([0-9]{1,5})");

  public static final FabricDnsSettings DEFAULT = new FabricDnsSettings(new TreeMap<>(), false);

  public FabricDnsSettings {
    var copy = new TreeMap<String, List<String>>();
    forwards.forEach((zone, servers) -> {
      if (!zone.equals(ROOT_ZONE) && !isZone(zone)) {
        throw new IllegalArgumentException("'%s' is not a DNS zone".formatted(zone));
      }
      servers.forEach(FabricDnsSettings::parseServer);
      copy.put(zone, List.copyOf(servers));
    });
    forwards = Collections.unmodifiableSortedMap(copy);
  }

  /** Returns the addresses of all upstream servers. */
  public List<IpAddress> serverAddresses() {
    return forwards.values().stream()
        .flatMap(List::stream)
        .map(server -> parseServer(server).address())
        .toList();
  }

  /** Returns whether the text is a lower-case domain name without a trailing dot. */
  public static boolean isZone(String text) {
    return text.length() <= MAX_ZONE_LENGTH && ZONE.matcher(text).matches();
  }

  /**
   * Parses a DNS server address such as {@code 10.0.0.1}, {@code 10.0.0.1:5353} or {@code
   * [fd00::1]:5353}. The default port is 53.
   *
   * @throws IllegalArgumentException if the text is not a valid address
   */
  public static Server parseServer(String text) {
    var withPort = WITH_PORT.matcher(text);
    return withPort.matches()
        ? new Server(IpAddress.parse(withPort.group(1)), Integer.parseInt(withPort.group(2)))
        : new Server(IpAddress.parse(text), PORT);
  }

  /** The address and port (0 to 65535) of an upstream DNS server. */
  public record Server(IpAddress address, int port) {
    public Server {
      if (port < 0 || port > 65_535) {
        throw new IllegalArgumentException("port out of range: " + port);
      }
    }
  }
}
