// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.ResolverSettings;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.ratelimit.FloodLimits;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The settings of a node's DNS server, which are documented in {@code reference.conf}.
 *
 * @param externalAddresses the addresses on which external clients may send queries; if empty, a
 *     connector uses its pod gateway addresses
 * @param externalPort the port for external clients, or 0 to disable external queries
 */
public record DnsSettings(
    boolean enabled,
    DnsServer.Settings server,
    List<IpAddress> externalAddresses,
    int externalPort,
    DnsFallbackPlan.Mode fallback) {
  /**
   * The idle timeout for TCP connections. RFC 7766, section 6.2.3, recommends a timeout on the
   * order of seconds.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration RESYNC_INTERVAL = Duration.ofSeconds(5);

  static DnsSettings of(Config node) {
    var dns = node.getConfig("dns");
    var addresses =
        read(
            "addresses",
            () ->
                dns.getStringList("addresses").stream()
                    .map(DnsSettings::address)
                    .distinct()
                    .toList());
    int ttl = requireInRange("ttl", dns.getDuration("ttl").toSeconds(), 3_600);
    var zones =
        read(
            "domain",
            () -> new DnsZoneSettings(DomainName.parse(dns.getString("domain")), ttl, addresses));
    var stale =
        Duration.ofSeconds(
            requireInRange(
                "serve-stale", dns.getDuration("serve-stale").toSeconds(), Integer.MAX_VALUE));
    var resolve =
        new ResolverSettings(
            zones,
            read("forwards", () -> forwards(dns, zones)),
            stale,
            dns.getBoolean("last-known-good"),
            requireInRange("rate.pod", dns.getInt("rate.pod"), Integer.MAX_VALUE),
            requireInRange("rate.external", dns.getInt("rate.external"), Integer.MAX_VALUE));
    return new DnsSettings(
        dns.getBoolean("enabled"),
        new DnsServer.Settings(
            resolve,
            Path.of(node.getString("services.root")),
            Path.of(dns.getString("resolv-conf")),
            dns.getBoolean("batching"),
            IDLE_TIMEOUT,
            RESYNC_INTERVAL),
        read(
            "global.addresses",
            () ->
                dns.getStringList("global.addresses").stream().map(DnsSettings::address).toList()),
        requireInRange("global.port", dns.getInt("global.port"), 65_535),
        read("fallback", () -> fallback(dns.getString("fallback"))));
  }

  private static DnsFallbackPlan.Mode fallback(String text) {
    for (var mode : DnsFallbackPlan.Mode.values()) {
      if (EnumNames.lower(mode).equals(text)) {
        return mode;
      }
    }
    throw new IllegalArgumentException(
        "'%s' is not supported: use connector, site, drop or off".formatted(text));
  }

  /** Returns the settings of the server that answers other nodes while their agents restart. */
  public DnsServer.Settings fallbackServer() {
    return new DnsServer.Settings(
        server.resolve().withPodRate(FloodLimits.MAX_DNS_FALLBACK_RATE),
        server.hostRoot(),
        server.resolvConf(),
        server.batching(),
        server.idle(),
        server.resync());
  }

  /**
   * Returns the addresses to which pods send DNS queries, or an empty list if the DNS server is
   * disabled.
   */
  public List<IpAddress> addresses() {
    return enabled ? server.resolve().zones().addresses() : List.of();
  }

  private static IpAddress address(String text) {
    var address = IpAddress.parse(text);
    var inet = address.toInetAddress();
    if (!address.isRoutable() && (address.isV6() || !inet.isLinkLocalAddress())) {
      throw new IllegalArgumentException(
          "pods cannot send DNS queries to %s: use an address such as 169.254.25.10 or fd00::25:10"
              .formatted(text));
    }
    return address;
  }

  private static Map<DomainName, List<InetSocketAddress>> forwards(
      Config dns, DnsZoneSettings zones) {
    var forwards = new HashMap<DomainName, List<InetSocketAddress>>();
    for (var forward : dns.getConfigList("forwards")) {
      var zone = DomainName.parse(forward.getString("zone"));
      var to =
          forward.getStringList("to").stream().map(ResolvConfReader::parse).distinct().toList();
      if (zone.isIn(zones.domain()) || zone.isIn(DomainName.parse("svc.global"))) {
        throw new IllegalArgumentException(
            "the zone %s cannot be forwarded, because this node serves it itself: remove the entry"
                .formatted(zone));
      }
      if (to.isEmpty() || forwards.put(zone, to) != null) {
        throw new IllegalArgumentException(
            "the zone %s must be listed only once and must have at least one upstream"
                .formatted(zone));
      }
    }
    return forwards;
  }

  private static int requireInRange(String path, long value, int max) {
    if (value < 0 || value > max) {
      throw new IllegalArgumentException(
          "selvedge.node.dns.%s must be from 0 to %d, not %d".formatted(path, max, value));
    }
    return (int) value;
  }

  private static <T> T read(String path, Supplier<T> reader) {
    try {
      return reader.get();
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "selvedge.node.dns.%s: %s".formatted(path, invalid.getMessage()), invalid);
    }
  }
}
