// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.model.FabricDnsSettings;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Parses the field {@code spec.dns} of a Fabric. */
final class FabricDnsParser {
  private static final String STUB_DOMAINS = "stubDomains";
  private static final String UPSTREAM_SERVERS = "upstreamServers";
  private static final String REDIRECT = "redirectKubeDNS";
  private static final int MAX_STUB_DOMAINS = 32;
  private static final int MAX_SERVERS = 4;

  /** The zones that nodes with the default cluster domain never forward. */
  private static final List<String> LOCAL_ZONES = List.of(".cluster.local", ".svc.global");

  private FabricDnsParser() {}

  static FabricDnsSettings parse(@Nullable YamlField dns) throws ManifestException {
    if (dns == null) {
      return FabricDnsSettings.DEFAULT;
    }
    dns.allowOnly(Set.of(STUB_DOMAINS, UPSTREAM_SERVERS, REDIRECT));
    var forwards = new TreeMap<String, List<String>>();
    var stubDomains = dns.find(STUB_DOMAINS);
    if (stubDomains != null) {
      for (var each : stubDomains.fields().entrySet()) {
        var field = each.getValue();
        if (forwards.put(zone(each.getKey(), field), servers(field)) != null) {
          throw field.fault("repeats another stub domain", "list each domain once");
        }
      }
      if (forwards.size() > MAX_STUB_DOMAINS) {
        throw stubDomains.fault(
            "has more than %d domains".formatted(MAX_STUB_DOMAINS),
            "forward a common parent domain instead");
      }
    }
    var upstreams = dns.find(UPSTREAM_SERVERS);
    if (upstreams != null && !upstreams.items().isEmpty()) {
      forwards.put(FabricDnsSettings.ROOT_ZONE, servers(upstreams));
    }
    return new FabricDnsSettings(forwards, !dns.flag(REDIRECT, true));
  }

  private static String zone(String name, YamlField field) throws ManifestException {
    var zone = name.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    if (!FabricDnsSettings.isZone(zone)) {
      throw field.fault(
          "'%s' is not a valid stub domain".formatted(name),
          ("use a domain name of at most %d characters, such as corp.example, which"
                  + " includes its subdomains; use %s for all other names")
              .formatted(FabricDnsSettings.MAX_ZONE_LENGTH, UPSTREAM_SERVERS));
    }
    if (LOCAL_ZONES.stream().anyMatch(("." + zone)::endsWith)) {
      throw field.fault(
          "'%s' cannot be forwarded, because each node answers it".formatted(name),
          "remove the stub domain");
    }
    return zone;
  }

  private static List<String> servers(YamlField list) throws ManifestException {
    var servers = new LinkedHashSet<String>();
    for (var item : list.items()) {
      if (!isServer(item)) {
        throw item.fault(
            "'%s' is not the address of a DNS server".formatted(item.text()),
            "use an IP address with an optional port, such as 10.0.0.53,"
                + " 10.0.0.53:5353 or \"[fd00::53]:5353\"");
      }
      servers.add(item.text());
    }
    if (servers.isEmpty() || servers.size() > MAX_SERVERS) {
      throw list.fault(
          "has %d servers".formatted(servers.size()),
          "list 1 to %d servers".formatted(MAX_SERVERS));
    }
    return List.copyOf(servers);
  }

  private static boolean isServer(YamlField item) throws ManifestException {
    var text = item.text();
    try {
      var server = FabricDnsSettings.parseServer(text);
      // The JDK also accepts abbreviated IPv4 addresses, such as 10.53, and interface names.
      return text.matches("(\\d+\\.){3}\\d+(:\\d+)?|[\\[\\]\\p{XDigit}]*(:[\\]\\p{XDigit}]*){2,}")
          && server.port() != 0
          && !server.address().toInetAddress().isAnyLocalAddress()
          && !server.address().toInetAddress().isMulticastAddress();
    } catch (IllegalArgumentException invalid) {
      return false;
    }
  }
}
